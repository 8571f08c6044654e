// SCIM: the request shapes that Entra ID and Okta document, ownership, suspension and the later single sign-on.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';

import { URI } from 'otpauth';

import { assertHas, pluck } from './harness/assertions.ts';
import { fails, Operator, type Schemas } from './harness/client.ts';
import { signOn, startProvider } from './harness/provider.ts';
import { accountOf, failsAs, groupSchema, ScimClient, scimPath, userSchema } from './harness/scim.ts';
import { Server } from './harness/server.ts';
import { newAdmin, newBot, newHandle, newToken, password, register } from './harness/users.ts';

const server = await Server.create({ 'oidc.subject_claim': 'oid' });
await server.restart(await startProvider(server));
const operator = new Operator(server);
const bot = await newBot(operator, ['scim']);
const scim = new ScimClient(bot);

const enterprise = 'urn:ietf:params:scim:schemas:extension:enterprise:2.0:User';
const newPerson = () => ({ userName: `${newHandle('staff')}@example.org`, externalId: randomUUID() });
const logIn = ({ externalId }: { externalId?: string }) => signOn(server, { sub: randomUUID(), oid: externalId });

test('the_requests_of_entra_id_take_a_person_from_hiring_to_leaving', async () => {
  const person = newPerson();
  assert.deepEqual(await scim.find(`userName eq "${randomUUID()}"`), []); // Test Connection
  const name = { formatted: 'Ana Ruiz', familyName: 'Ruiz', givenName: 'Ana' };
  const emails = [{ primary: true, type: 'work', value: 'ana@example.org' }];
  const response = await scim.raw('POST', '/Users?aadOptscim062020', {
    ...{ schemas: [userSchema, enterprise], ...person, active: true, emails, name, roles: [] },
    ...{ meta: { resourceType: 'User' }, [enterprise]: { department: 'Sales' } },
  });
  assert.equal(response.status, 201);
  const user = await scim.send('GET', response.headers.get('Location')?.split(scimPath)[1] ?? '');
  assert.deepEqual(await response.json(), user);
  assertHas(user, { ...person, name, emails, active: true });
  const ana = await logIn(person);
  assertHas(await ana.call('get_me'), { id: user.id, handle: person.userName.split('@')[0], name: 'Ana Ruiz' });

  const userName = `Renamed.${person.userName}`;
  const renamed = await scim.patch(
    user,
    { op: 'Replace', path: 'userName', value: userName },
    { op: 'Add', path: 'displayName', value: 'Ana Vega' },
    { op: 'Replace', path: 'emails[type eq "work"].value', value: 'vega@example.org' },
    { op: 'Add', path: 'emails[type eq "other"].value', value: 'other@example.org' },
    { op: 'Add', path: 'phoneNumbers[type eq "work"].value', value: '555' },
    { op: 'Remove', path: 'name.formatted' },
    { op: 'replace', value: { 'name.familyName': 'Vega', [`${enterprise}:employeeNumber`]: '7' } },
  );
  assertHas(renamed, { userName, displayName: 'Ana Vega', name: { givenName: 'Ana', familyName: 'Vega' } });
  assert.deepEqual(pluck(renamed.emails ?? [], 'value'), ['vega@example.org']);
  assertHas(await ana.call('get_me'), { handle: ana.handle, name: 'Ana Vega' });
  assert.deepEqual(await scim.find(`userName eq "${person.userName}"`), []);
  const both = `USERNAME eq "${userName.toUpperCase()}" and externalId eq "${person.externalId}"`;
  assert.deepEqual(await scim.find(both), [user.id]);

  assertHas(await scim.patch(user, { op: 'Replace', path: 'active', value: 'False' }), { active: false });
  await fails(ana.call('get_me'), 401);
  await fails(logIn(person), 403, 'SUSPENDED');
  assert.deepEqual(await scim.find(both), [user.id]);
  await scim.patch(user, { op: 'Replace', path: 'active', value: 'True' });
  const returned = await logIn(person);
  await scim.send('DELETE', `/Users/${user.id}`);
  await fails(returned.call('get_me'), 401);
  await fails(logIn(person), 403, 'SUSPENDED');
  for (const method of ['GET', 'DELETE']) await failsAs(scim.send(method, `/Users/${user.id}`), 404);
  assert.deepEqual(await scim.find(`externalId eq "${person.externalId}"`), []);

  const entries = await operator.list('list_audit', { target: ana.handle, action: 'scim' });
  assert.deepEqual(
    pluck(entries, 'action').reverse(),
    ['create', 'update', 'deactivate', 'reactivate', 'delete'].map((action) => `scim.${action}`),
  );
  assertHas(entries[0], { actor: bot.handle, detail: person.externalId });
});

