// Administrators manage groups, a group keeps a person as its owner, and accounts join groups automatically.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { programPath, run } from '../harness/node/processes.mjs';
import { until } from '../harness/node/until.mjs';
import { assertHas } from './harness/assertions.ts';
import { fails, Operator } from './harness/client.ts';
import { ask, Audience, changeGroup } from './harness/frames.ts';
import { signOn, startProvider } from './harness/provider.ts';
import { Server } from './harness/server.ts';
import { newAdmin, newBot, newHandle, newUser, newUsers, register, type User } from './harness/users.ts';

const server = await Server.create({});
await server.restart({ ...(await startProvider(server)), 'oidc.groups_claim': 'groups' });
const operator = new Operator(server);
const admin = await newAdmin(server);

async function rolesIn(conversation: string): Promise<Record<string, string>> {
  const { members } = await admin.call('get_managed_group', { conversation });
  return Object.fromEntries(members.map(({ user, role }) => [user.handle ?? user.id, role]));
}
const untilRole = (conversation: string, { handle }: Pick<User, 'handle'>, role: string | undefined) =>
  until(`${handle} has the role ${role}`, async () => (await rolesIn(conversation))[handle] === role);
const auditOf = async (target: string) =>
  (await admin.list('list_audit', { target })).map(({ actor, action, detail }) => [actor, action, detail]).reverse();

test('an_administrator_changes_a_group_visibly_without_reading_it', async () => {
  const [ana, beto, carla] = await newUsers(server);
  const conversation = await ana.createGroup(beto);
  await ask(carla, { case: 'setPrivacy', value: { adds: Audience.NOBODY } });
  for (let i = 0; i < 2; i++) await admin.call('add_managed_members', { conversation, users: [carla.handle] });
  await fails(admin.call('remove_managed_member', { conversation, user: ana.handle }), 400);
  await fails(admin.call('set_group_owner', { conversation, user: admin.handle }), 404);
  await admin.call('set_group_owner', { conversation, user: carla.handle });
  await admin.call('remove_managed_member', { conversation, user: ana.handle });
  assert.deepEqual(await rolesIn(conversation), { [beto.handle]: 'member', [carla.handle]: 'owner' });
  await fails(admin.call('list_messages', { conversation }), 403);

  const events = (await beto.list('list_messages', { conversation })).slice(0, 3).reverse();
  assert.deepEqual(
    events.map(({ sender, change }) => `${sender.handle} ${change}`),
    ['server-admin add', 'server-admin set_role', 'server-admin remove'],
  );
  const found = await ask(beto, { case: 'lookup', value: { user: BigInt(events[0]?.sender.id ?? 0) } });
  assert.equal(found.case === 'profile' && found.value.handle, 'server-admin');
  assert.deepEqual(await auditOf(conversation), [
    [admin.handle, 'group.add', carla.handle],
    [admin.handle, 'group.owner', carla.handle],
    [admin.handle, 'group.remove', ana.handle],
  ]);
});

test('the_list_has_every_group_once_and_no_deleted_one', async () => {
  const ana = await newUser(server);
  const [deleted, ...groups] = [await ana.createGroup(), await ana.createGroup(), await ana.createGroup()];
  await ana.send(ana.handle, 'a direct conversation is no group');
  await ana.call('delete_group', { conversation: deleted });
  const listed = await admin.list('list_managed_groups', { user: ana.handle, q: 'TEA', limit: 1 });
  assert.deepEqual(listed.map(({ id }) => id).sort(), groups.sort());
  assert.deepEqual(await admin.list('list_managed_groups', { q: 'no such title' }), []);
  await fails(admin.call('get_managed_group', { conversation: deleted }), 404);
});

test('the_command_line_manages_a_group', async () => {
  const [ana, beto, carla] = await newUsers(server);
  const group = await ana.createGroup();
  const cli = (...args: string[]) =>
    run(programPath('chasqui'), ['admin', 'group', ...args, '--data-dir', server.data]);
  await cli('add', group, beto.handle, carla.handle);
  await cli('set-owner', group, beto.handle);
  await cli('remove', group, ana.handle);
  assert.match(await cli('list', '--user', carla.handle), new RegExp(`${group} +2 +${beto.handle} +ok +- +Team`));
  assert.match(await cli('show', group), new RegExp(`${carla.handle} +member`));
});

