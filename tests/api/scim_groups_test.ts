// SCIM groups and the chats that follow them, on three nodes with an added cell.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';

import { until } from '../harness/node/until.mjs';
import { assertHas, pluck } from './harness/assertions.ts';
import { switchToNewCell } from './harness/cells.ts';
import { fails, type Schemas } from './harness/client.ts';
import {
  failsAs,
  groupSchema,
  references,
  type Resource,
  ScimClient,
  type ScimGroup,
  untilMembers,
} from './harness/scim.ts';
import { Server } from './harness/server.ts';
import { newAdmin, newBot, newHandle, newUser, newUserIds } from './harness/users.ts';

const nodes = await Server.startCluster();
const [admin, ana] = [await newAdmin(nodes[0]), await newUser(nodes[2])];
await switchToNewCell(nodes);
const [bot, beto, carla] = [await newBot(admin, ['scim']), await newUser(nodes[2]), await newUser(nodes[0])];
for (const { handle } of [ana, beto, carla])
  await admin.call('assign_scim', { user: handle, bot: bot.handle, external_id: handle });
const scim = new ScimClient(bot.at(nodes[1]));

const newGroup = (...members: Resource[]) => scim.createGroup(newHandle('team'), ...members);
const hire = () => scim.create({ userName: newHandle('staff') });
const read = ({ id }: Resource, query = '') => scim.send<ScimGroup>('GET', `/Groups/${id}?${query}`);
const chatOf = ({ id }: Resource) => admin.call('get_managed_group', { conversation: id });
const untilTitle = (group: Resource, title: string) =>
  until(`the title is ${title}`, async () => (await chatOf(group)).title === title);

async function expectMembers(group: ScimGroup, ...members: Resource[]): Promise<void> {
  assert.deepEqual(pluck(group.members ?? [], 'value').sort(), pluck(members, 'id').sort());
  await untilMembers(admin, group, bot, ...members);
}

test('okta_creates_renames_and_replaces_a_group', async () => {
  const group = await scim.createGroup('Sales');
  await expectMembers(group);
  await scim.patchGroup(group, { op: 'replace', value: { id: group.id, displayName: 'Export' } });
  await untilTitle(group, 'Export');
  await expectMembers(await scim.changeMembers(group, 'add', ana, beto), ana, beto);

  const removal = { op: 'remove', path: `members[value eq "${ana.id}"]` };
  const addition = { op: 'add', path: 'members', value: [{ value: carla.id, display: 'carla@example.org' }] };
  for (let attempt = 0; attempt < 2; attempt++)
    await expectMembers(await scim.patchGroup(group, removal, addition), beto, carla);
  await beto.send(group.id, 'Prices');
  assert.deepEqual([await ana.texts(group.id), await carla.texts(group.id)], [[], ['Prices']]);

  await expectMembers(await scim.changeMembers(group, 'replace', ana, carla), ana, carla);
  const put = (members?: object[]) =>
    scim.send<ScimGroup>('PUT', `/Groups/${group.id}`, { displayName: 'Export', members });
  await expectMembers(await put(references(beto)), beto);
  await expectMembers(await put(), beto);
  await expectMembers(await put([]));
});

test('entra_id_finds_a_group_and_removes_members_by_value', async () => {
  const find = (filter: string) => scim.find(filter, '/Groups');
  const sent = { displayName: 'Área legal', externalId: randomUUID() };
  assert.deepEqual(await find('displayName eq "Área legal"'), []);
  const group = await scim.send<ScimGroup>('POST', '/Groups', {
    schemas: [groupSchema],
    meta: { resourceType: 'Group' },
    ...sent,
  });
  const change = (op: string, { id }: Resource) => ({ op, path: 'members', value: [{ $ref: null, value: id }] });
  await expectMembers(await scim.patchGroup(group, change('Add', ana), change('Add', beto)), ana, beto);
  await expectMembers(await scim.patchGroup(group, change('Remove', ana)), beto);
  assertHas(await read(group, 'excludedAttributes=members'), { ...sent, members: undefined });
  assert.deepEqual(await read(group, 'attributes=id'), { schemas: [groupSchema], id: group.id });

  await scim.patchGroup(group, { op: 'Replace', path: 'displayName', value: 'Legal' });
  await untilTitle(group, 'Legal');
  const byId = `id eq "${group.id}" and`;
  for (const filter of [
    'displayName eq "LEGAL"',
    `externalId eq "${sent.externalId}"`,
    `${byId} members eq "${beto.id}"`,
    `${byId} members[value eq "${beto.id}"]`,
  ])
    assert.deepEqual(await find(filter), [group.id], filter);
  for (const filter of ['displayName eq "Área legal"', `${byId} members eq "${ana.id}"`, 'id eq "none"'])
    assert.deepEqual(await find(filter), [], filter);
  await failsAs(find('displayName co "Leg"'), 400, 'invalidFilter');
});

