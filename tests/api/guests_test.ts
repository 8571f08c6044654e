// What the guests of confined and open applications can reach, on three nodes with an added cell.
// core/node/api/confinement_test.cc tries every route and request.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test, type TestContext } from 'node:test';

import { Account } from '@chasqui/client';

import { temporaryFolder } from '../harness/node/processes.mjs';
import { until } from '../harness/node/until.mjs';
import { assertHas, pluck } from './harness/assertions.ts';
import { switchToNewCell } from './harness/cells.ts';
import { fails } from './harness/client.ts';
import { Endpoint } from './harness/endpoint.ts';
import { createUpload, download, sendFile } from './harness/files.ts';
import { ask, Audience, Reason } from './harness/frames.ts';
import { directId, textOf } from './harness/limits.ts';
import { codeOf, frame, idBytes, sendFrame } from './harness/routes.ts';
import { Server } from './harness/server.ts';
import { Site } from './harness/site.ts';
import { connect, logInEmbedded, newAdmin, newBot, newUser, register, User } from './harness/users.ts';

const [endpoint, site] = [await Endpoint.start(), await Site.start()];
const nodes = await Server.startCluster({
  ...site.settings,
  'outbound.allow': [endpoint.origin],
  'accounts.trust': 'organization',
  'accounts.confine_applications': true,
  'limits.signup_application_burst': 2,
  'limits.signup_application_refill_ms': 3_600_000,
  'limits.upload_guest_burst_mib': 2,
  'limits.upload_guest_refill_ms': 3_600_000,
  'limits.upload_application_burst_mib': 3,
  'limits.upload_application_refill_ms': 3_600_000,
});
const [admin, agent] = [await newAdmin(nodes[0]), await register(nodes[1])];
await switchToNewCell(nodes);

async function newGuest(shop: User, id = 'ana'): Promise<User> {
  const { token, handle } = await logInEmbedded(shop, id);
  return new User(nodes[2], token, handle);
}

async function newApplication(mode: 'confined' | 'open', issuer = admin): Promise<[shop: User, guest: User]> {
  const shop = await newBot(issuer, ['embed', 'guests', 'groups', 'messages:read', 'messages:write']);
  if (mode === 'open') await admin.call('set_confinement', { user: shop.handle, is_confined: false });
  return [shop, await newGuest(shop)];
}

async function connectGuest(t: TestContext, { server, token }: User): Promise<Account> {
  const account = await Account.loginEmbedded({ server: server.url, token, store: temporaryFolder() });
  t.after(() => account.close({ timeoutMs: 0 }));
  await account.untilSynced();
  return account;
}

const untilListed = (user: User, conversation: string) =>
  until('the conversation is listed', async () =>
    (await user.list('list_conversations')).find(({ id }) => id === conversation),
  );

test('a_confined_guest_neither_finds_nor_reaches_an_outsider', async () => {
  const [shop, guest] = await newApplication('confined');
  await shop.createGroup(guest, agent);
  const unknown = await fails(guest.call('get_profile', { user: 'nobody' }), 404);
  const staff = [await newUser(nodes[0]), admin, await newBot(admin)];
  for (const outsider of [...staff, await newGuest(shop, 'beto'), ...(await newApplication('confined'))]) {
    const [{ handle, id }, conversation] = [outsider, directId(guest, outsider)];
    const [problem] = await Promise.all([
      fails(guest.call('get_profile', { user: handle }), 404),
      ...[handle, `id:${id}`, conversation].map((to) => fails(guest.send(to, '!deploy'), 404)),
    ]);
    assert.deepEqual(problem, { ...unknown, detail: unknown.detail.replace('nobody', handle) });
    assert.equal(await codeOf(frame(guest, { case: 'lookup', value: { handle } }, 'profile')), 'NOT_FOUND');
    assert.equal(await codeOf(sendFrame(guest, conversation, textOf('!deploy'))), 'PERMISSION_DENIED');
    assert.equal((await createUpload(guest, conversation, 'x')).status, 403);
    assert.deepEqual(await outsider.list('list_conversations'), []);
  }
});