test('neither_a_bot_nor_a_suspended_user_inherits_before_a_person', async () => {
  const [ana, beto, carla] = await newUsers(server);
  const bot = await newBot(operator);
  const conversation = await ana.createGroup(bot, beto);
  await ana.call('add_members', { conversation, users: [carla.handle] });
  await admin.call('suspend_user', { user: beto.handle });
  await fails(ana.call('set_member_role', { conversation, user: beto.handle, role: 'owner' }), 400);
  for (const { handle } of [bot, beto]) await fails(admin.call('set_group_owner', { conversation, user: handle }), 400);
  assert(await changeGroup(ana, conversation, { case: 'leave', value: {} }));
  assert.equal((await rolesIn(conversation))[carla.handle], 'owner');
});

test('a_suspended_owners_group_passes_on_as_soon_as_it_has_an_active_person', async () => {
  const [ana, beto, carla] = await newUsers(server);
  const [shared, waiting] = [await ana.createGroup(carla), await ana.createGroup(beto)];
  for (const { handle } of [beto, ana]) await admin.call('suspend_user', { user: handle });
  await untilRole(shared, carla, 'owner');
  assert.deepEqual(await auditOf(shared), [
    ['server-admin', 'group.owner', `${carla.handle}: ${ana.handle} is suspended`],
  ]);
  assertHas(await admin.call('get_managed_group', { conversation: waiting }), { needs_owner: true });
  await admin.call('restore_user', { user: beto.handle });
  await untilRole(waiting, beto, 'owner');
});

test('every_new_person_joins_a_default_group_and_no_bot_does', async () => {
  const ana = await newUser(server);
  const conversation = await ana.createGroup();
  await admin.call('set_default_group', { conversation });
  await newBot(admin);
  const created = (await admin.call('create_user', { handle: newHandle() })).account;
  const people = [created, await register(server), await newUser(server), await signOn(server, { sub: 'new' })];
  for (const person of people) await untilRole(conversation, person, 'member');
  await admin.call('unset_default_group', { conversation });
  await register(server);
  assert.equal(Object.keys(await rolesIn(conversation)).length, 1 + people.length);
});

test('an_invitation_brings_its_groups_even_while_registration_is_open', async () => {
  const conversation = await (await newUser(server)).createGroup();
  await fails(admin.call('create_invitation', { groups: Array<string>(21).fill(conversation) }), 400);
  const { link, groups } = await admin.call('create_invitation', { groups: [conversation] });
  assert.deepEqual(groups, [conversation]);
  await untilRole(conversation, await register(server, { invitation: link?.token }), 'member');
  const late = await register(server, { invitation: link?.token });
  assert.equal((await rolesIn(conversation))[late.handle], undefined, 'the invitation was used up');
});

test('a_group_follows_the_changes_of_a_claim', async () => {
  const ana = await newUser(server);
  const conversation = await ana.createGroup();
  await admin.call('set_group_claim', { conversation, value: 'sales' });
  const beto = await signOn(server, { sub: 'beto', groups: ['staff', 'sales'] });
  await untilRole(conversation, beto, 'member');
  const guest = await signOn(server, { sub: 'guest' });
  await ana.call('add_members', { conversation, users: [guest.handle] });
  await admin.call('set_group_owner', { conversation, user: beto.handle });

  await signOn(server, { sub: 'guest', groups: [] });
  await signOn(server, { sub: 'beto', _claim_names: { groups: 'source' } });
  assert.equal((await rolesIn(conversation))[beto.handle], 'owner', 'a withheld claim changes nothing');
  await signOn(server, { sub: 'beto', groups: ['staff'] });
  await untilRole(conversation, beto, undefined);
  assert.deepEqual(await rolesIn(conversation), { [ana.handle]: 'owner', [guest.handle]: 'member' });
  await admin.call('unset_group_claim', { conversation });
});

test('a_deleted_group_makes_room_at_the_limit_of_automatic_groups', async () => {
  const ana = await newUser(server);
  const first = await ana.createGroup();
  await admin.call('set_group_claim', { conversation: first, value: 'team' });
  for (let count = 1; count < 200; count++)
    await admin.call('set_group_claim', { conversation: await ana.createGroup(), value: 'team' });
  const conversation = await ana.createGroup();
  await fails(admin.call('set_default_group', { conversation }), 400);
  await ana.call('delete_group', { conversation: first });
  await admin.call('set_default_group', { conversation });
});

test('no_default_limit_refuses_500_new_accounts_in_a_row', async () => {
  await server.restart({ 'limits.profile': undefined });
  const conversation = await (await newUser(server)).createGroup();
  const [previous] = (await admin.list('list_managed_groups', { automatic: true })).filter((group) => group.is_default);
  if (previous) await admin.call('unset_default_group', { conversation: previous.id });
  await admin.call('set_default_group', { conversation });
  for (let i = 0; i < 500; i++) await operator.call('create_user', { handle: newHandle('staff') });
  await until(
    'all have joined',
    async () => (await operator.call('get_managed_group', { conversation })).member_count === 501,
  );
});