test('neither_an_empty_list_nor_a_deletion_erases_the_history', async () => {
  const group = await scim.createGroup('Board', ana);
  await expectMembers(group, ana);
  await ana.send(group.id, 'Minutes');
  await expectMembers(await scim.changeMembers(group, 'remove'), ana);
  for (const operation of [{ op: 'replace', value: [] }, { op: 'remove' }]) {
    await expectMembers(await scim.patchGroup(group, { path: 'members', ...operation }));
    await fails(ana.send(group.id, 'Removed'), 403);
    await expectMembers(await scim.changeMembers(group, 'add', ana), ana);
  }
  await scim.send('DELETE', `/Groups/${group.id}`);
  await failsAs(read(group), 404);
  assert.notEqual((await scim.createGroup('Board')).id, group.id);
  await ana.send(group.id, 'Still here');
  assert.deepEqual(await ana.texts(group.id), ['Minutes', 'Still here']);
});

test('concurrent_requests_at_all_nodes_lose_no_change_and_create_one_group', async () => {
  const clients = [...nodes, ...nodes, ...nodes].map((node) => new ScimClient(bot.at(node)));
  const moves = await Promise.all(clients.map(async (client) => ({ client, from: await hire(), to: await hire() })));
  const group = await newGroup(...pluck(moves, 'from'));
  await Promise.all(
    moves.flatMap(({ client, from, to }) => [
      client.changeMembers(group, 'add', to),
      client.changeMembers(group, 'remove', from),
    ]),
  );
  await expectMembers(await read(group), ...pluck(moves, 'to'));

  const creations = await Promise.all(clients.map((client) => client.raw('POST', '/Groups', { displayName: 'Once' })));
  assert.deepEqual(pluck(creations, 'status').sort(), [201, ...Array<number>(8).fill(409)]);
});

test('a_deleted_user_is_removed_and_a_member_who_has_left_stays_out', async () => {
  const leaver = await hire();
  const group = await newGroup(ana, leaver);
  await scim.send('DELETE', `/Users/${leaver.id}`);
  await expectMembers(await read(group), ana);
  await ana.call('remove_member', { conversation: group.id, user: ana.handle });
  await scim.changeMembers(group, 'replace', ana, beto, leaver);
  await untilMembers(admin, group, bot, beto);
});

test('a_refused_request_applies_only_its_removals', async () => {
  const other = await newGroup();
  const mistakes = [
    { op: 'add', path: 'members', value: references(carla, other) },
    { op: 'add', path: 'members', value: [{ display: 'No value' }] },
    { op: 'replace', path: 'displayName', value: '' },
    { op: 'replace', path: 'displayName', value: 'Half an emoji \ud83d' },
    { op: 'replace', path: 'displayName', value: other.displayName },
    { op: 'replace', path: 'owner', value: 'ana' },
    { op: 'move' },
  ];
  const group = await newGroup(ana);
  const requests: [string, object][] = mistakes.map((mistake) => [
    'PATCH',
    { Operations: [mistake, { op: 'remove', path: `members[value eq "${beto.id}"]` }] },
  ]);
  for (const bad of [{ value: other.id }, {}])
    requests.push(['PUT', { displayName: 'Renamed', members: [bad, ...references(ana, carla)] }]);
  for (const [method, body] of requests) {
    await scim.changeMembers(group, 'add', beto);
    await assert.rejects(scim.send(method, `/Groups/${group.id}`, body), /only the removals were applied/);
    await expectMembers(await read(group), ana);
  }
  for (const members of ['nobody', [{ id: ana.id }]])
    await failsAs(scim.send('PUT', `/Groups/${group.id}`, { displayName: 'Renamed', members }), 400, 'invalidValue');
  await expectMembers(await read(group), ana);
});

test('an_erased_account_in_the_list_blocks_no_change', async () => {
  const [group, erased] = [await newGroup(ana), await hire()];
  await admin.call('delete_user', { user: `id:${erased.id}` });
  await expectMembers(await scim.changeMembers(group, 'replace', beto, erased), beto);
});

test('a_removal_by_name_applies_to_a_member_whom_the_client_has_never_listed', async () => {
  const group = { id: await admin.createGroup(ana, beto) };
  await admin.call('assign_scim_group', { conversation: group.id, bot: bot.handle, display_name: 'Unlisted' });
  await scim.changeMembers(group, 'remove', ana, admin);
  await fails(ana.send(group.id, 'Removed'), 403);
  await untilMembers(admin, group, admin, beto);
});