test('a_confined_guest_chats_in_its_group_but_cannot_change_it_or_call', async () => {
  const [shop, guest] = await newApplication('confined');
  const conversation = await shop.createGroup(guest, agent);
  await shop.call('set_member_role', { conversation, user: guest.handle, role: 'admin' });
  await untilListed(guest, conversation);
  assert.equal(await download(agent, (await sendFile(guest, conversation, 'invoice')).url), 'invoice');
  for (const attempt of [
    () => guest.createGroup(agent),
    () => guest.call('add_members', { conversation, users: [admin.handle] }),
    () => guest.call('remove_member', { conversation, user: agent.handle }),
    () => guest.call('create_group_link', { conversation }),
    () => guest.call('set_timer', { conversation, timer_s: 5 }),
    () => guest.call('edit_profile', { name: 'Administrator' }),
    () => guest.call('get_relay'),
    () => guest.send(agent.handle, 'In private'),
  ])
    await fails(attempt(), 403, 'CONFINED');
  const timer = { content: { case: 'timer', value: { seconds: 5 } } } as const;
  assert.equal(await codeOf(sendFrame(guest, conversation, timer)), 'PERMISSION_DENIED');

  const direct = await agent.send(guest.handle, 'How can I help?');
  await guest.send(agent.handle, 'In private');
  const value = {
    conversation: idBytes(direct.conversation),
    callSeq: 1n,
    device: agent.device,
    number: 1n,
    data: randomBytes(8),
  };
  const signal = await ask(guest, { case: 'callSignal', value });
  assert.equal(signal.case === 'error' && signal.value.details?.reason, Reason.CONFINED);
  await guest.call('remove_member', { conversation, user: guest.handle });
});

test('neither_a_mention_nor_an_invitation_names_an_outsider_to_a_confined_guest', async () => {
  const [shop, guest] = await newApplication('confined');
  const conversation = await shop.createGroup(guest, agent);
  await untilListed(guest, conversation);
  await sendFrame(guest, conversation, { ...textOf('Who?'), mentions: [BigInt(agent.id), BigInt(admin.id)] });
  const { users } = await guest.call('get_message', { conversation, seq: 2 });
  assert.deepEqual(pluck(users, 'handle'), [agent.handle, undefined]);

  const invitee = await newUser(nodes[0]);
  await frame(invitee, { case: 'setPrivacy', value: { adds: Audience.NOBODY } }, 'privacySet');
  const { seq } = await shop.call('add_members', { conversation, users: [invitee.handle] });
  assertHas(await guest.call('get_message', { conversation, seq }), { invited: [{ id: invitee.id }] });
});

test('a_confined_guest_sees_presence_only_while_it_shares_a_group', async (t) => {
  const [[shop, guest], [, openGuest]] = [await newApplication('confined'), await newApplication('open')];
  await frame(agent, { case: 'setPrivacy', value: { presence: Audience.EVERYONE } }, 'privacySet');
  await connect(t, agent);
  const seesAgent = async (watcher: User) => {
    const { presences } = await frame(watcher, { case: 'watch', value: { users: [BigInt(agent.id)] } }, 'presences');
    return presences.some(({ isOnline, lastSeenMs }) => isOnline || lastSeenMs > 0n);
  };
  await until('an open guest sees the agent', () => seesAgent(openGuest));
  assert(!(await seesAgent(guest)));
  const conversation = await shop.createGroup(guest, agent);
  await until('the confined guest sees the agent', () => seesAgent(guest));
  await shop.call('remove_member', { conversation, user: agent.handle });
  assert(!(await seesAgent(guest)));
  assertHas(await guest.call('get_profile', { user: agent.handle }), { id: agent.id });
});

test('only_a_confined_application_has_quotas', async () => {
  for (const [mode, excess] of [
    ['confined', 429],
    ['open', 201],
  ] as const) {
    const [shop, ana] = await newApplication(mode);
    const beto = await newGuest(shop, 'beto');
    const statuses = [];
    for (const guest of [ana, ana, ana, beto, beto])
      statuses.push((await createUpload(guest, directId(guest, shop), 'x')).status);
    assert.deepEqual(statuses, [201, 201, excess, 201, excess]);
    assert.equal((await shop.at(nodes[1]).attempt('log_in_embedded', { external_id: 'carla' })).status, excess);
    assert.equal((await newGuest(shop)).id, ana.id);
  }
});

test('no_guest_uses_an_origin_that_is_allowed_for_staff', async () => {
  const url = site.publish('<title>Wiki</title>');
  assertHas(await agent.call('preview_link', { url }), { title: 'Wiki' });
  await endpoint.subscribeToPush(await newUser(nodes[2]));
  for (const [mode, status] of [
    ['confined', 403],
    ['open', 404],
  ] as const) {
    const [, guest] = await newApplication(mode);
    await fails(endpoint.subscribeToPush(guest), 400);
    await fails(guest.call('preview_link', { url }), status);
  }
  assert.deepEqual([endpoint.connections, site.requests.length], [0, 1]);
});