test('the_requests_of_okta_create_replace_and_deactivate_a_person', async () => {
  const person = newPerson();
  const name = { givenName: 'Beto', familyName: 'Ruiz' };
  const sent = { ...person, name, displayName: 'Beto R.', locale: 'en-US', groups: [], password, active: true };
  const user = await scim.create(sent);
  await failsAs(scim.create(sent), 409, 'uniqueness');
  assertHas(await operator.call('get_user', { user: `id:${user.id}` }), { name: 'Beto R.', has_password: false });
  const page = await scim.list(
    `filter=userName%20eq%20%22${encodeURIComponent(person.userName)}%22&startIndex=1&count=100`,
  );
  assertHas(page, { totalResults: 1, startIndex: 1, itemsPerPage: 1, Resources: [user] });

  const replacement = { id: user.id, userName: person.userName, name: { ...name, middleName: '' }, meta: user.meta };
  const replaced = await scim.send('PUT', `/Users/${user.id}`, { ...replacement, active: false });
  assertHas(replaced, { ...person, name, displayName: undefined, active: false });
  assertHas(await operator.call('get_user', { user: `id:${user.id}` }), { name: 'Beto Ruiz', is_suspended: true });
  assert.deepEqual(await scim.send('PUT', `/Users/${user.id}`, replacement), replaced);
  await scim.setActive(user, true);
  assert.equal((await logIn(person)).id, user.id);
});

test('a_person_who_returns_gets_the_same_account_and_a_namesake_does_not', async () => {
  const person = newPerson();
  const user = await scim.create({ ...person, active: false });
  await fails(logIn(person), 403, 'SUSPENDED');
  await scim.send('DELETE', `/Users/${user.id}`);
  assert.notEqual((await scim.create({ ...person, externalId: randomUUID() })).id, user.id);
  await failsAs(scim.create(person), 409, 'uniqueness');
  assert.equal((await scim.create({ ...person, userName: newHandle() })).id, user.id);
  assert.equal((await logIn(person)).id, user.id);
});

test('neither_scim_nor_an_administrator_ends_the_suspension_of_the_other', async () => {
  for (const isAdministratorFirst of [true, false]) {
    const person = newPerson();
    const user = await scim.create(person);
    const account = { user: accountOf(user).handle };
    if (isAdministratorFirst) await operator.call('suspend_user', account);
    await scim.setActive(user, false);
    if (!isAdministratorFirst) await operator.call('suspend_user', account);
    await fails(operator.call('restore_user', account), 400);
    assertHas(accountOf(await scim.setActive(user, true)), { suspended: true });
    await scim.send('DELETE', `/Users/${user.id}`);
    assertHas(accountOf(await scim.create(person)), { suspended: true });
    await fails(logIn(person), 403, 'SUSPENDED');
    await operator.call('restore_user', account);
    await logIn(person);

    await scim.setActive(user, false);
    await operator.call('unassign_scim', account);
    await fails(logIn(person), 403, 'SUSPENDED');
    await operator.call('restore_user', account);
    await logIn(person);
  }
});

