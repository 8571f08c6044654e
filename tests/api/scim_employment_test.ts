// Follows an employment through the requests that Okta and Entra ID document, on three nodes with an added cell.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';

import { assertHas, pluck } from './harness/assertions.ts';
import { switchToNewCell } from './harness/cells.ts';
import { Client, fails, Operator } from './harness/client.ts';
import { signOn, startProvider } from './harness/provider.ts';
import { accountOf, failsAs, type Resource, ScimClient, type ScimUser, untilMembers } from './harness/scim.ts';
import { Server } from './harness/server.ts';
import { logIn, newAdmin, newBot, newHandle, password, type User } from './harness/users.ts';

const nodes = await Server.startCluster();
const [admin, bot] = [await newAdmin(nodes[0]), await newBot(new Operator(nodes[0]), ['scim'])];
await switchToNewCell(nodes);
const scim = new ScimClient(bot.at(nodes[1]));

const newAddress = () => `${newHandle('staff')}@example.org`;
const named = (givenName: string, familyName: string) => ({
  name: { givenName, familyName },
  displayName: `${givenName} ${familyName}`,
});
const addressed = (userName: string) => ({ userName, emails: [{ value: userName, type: 'work', primary: true }] });
const newPerson = (givenName = 'Ana', address = newAddress()) => ({
  ...named(givenName, 'Ruiz'),
  ...addressed(address),
  externalId: randomUUID(),
  active: true,
});
type Person = ReturnType<typeof newPerson>;

const account = ({ id }: Resource) => ({ user: `id:${id}` });
const isHeld = async (request: Promise<unknown>) =>
  assert.match(await failsAs(request, 409, 'uniqueness'), /approve-return/);
const put = (stored: ScimUser, changes: object) => scim.send('PUT', `/Users/${stored.id}`, { ...stored, ...changes });

const pathsOf = (person: Person | ScimUser): Record<string, string | undefined> => ({
  active: person.active ? 'True' : 'False',
  userName: person.userName,
  externalId: person.externalId,
  displayName: person.displayName,
  'name.givenName': person.name?.givenName,
  'name.familyName': person.name?.familyName,
  'emails[type eq "work"].value': person.emails?.[0]?.value,
});

// How each provider updates a user that it has read.
type Provider = (stored: ScimUser, person: Person) => Promise<ScimUser>;
const providers = {
  a_custom_okta_application: put,
  an_okta_catalog_application: async (stored, person) => {
    const current = stored.active === person.active ? stored : await scim.setActive(stored, person.active);
    return person.active ? put(current, person) : current;
  },
  entra_id: async (stored, person) => {
    assert.deepEqual(await scim.find(`id eq "${stored.id}" and manager eq "${admin.id}"`), []);
    const changes = Object.entries(pathsOf(person)).filter(([path, value]) => pathsOf(stored)[path] !== value);
    const manager = { op: 'Add', path: 'manager', value: [{ value: admin.id }] };
    return scim.patch(stored, manager, ...changes.map(([path, value]) => ({ op: 'Replace', path, value })));
  },
} satisfies Record<string, Provider>;

// A provider adopts the user that has the person's userName, and otherwise creates one.
async function assign(update: Provider, person: Person): Promise<ScimUser> {
  const [id] = await scim.find(`userName eq "${person.userName}"`);
  return id ? update(await scim.send('GET', `/Users/${id}`), person) : scim.create(person);
}

type LogIn = (user: ScimUser, person: Person) => Promise<User>;
const bySso: LogIn = (_, { externalId }) => signOn(nodes[2], { sub: externalId });
const byPassword: LogIn = async (user) => {
  if (!(await admin.call('get_user', account(user))).has_password) {
    const { token } = await admin.call('issue_reset', account(user));
    await new Client(nodes[2]).call('reset_password', { token, password });
  }
  return logIn({ server: nodes[2], handle: accountOf(user).handle });
};