test('people_and_bots_see_that_a_sender_is_a_guest', async () => {
  const [[shop, guest], [, openGuest]] = [await newApplication('confined'), await newApplication('open')];
  const inbox = await endpoint.subscribe(admin, shop.handle);
  for (const [sender, is_guest] of [
    [guest, true],
    [openGuest, true],
    [agent, undefined],
  ] as const) {
    await sender.send(shop.handle, sender.handle);
    await inbox.untilText(sender.handle);
    assertHas(inbox.events().at(-1)?.sender, { id: sender.id, is_guest });
    assertHas(await admin.call('get_profile', { user: sender.handle }), { is_guest });
  }
});

test('an_open_guests_group_is_an_invitation_and_a_later_confinement_silences_the_guest_there', async () => {
  const [[shop, guest], beto] = [await newApplication('open'), await newUser(nodes[0])];
  const conversation = await guest.createGroup(agent);
  await guest.call('add_members', { conversation, users: [beto.handle] });
  assert.deepEqual(await guest.roles(conversation), { [guest.id]: 'owner' });
  for (const employee of [agent, beto]) assertHas(await untilListed(employee, conversation), { is_request: true });
  await agent.call('join_group', { conversation });
  await guest.send(conversation, 'Hello');

  await admin.call('set_confinement', { user: shop.handle, is_confined: true });
  for (const node of nodes)
    await fails(guest.at(node).call('send_message', { to: conversation, text: 'Again' }), 403, 'CONFINED');
  assert.deepEqual(await guest.texts(conversation), ['Hello']);
});

test('an_application_manages_its_user_and_the_audit_log_records_it', async (t) => {
  const [shop, { id, handle: user }] = await newApplication('confined');
  const find = () => shop.call('find_guest', { external_id: 'ana' });
  await shop.call('rename_guest', { user, name: 'Ana Quispe' });
  assertHas(await find(), { id, handle: user, name: 'Ana Quispe' });
  for (const operation of ['log_out_guest', 'suspend_guest', 'delete_guest'] as const) {
    const [connected, unused] = [await newGuest(shop), await newGuest(shop)];
    const ended = (await connectGuest(t, connected)).once('ended');
    await shop.call(operation, { user });
    assert.equal((await ended).cause, 'revoked', operation);
    await fails(unused.call('get_me'), 401);
    if (operation !== 'suspend_guest') continue;
    await fails(newGuest(shop), 403, 'SUSPENDED');
    await shop.call('restore_guest', { user });
  }
  await fails(find(), 404);
  assert.notEqual((await newGuest(shop)).id, id);
  const actions = pluck(await admin.list('list_audit', { actor: shop.handle, target: user }), 'action');
  for (const action of ['user.name', 'device.revoke', 'user.suspend', 'user.restore', 'user.delete'])
    assert(actions.includes(action), action);
});

test('an_application_manages_nobody_else', async () => {
  const [[shop], [rival]] = [await newApplication('confined'), await newApplication('open')];
  const foreign = await newGuest(rival, 'beto');
  const unknown = await fails(shop.call('find_guest', { external_id: 'beto' }), 404);
  for (const user of [foreign.handle, `id:${foreign.id}`, agent.handle, shop.handle, 'nobody']) {
    await fails(shop.call('rename_guest', { user, name: 'Other' }), 404);
    for (const operation of ['suspend_guest', 'restore_guest', 'log_out_guest', 'delete_guest'] as const)
      assert.deepEqual(await fails(shop.call(operation, { user }), 404), unknown);
  }
  assertHas(await foreign.call('get_me'), { name: undefined });
});

test('an_application_never_ends_an_administrators_suspension', async () => {
  for (const isAdministratorFirst of [true, false]) {
    const [shop, { handle: user }] = await newApplication('confined');
    if (isAdministratorFirst) await admin.call('suspend_user', { user });
    await shop.call('suspend_guest', { user });
    if (!isAdministratorFirst) await admin.call('suspend_user', { user });
    for (const operation of ['restore_guest', 'delete_guest'] as const)
      await fails(shop.call(operation, { user }), 403, 'SUSPENDED');
    await fails(newGuest(shop), 403, 'SUSPENDED');
  }
});