test('a_client_reaches_no_account_that_it_was_not_given', async () => {
  const [local, person, other] = [
    await register(server),
    newPerson(),
    new ScimClient(await newBot(operator, ['scim'])),
  ];
  const [own, bySso] = [await scim.create(person), await logIn({ externalId: 'first at the login' })];
  for (const { id } of [local, bySso, bot, own]) {
    await failsAs(other.setActive({ id }, false), 404);
    await failsAs(other.send('PUT', `/Users/${id}`, newPerson()), 404);
    for (const method of ['GET', 'DELETE']) await failsAs(other.send(method, `/Users/${id}`), 404);
  }
  assert.deepEqual(await other.find(`id eq "${own.id}"`), []);
  assertHas(await other.list(''), { totalResults: 0 });
  for (const name of [local.handle, person.userName]) assert.deepEqual(await other.find(`userName eq "${name}"`), []);
  for (const externalId of ['first at the login', person.externalId])
    await failsAs(other.create({ ...newPerson(), externalId }), 409, 'uniqueness');
  assert.notEqual((await other.create({ ...newPerson(), userName: local.handle })).id, local.id);
  await fails(bot.call('list_users'), 403, 'MISSING_SCOPE');
  await fails(bot.send(local.handle, 'hi'), 403, 'MISSING_SCOPE');
  assertHas(await operator.call('get_user', { user: bot.handle }), { has_admin_token: false });
});

test('an_administrator_assigns_an_account_under_the_rules_for_linking_an_identity', async () => {
  const [admin, carla, person] = [await newAdmin(server), await register(server), newPerson()];
  const assignment = { user: carla.handle, bot: bot.handle, external_id: person.externalId };
  const { uri } = await carla.call('begin_totp', { password });
  await carla.call('confirm_totp', { code: URI.parse(uri).generate() });
  await fails(admin.call('assign_scim', assignment), 403);
  await fails(admin.call('assign_scim', { ...assignment, user: bot.handle }), 400);
  await failsAs(scim.setActive(carla, false), 404);
  for (let i = 0; i < 2; i++) await operator.call('assign_scim', assignment);
  await fails(admin.call('assign_scim', { ...assignment, user: admin.handle }), 409);
  assert.equal((await logIn(person)).id, carla.id);
  await fails(carla.call('unlink_own_identity', { password }), 400);

  assert.equal((await scim.create(person)).id, carla.id);
  await scim.setActive(carla, false);
  await fails(carla.call('get_me'), 401);
  const { scim: shown } = await admin.call('get_user', { user: carla.handle });
  assertHas(shown, { user_name: person.userName, external_id: person.externalId, is_active: false });
  assertHas(shown.bot, { handle: bot.handle });
  await admin.call('unassign_scim', { user: carla.handle });
  await failsAs(scim.setActive(carla, true), 404);
});

test('a_token_that_ended_with_its_issuer_can_be_kept_or_replaced', async () => {
  const admin = await newAdmin(server);
  const token = await newBot(admin, ['scim']);
  const client = new ScimClient(token);
  const user = await client.create(newPerson());
  await operator.call('suspend_user', { user: admin.handle });
  await failsAs(client.setActive(user, false), 401);
  await operator.call('keep_grant', { id: `token.${token.id}.${token.device}` });
  await client.setActive(user, false);
  await new ScimClient(await newToken(operator, token.handle, ['scim'])).setActive(user, true);
});

test('pages_cover_all_users_once', async () => {
  const client = new ScimClient(await newBot(operator, ['scim']));
  const [deleted, erased, ...users] = await Promise.all(Array.from({ length: 7 }, () => client.create(newPerson())));
  await client.send('DELETE', `/Users/${deleted?.id}`);
  await operator.call('delete_user', { user: `id:${erased?.id}` });
  const pages = await Promise.all([-1, 3, 5, 7].map((start) => client.list(`startIndex=${start}&count=2`)));
  assert.deepEqual(pluck(pages, 'totalResults'), [5, 5, 5, 5]);
  assert.deepEqual(pluck(pages, 'startIndex'), [1, 3, 5, 7]);
  assert.deepEqual(pages.flatMap(({ Resources }) => pluck(Resources, 'id')).sort(), pluck(users, 'id').sort());
  assertHas(await client.list('count=0'), { totalResults: 5, Resources: [] });
});