async function followEmployment(update: Provider, enter: LogIn): Promise<void> {
  let ana = newPerson();
  let user = await assign(update, ana);
  const device = await enter(user, ana);
  await admin.call('set_admin', { ...account(user), is_admin: true });
  const { conversation } = await admin.send(device.handle, 'Your salary');
  const team = await scim.createGroup(newHandle('team'), user);

  for (const change of [named('Ana', 'Vega'), addressed(newAddress())]) {
    ana = { ...ana, ...change };
    user = await update(user, ana);
    assertHas(user, ana);
  }
  assertHas(await device.call('get_me'), { handle: device.handle, name: 'Ana Vega' });

  await update(user, { ...ana, active: false });
  for (const node of nodes) await fails(device.at(node).call('get_me'), 401);
  await fails(enter(user, ana), 403, 'SUSPENDED');

  const returned = await enter(await assign(update, ana), ana);
  assertHas(await returned.call('get_me'), { id: user.id, is_admin: true });
  assert.deepEqual(await returned.texts(conversation), ['Your salary']);
  await untilMembers(admin, team, bot, user);
  await update(user, { ...ana, active: false });

  const alba = newPerson('Alba', ana.userName);
  for (let attempt = 0; attempt < 2; attempt++) await isHeld(assign(update, alba));
  const held = await admin.call('get_user', account(user));
  assertHas(held, { name: 'Ana Vega', is_suspended: true });
  assertHas(held.scim?.waiting, { name: 'Alba Ruiz', external_id: alba.externalId });

  await admin.call('release_scim_name', account(user));
  const created = await assign(update, alba);
  assert.notEqual(created.id, user.id);
  assertHas(await admin.call('get_user', account(created)), { is_admin: false, has_password: false });
  const successor = await enter(created, alba);
  assert.deepEqual(await successor.list('list_conversations'), []);
  for (const id of [conversation, team.id]) await fails(successor.texts(id), 403);
  await fails(enter(user, ana), 403, 'SUSPENDED');
  await untilMembers(admin, team, bot);

  assertHas(await assign(update, { ...ana, ...addressed(newAddress()) }), { id: user.id, active: true });
}

async function newLeaver(): Promise<[ScimUser, Person]> {
  const person = newPerson();
  return [await scim.setActive(await scim.create(person), false), person];
}

for (const [name, update] of Object.entries(providers))
  test(`${name}_tells_a_successor_from_a_returning_person`, () => followEmployment(update, byPassword));

test('a_post_brings_a_deactivated_person_back_but_gives_a_successor_nothing', async () => {
  const [user, ana] = await newLeaver();
  assert.match(await failsAs(scim.create(newPerson('Alba', ana.userName)), 409, 'uniqueness'), /release-scim-name/);
  assertHas(await scim.create(ana), { id: user.id, active: true });
});

test('a_new_name_waits_for_approval_even_if_it_arrives_before_the_reactivation', async () => {
  const [user] = await newLeaver();
  await put(user, named('Ana', 'Vega'));
  await isHeld(scim.setActive(user, true));
  await admin.call('approve_scim_return', account(user));
  assertHas(await admin.call('get_user', account(user)), { name: 'Ana Vega', is_suspended: false });
  const entries = await admin.list('list_audit', { target: accountOf(user).handle, action: 'scim' });
  assert.deepEqual(pluck(entries, 'action').slice(0, 2), ['scim.approve', 'scim.hold']);
});

test('an_approval_applies_only_to_the_request_that_was_seen', async () => {
  const [user] = await newLeaver();
  const ask = async (givenName: string) => {
    await isHeld(put(user, { ...named(givenName, 'Vega'), active: true }));
    return { ...account(user), request: (await admin.call('get_user', account(user))).scim?.waiting?.id ?? '' };
  };
  const withdrawn = await ask('Alba');
  await scim.setActive(user, false);
  const seen = await ask('Ana');
  for (const approval of [account(user), withdrawn]) await fails(admin.call('approve_scim_return', approval), 400);
  await ask('Aida');
  await admin.call('approve_scim_return', seen);
  assertHas(await admin.call('get_user', account(user)), { name: 'Ana Vega', is_suspended: false });
});

test('an_approved_creation_can_be_repeated', async () => {
  const [user, ana] = await newLeaver();
  const renamed = { ...ana, ...named('Ana', 'Vega') };
  await isHeld(scim.create(renamed));
  await admin.call('approve_scim_return', account(user));
  assertHas(await scim.create(renamed), { id: user.id, active: true });
  await failsAs(scim.create(ana), 409, 'uniqueness');
});

test('a_successor_waits_even_if_okta_reactivates_first_and_sends_no_external_id', async () => {
  const [user] = await newLeaver();
  await isHeld(put(await scim.setActive(user, true), { ...named('Alba', 'Ruiz'), externalId: undefined }));
  assertHas(await admin.call('get_user', account(user)), { name: 'Ana Ruiz', is_suspended: true });
});