test('a_connection_outlives_unused_logins_but_not_the_applications_token', async (t) => {
  const issuer = await newAdmin(nodes[0]);
  const [[shop, guest], manager] = [await newApplication('confined', issuer), await newBot(issuer, ['guests'])];
  const account = await connectGuest(t, guest);
  for (let i = 0; i < 11; i++) await newGuest(shop);
  await (await account.conversation(shop.handle)).send('Still here').until('accepted');
  const ended = account.once('ended');
  await admin.call('set_admin', { user: issuer.handle, is_admin: false });
  assertHas(await ended, { cause: 'expired' });
  await fails(manager.call('get_me'), 401);
});

test('an_application_saves_a_user_without_logging_them_in', async (t) => {
  const [shop, guest] = await newApplication('open');
  const picture = Buffer.from([0xff, 0xd8, 0xff, 0xe0, 1, 2, 3]).toString('base64');
  const saved = await shop.call('save_guest', { external_id: 'beto', name: 'Beto', picture });
  assertHas(await shop.call('save_guest', { external_id: 'beto' }), { id: saved.id, name: 'Beto' });
  const viewer = await connectGuest(t, guest);
  const { other } = await viewer.conversation(saved.handle);
  assert(other);
  const shown = async () => Buffer.from((await viewer.profile(other)).picture).toString('base64');
  assert.equal(await shown(), picture);
  for (const invalid of ['not base64!', Buffer.from('<svg/>').toString('base64'), picture.repeat(5_000)])
    await fails(shop.call('save_guest', { external_id: 'carla', picture: invalid }), 400);
  await fails(shop.call('find_guest', { external_id: 'carla' }), 404);
  await shop.call('save_guest', { external_id: 'beto', picture: '' });
  assert.equal(await shown(), '');
});

test('an_external_id_names_one_group_of_its_creator', async () => {
  const [[shop, guest], [rival]] = [await newApplication('confined'), await newApplication('confined')];
  const order = { external_id: 'order/1 ñ', title: 'Order', data: '{"item":1}', members: [guest.handle] };
  const all = await Promise.all(
    nodes.map((node) => new User(node, shop.token, shop.handle).call('create_group', order)),
  );
  const [conversation = '', ...others] = new Set(pluck(all, 'conversation'));
  assert.deepEqual([others, all.filter(({ is_replay }) => !is_replay).length], [[], 1]);
  assertHas(await shop.call('create_group', { ...order, title: 'Other' }), { conversation, is_replay: true });
  const { external_id } = order;
  assertHas(await shop.call('find_group', { external_id }), { title: 'Order', data: order.data });
  await fails(rival.call('find_group', { external_id }), 404);

  await shop.call('edit_group', { conversation, data: 'shipped' });
  await fails(shop.call('edit_group', { conversation, data: 'x'.repeat(1_025) }), 400);
  assertHas(await guest.call('get_group', { conversation }), { external_id, data: 'shipped' });
  await shop.call('add_members', { conversation, users: [agent.handle] });
  await fails(agent.call('edit_group', { conversation, data: 'refunded' }), 403);

  await shop.call('delete_group', { conversation });
  await fails(shop.call('find_group', { external_id }), 404);
  assert.notEqual((await shop.call('create_group', order)).conversation, conversation);
});

test('a_confined_guest_who_inherits_a_group_gains_no_power', async () => {
  const [shop, ana] = await newApplication('confined');
  const beto = await newGuest(shop, 'beto');
  const conversation = await shop.createGroup(ana, beto, agent);
  await shop.call('remove_member', { conversation, user: agent.handle, ban: true });
  await shop.call('remove_member', { conversation, user: shop.handle });
  for (const [guest, other] of [
    [ana, beto],
    [beto, ana],
  ] as const) {
    await untilListed(guest, conversation);
    const { seq } = await other.send(conversation, 'the price is 20');
    await fails(guest.call('delete_message', { conversation, seq }), 403);
    assert.deepEqual((await guest.call('get_group', { conversation })).banned ?? [], []);
  }
});

test('ticks_ignore_a_bot_but_never_claim_a_reader', async (t) => {
  const [shop, ana] = await newApplication('confined');
  const beto = await newGuest(shop, 'beto');
  const [alone, shared] = [await shop.createGroup(ana), await shop.createGroup(ana, beto)];
  const [buyer, seller] = [await connectGuest(t, ana), await connectGuest(t, beto)];
  seller.on('message', (message) => message.markRead());
  const unread = (await buyer.conversation(alone)).send('anyone?');
  await (await buyer.conversation(shared)).send('hello').until('read');
  assert.equal(unread.state, 'accepted');
});