test('the_last_person_in_an_assigned_group_can_be_removed', async () => {
  const group = { id: await ana.createGroup() };
  await admin.call('assign_scim_group', { conversation: group.id, bot: bot.handle, display_name: 'Alone' });
  await scim.changeMembers(group, 'remove', ana);
  await fails(ana.send(group.id, 'Removed'), 403);
  await untilMembers(admin, group, bot);
});

test('an_assigned_group_keeps_its_title_and_its_other_members', async () => {
  const conversation = await admin.createGroup(ana);
  const group = { id: conversation };
  await failsAs(scim.changeMembers(group, 'add', beto), 404);
  await admin.call('assign_scim_group', { conversation, bot: bot.handle, display_name: 'Support' });
  assertHas(await scim.createGroup('Support', beto), group);
  await untilMembers(admin, group, admin, ana, beto);
  await scim.changeMembers(group, 'replace', carla);
  await untilMembers(admin, group, admin, ana, carla);
  const { title, scim_client } = await chatOf(group);
  assert.deepEqual([title, scim_client?.handle], ['Team', bot.handle]);
  await admin.call('unassign_scim_group', { conversation });
  await failsAs(scim.changeMembers(group, 'replace'), 404);
  await untilMembers(admin, group, admin, ana, carla);
});

test('a_new_member_inherits_the_group_of_the_owner_whom_they_replace', async () => {
  const group = { id: await ana.createGroup() };
  await admin.call('assign_scim_group', { conversation: group.id, bot: bot.handle });
  await scim.changeMembers(group, 'add', ana, carla);
  await untilMembers(admin, group, ana, carla);
  await scim.changeMembers(group, 'replace', beto);
  await untilMembers(admin, group, beto);
});

test('a_client_reaches_neither_the_groups_nor_the_users_of_another', async () => {
  const [group, rivalBot] = [await scim.createGroup('Finance', ana), await newBot(admin, ['scim'])];
  const [rival, path] = [new ScimClient(rivalBot), `/Groups/${group.id}`];
  await expectMembers(group, ana);
  for (const method of ['GET', 'DELETE']) await failsAs(rival.send(method, path), 404);
  await failsAs(rival.send('PUT', path, { displayName: 'Mine' }), 404);
  await failsAs(rival.changeMembers(group, 'replace'), 404);
  assert.deepEqual(await rival.find(`id eq "${group.id}"`, '/Groups'), []);
  await fails(admin.call('assign_scim_group', { conversation: group.id, bot: rivalBot.handle }), 409);
  await failsAs(rival.createGroup('Finance', ana), 400, 'invalidValue');
  assert.deepEqual(await read(group), group);

  const own = [await rival.createGroup('Finance'), await rival.createGroup('Audit')];
  const pages = await Promise.all(
    [1, 2, 3].map((start) => rival.send<Schemas['ScimGroupPage']>('GET', `/Groups?startIndex=${start}&count=1`)),
  );
  assert.deepEqual(pluck(pages, 'totalResults'), [2, 2, 2]);
  assert.deepEqual(pages.flatMap(({ Resources }) => pluck(Resources, 'id')).sort(), pluck(own, 'id').sort());
});

test('a_refused_request_changes_nothing', async () => {
  const [group, other] = [await newGroup(ana), await newGroup()];
  for (const [operation, status, type] of [
    [{ op: 'add', path: 'members', value: references(admin) }, 400, 'invalidValue'],
    [{ op: 'add', path: 'members', value: references(other) }, 400, 'invalidValue'],
    [{ op: 'remove', path: 'members[display eq "ana"]' }, 400, 'invalidPath'],
    [{ op: 'replace', path: 'members' }, 400, 'invalidValue'],
    [{ op: 'remove', path: 'displayName' }, 400, 'invalidValue'],
    [{ op: 'replace', path: 'displayName', value: other.displayName }, 409, 'uniqueness'],
  ] as const)
    await failsAs(
      scim.patchGroup(group, { op: 'add', path: 'members', value: references(beto) }, operation),
      status,
      type,
    );
  assert.deepEqual(await read(group), group);
});

test('a_group_has_at_most_1024_members_including_those_that_scim_does_not_list', async () => {
  const group = await newGroup(ana);
  await expectMembers(group, ana);
  const others = (await newUserIds(nodes[0], 1021)).map((id) => ({ id }));
  assert.match(await failsAs(newGroup(ana, beto, carla, ...others), 400, 'invalidValue'), /1025 members/);
  await admin.call('add_managed_members', { conversation: group.id, users: others.map(({ id }) => `id:${id}`) });
  assert.match(await failsAs(scim.changeMembers(group, 'add', beto, carla), 400, 'invalidValue'), /limit is 1024/);
  assert.deepEqual(await read(group), group);
  for (const member of [beto, carla]) {
    await scim.changeMembers(group, 'replace', ana, member);
    await untilMembers(admin, group, bot, ana, member, ...others);
  }
});