test('a_refused_request_names_its_fault_and_changes_nothing', async () => {
  const [user, other] = [await scim.create(newPerson()), await scim.create(newPerson())];
  const refusals: [object, number, string][] = [
    [{ op: 'replace', path: 'externalId', value: randomUUID() }, 400, 'mutability'],
    [{ op: 'replace', value: { password } }, 400, 'mutability'],
    [{ op: 'replace', path: 'userName', value: other.userName.toUpperCase() }, 409, 'uniqueness'],
    [{ op: 'replace', path: 'actve', value: false }, 400, 'invalidPath'],
    [{ op: 'replace', path: 'active', value: 'no' }, 400, 'invalidValue'],
    [{ op: 'replace', path: 'displayName', value: 'x'.repeat(256) }, 400, 'invalidValue'],
    [{ op: 'remove', path: 'userName' }, 400, 'invalidValue'],
    [{ op: 'remove' }, 400, 'noTarget'],
    [{ op: 'move', path: 'active' }, 400, 'invalidSyntax'],
  ];
  for (const [operation, status, type] of refusals)
    await failsAs(scim.patch(user, { op: 'add', path: 'name.givenName', value: 'Ana' }, operation), status, type);
  assert.deepEqual(await scim.send('GET', `/Users/${user.id}`), user);
  await failsAs(scim.send('POST', '/Users', '{"userName":'), 400, 'invalidSyntax');
  for (const path of ['/Users', '/Groups'])
    assert.match(await failsAs(scim.send('POST', path, '{\n"id": ?}'), 400, 'invalidSyntax'), /line 2, column 7: \w/);
  for (const missing of ['userName', 'externalId'])
    await failsAs(scim.create({ ...newPerson(), [missing]: undefined }), 400, 'invalidValue');
  for (const filter of ['', 'userName co "a"', 'title eq "a"', 'userName eq "a', 'userName eq "a" or userName eq "b"'])
    await failsAs(scim.find(filter), 400, 'invalidFilter');
  const bulk = await fetch(`${server.url}${scimPath}/Bulk`);
  assertHas((await bulk.json()) as Schemas['ScimError'], { status: '404' });
});

test('a_filter_selects_an_email_address_and_a_query_selects_attributes', async () => {
  const user = await scim.create({ ...newPerson(), displayName: 'Ana', emails: [{ value: 'ana@example.org' }] });
  const keysFor = async (query: string) => Object.keys(await scim.send('GET', `/Users/${user.id}?${query}`)).sort();
  assert.deepEqual(await keysFor(`attributes=USERNAME,${userSchema}:emails.value`), [
    'emails',
    'id',
    'schemas',
    'userName',
  ]);
  const others = Object.keys(user).filter((key) => key !== 'emails');
  assert.deepEqual(await keysFor('excludedAttributes=emails,id'), others.sort());
  const { Resources } = await scim.list(`attributes=userName&filter=id eq "${user.id}"`);
  assert.deepEqual(Resources, [{ schemas: user.schemas, id: user.id, userName: user.userName }]);

  const remove = (address: string) => scim.patch(user, { op: 'remove', path: `emails[value eq "${address}"]` });
  assertHas(await remove('other@example.org'), { emails: user.emails });
  assertHas(await remove('Ana@example.org'), { emails: undefined });
});

test('discovery_describes_users_and_groups', async () => {
  const features = await scim.send<{ patch: object; bulk: { supported: boolean } }>('GET', '/ServiceProviderConfig');
  assert.deepEqual([features.patch, features.bulk.supported], [{ supported: true }, false]);
  for (const [path, ids] of [
    ['/ResourceTypes', ['User', 'Group']],
    ['/Schemas', [userSchema, 'urn:chasqui:scim:2.0:User', groupSchema]],
  ] as const) {
    const { Resources } = await scim.send<{ Resources: { id: string }[] }>('GET', path);
    assert.deepEqual(pluck(Resources, 'id'), ids);
    for (const resource of Resources) assert.deepEqual(await scim.send('GET', `${path}/${resource.id}`), resource);
    await failsAs(scim.send('GET', `${path}/Device`), 404);
  }
});

test('scim_has_a_rate_limit_of_its_own_and_works_without_single_sign_on', async () => {
  const limited = await Server.start({
    'limits.api_token_burst': 2,
    'limits.api_token_refill_ms': 600_000,
    'limits.scim_token_burst': 5,
    'limits.scim_token_refill_ms': 600_000,
  });
  const client = new ScimClient(await newBot(new Operator(limited), ['scim']));
  for (let i = 0; i < 5; i++) await client.create({ userName: newHandle() });
  const response = await client.raw('GET', '/Users');
  assert.deepEqual([response.status, response.headers.has('Retry-After')], [429, true]);
});