test('a_leaver_returns_after_the_provider_has_withdrawn_a_successor', async () => {
  const [user, ana] = await newLeaver();
  await isHeld(assign(providers.entra_id, newPerson('Alba', ana.userName)));
  await scim.setActive(user, false);
  await fails(admin.call('approve_scim_return', account(user)), 400);
  assertHas(await scim.setActive(user, true), ana);
});

test('an_approval_does_not_end_an_administrators_suspension', async () => {
  const [user] = await newLeaver();
  await admin.call('suspend_user', account(user));
  await isHeld(put(user, { ...named('Ana', 'Vega'), active: true }));
  await admin.call('approve_scim_return', account(user));
  assertHas(accountOf(await scim.setActive(user, true)), { suspended: true });
});

test('a_refused_request_applies_only_its_deactivation', async () => {
  const other = await scim.create(newPerson());
  const deactivation = { op: 'Replace', path: 'active', value: 'False' };
  const patch = (path: string, value: string) => (user: ScimUser) =>
    scim.patch(
      user,
      { op: 'Replace', path: 'displayName', value: 'Other' },
      { op: 'Replace', path, value },
      deactivation,
    );
  for (const [request, status, type] of [
    [patch('externalId', 'another'), 400, 'mutability'],
    [patch('shoeSize', '38'), 400, 'invalidPath'],
    [patch('name.givenName', 'x'.repeat(256)), 400, 'invalidValue'],
    [patch('name.givenName', 'Half an emoji \ud83d'), 400, 'invalidSyntax'],
    [patch('userName', other.userName), 409, 'uniqueness'],
    [(user: ScimUser) => put(user, { displayName: 7, active: false }), 400, 'invalidValue'],
  ] as const) {
    const person = newPerson();
    const user = await scim.create(person);
    await failsAs(request(user), status, type);
    assertHas(await scim.send('GET', `/Users/${user.id}`), { ...person, active: false });
    assertHas(await admin.call('get_user', account(user)), { is_suspended: true });
  }
  const rival = new ScimClient(await newBot(admin, ['scim']));
  await failsAs(rival.patch(other, { op: 'move' }, deactivation), 404);
  assert.deepEqual(await scim.send('GET', `/Users/${other.id}`), other);
});

test('with_single_sign_on', async (t) => {
  const settings = { ...(await startProvider(nodes[2])), 'oidc.create_accounts': false };
  await Promise.all(nodes.map((node) => node.restart(settings)));

  for (const [name, update] of Object.entries(providers))
    await t.test(`${name}_tells_a_successor_from_a_returning_person`, () => followEmployment(update, bySso));

  await t.test('an_approval_replaces_the_identity', async () => {
    const [user, ana] = await newLeaver();
    const rehired = { ...ana, externalId: randomUUID() };
    await isHeld(assign(providers.entra_id, rehired));
    await fails(bySso(user, rehired), 403);
    await admin.call('approve_scim_return', account(user));
    assertHas(await assign(providers.entra_id, rehired), { ...rehired, id: user.id });
    assert.equal((await bySso(user, rehired)).id, user.id);
    await fails(bySso(user, ana), 403);
  });

  await t.test('an_approval_does_not_take_the_identity_of_another_account', async () => {
    const [user] = await newLeaver();
    const other = await scim.create(newPerson());
    await admin.call('unassign_scim', account(other));
    await isHeld(put(user, { externalId: other.externalId, active: true }));
    await scim.patch(user, { op: 'Replace', path: 'displayName', value: 'Other' });
    await isHeld(scim.setActive(user, true));
    await fails(admin.call('approve_scim_return', account(user)), 409);
    assertHas(await admin.call('get_user', account(user)), { is_suspended: true });
  });

  await t.test('a_release_gives_a_reused_external_id_to_a_new_account', async () => {
    const [user, ana] = await newLeaver();
    await scim.send('DELETE', `/Users/${user.id}`);
    const alba = { ...ana, ...named('Alba', 'Ruiz') };
    await isHeld(assign(providers.entra_id, alba));
    await fails(bySso(user, alba), 403, 'SUSPENDED');
    await admin.call('release_scim_name', account(user));
    const created = await assign(providers.entra_id, alba);
    assert.notEqual(created.id, user.id);
    assert.equal((await bySso(created, alba)).id, created.id);
  });
});
