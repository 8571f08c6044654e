// The accounts and logins that an application creates for its own users. access_table_test.ts tries what ends a login.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { test, type TestContext } from 'node:test';

import { Account } from '@chasqui/client';

import { programPath, run, temporaryFolder } from '../harness/node/processes.mjs';
import { until } from '../harness/node/until.mjs';
import { assertHas, pluck } from './harness/assertions.ts';
import { fails, Operator } from './harness/client.ts';
import { download, sendFile } from './harness/files.ts';
import { addDevice, redeemLink } from './harness/frames.ts';
import { isAccepted } from './harness/grants.ts';
import { startProvider } from './harness/provider.ts';
import { Server } from './harness/server.ts';
import { logIn, logInEmbedded, newAdmin, newBot, newToken, newUser, password, type User } from './harness/users.ts';

const server = await Server.create({ 'accounts.directory': true, 'accounts.registration': 'closed' });
await server.restart(await startProvider(server));
const operator = new Operator(server);
const newShop = () => newBot(operator, ['embed']);
const works = (login: User) => isAccepted(login.call('get_me'));

async function connect(t: TestContext, { token }: User, store = temporaryFolder()): Promise<Account> {
  const account = await Account.loginEmbedded({ server: server.url, token, store });
  t.after(() => account.close({ timeoutMs: 0 }));
  return account;
}

test('an_id_names_one_account_of_one_application', async () => {
  const [shop, rival, id] = [await newShop(), await newShop(), randomUUID()];
  const logins = await Promise.all(Array.from({ length: 5 }, () => logInEmbedded(shop, id)));
  const first = await logInEmbedded(await newToken(operator, shop.handle, ['embed']), id);
  assert.deepEqual(new Set(pluck(logins, 'id')), new Set([first.id]));
  assert.equal(new Set(pluck(logins, 'token')).size, 5);
  const others = [await logInEmbedded(rival, id)];
  for (const other of [`${id} `, first.handle, shop.handle, `id:${first.id}`, 'Ñ/名@example.org', 'x'.repeat(256)])
    others.push(await logInEmbedded(shop, other));
  assert.equal(new Set([first.id, ...pluck(others, 'id')]).size, others.length + 1);
});

test('an_invalid_request_creates_nothing', async () => {
  const shop = await newShop();
  const invalid = [{ expires_in_s: 0 }, { expires_in_s: 3601 }, { name: 'An\u001ba' }, { is_admin: true }];
  for (const members of [...invalid, { external_id: '' }, { external_id: 'x'.repeat(257) }])
    await fails(logInEmbedded(shop, 'customer', members), 400);
  assert.deepEqual(await operator.list('list_audit', { actor: shop.handle }), []);
});

test('the_application_sets_the_display_name', async () => {
  const shop = await newShop();
  for (const [members, name] of [
    [{ name: 'Ana' }, 'Ana'],
    [{}, 'Ana'],
    [{ name: 'Ana Quispe' }, 'Ana Quispe'],
    [{ name: 'Ana\tVega' }, 'Ana Vega'],
    [{ name: 'ñ'.repeat(300) }, 'ñ'.repeat(64)],
  ] as const)
    assertHas(await (await logInEmbedded(shop, 'ana', members)).call('get_me'), { name });
});

test('a_login_at_the_device_limit_replaces_an_expired_one_or_else_the_oldest', async () => {
  const shop = await newShop();
  const logins = [await logInEmbedded(shop, 'ana')];
  const short = await logInEmbedded(shop, 'ana', { expires_in_s: 1 });
  await until('the short login has expired', async () => !(await works(short)));
  await fails(short.call('get_me'), 401, 'LOGIN_EXPIRED');
  while (logins.length < 10) logins.push(await logInEmbedded(shop, 'ana'));
  assert((await Promise.all(logins.map(works))).every(Boolean));
  logins.push(await logInEmbedded(shop, 'ana'));
  assert.deepEqual(await Promise.all(logins.map(works)), [false, ...Array<boolean>(10).fill(true)]);
  await Promise.all(Array.from({ length: 25 }, () => logInEmbedded(shop, 'ana')));
});

test('an_embedded_account_gets_no_other_way_in_and_no_role', async () => {
  const shop = await newShop();
  const ana = await logInEmbedded(shop);
  const user = ana.handle;
  for (const attempt of [
    () => operator.call('set_admin', { user, is_admin: true }),
    () => operator.call('issue_reset', { user }),
    () => operator.call('link_identity', { user, subject: randomUUID() }),
  ])
    assert.match(JSON.stringify(await fails(attempt(), 400)), /embedded account/);
  await fails(operator.call('create_token', { user, scopes: ['admin'] }), 400);
  await fails(logIn(ana), 401);
  const challenge = randomBytes(32).toString('base64url');
  await fails(ana.call('begin_totp', { password }), 400);
  await fails(ana.call('begin_identity_link', { password, state: challenge, code_challenge: challenge }), 400);
  await fails(logInEmbedded(ana), 403);
  for (const linkS of [0, 600]) assert.equal(await addDevice(ana, linkS), undefined);
  assertHas(await ana.call('get_me'), { is_admin: false, has_password: false, has_sso: false });
});

test('a_renewed_login_keeps_its_expiry_and_ends_with_the_applications_token', async () => {
  const shop = await newShop();
  const first = await logInEmbedded(shop);
  const { login_expires_ms } = await first.call('get_me');
  const renewed = (await redeemLink(first)) ?? assert.fail('the renewal was refused');
  assert(login_expires_ms);
  assertHas(await renewed.call('get_me'), { login_expires_ms });
  const { url } = await sendFile(renewed, await renewed.createGroup(), 'invoice');
  await shop.call('log_out');
  await fails(renewed.call('get_me'), 401, 'LOGIN_EXPIRED');
  await fails(download(renewed, url), 401);
});

test('a_suspended_user_stays_out_and_a_deleted_one_starts_over', async () => {
  const shop = await newShop();
  const { handle: user, id } = await logInEmbedded(shop, 'ana');
  await operator.call('suspend_user', { user });
  await fails(logInEmbedded(shop, 'ana'), 403, 'SUSPENDED');
  await operator.call('restore_user', { user });
  assert.equal((await logInEmbedded(shop, 'ana')).id, id);
  await operator.call('delete_user', { user });
  assert.notEqual((await logInEmbedded(shop, 'ana')).id, id);
});

test('an_embedded_account_neither_sees_nor_appears_in_the_directory', async () => {
  const [ana, staff] = [await logInEmbedded(await newShop(), 'ana', { name: 'Zoraida' }), await newUser(server)];
  await fails(ana.call('search_directory'), 403);
  for (const q of ['zoraida', 'guest', ana.handle]) assert.deepEqual(await staff.list('search_directory', { q }), []);
  const pages = await staff.pages('search_directory', { limit: 2 });
  const ordinary = (await operator.list('list_users')).filter((one) => !one.application && !one.is_suspended);
  assert.deepEqual(
    pages.flatMap(({ items }) => pluck(items, 'id')),
    pluck(ordinary, 'id'),
  );
  for (const { next_cursor = '' } of pages) assert(!Buffer.from(next_cursor, 'base64url').includes('guest__'));
});

test('administrators_see_the_application_and_can_keep_its_token', async () => {
  const admin = await newAdmin(server);
  const shop = await newBot(admin, ['embed']);
  const ana = await logInEmbedded(shop, 'ana');
  const [listed] = await operator.list('list_users', { q: ana.handle });
  assert.equal(listed?.application?.handle, shop.handle);
  assertHas(await operator.call('get_user', { user: shop.handle }), { has_admin_token: false });
  const shown = await run(programPath('chasqui'), ['admin', 'user', 'show', ana.handle, '--data-dir', server.data]);
  assert.match(shown, new RegExp(`Role: +embedded\nApplication: +${shop.handle}\n`));
  const entries = await operator.list('list_audit', { actor: shop.handle, target: ana.handle });
  assert.deepEqual(pluck(entries, 'action').sort(), ['account.register', 'login.embedded']);
  const [login] = await operator.list('list_grants', { user: ana.handle });
  assert(login?.ends_with_issuer && login.expires_ms && login.issuer?.handle === shop.handle);
  await fails(operator.call('keep_grant', { id: login.id }), 400);

  await operator.call('set_admin', { user: admin.handle, is_admin: false });
  await fails(logInEmbedded(shop, 'ana'), 401);
  await operator.call('keep_grant', { id: `token.${shop.id}.${shop.device}` });
  assert.equal((await (await logInEmbedded(shop, 'ana')).call('get_me')).id, ana.id);
});

test('a_token_logs_out_only_itself', async (t) => {
  const shop = await newShop();
  const [login, other] = [await logInEmbedded(shop, 'ana'), await logInEmbedded(shop, 'ana')];
  const account = await connect(t, login);
  await account.untilSynced();
  const ended = account.once('ended');
  for (const token of [login, await newUser(server), await newBot(operator)]) {
    await token.call('log_out');
    await fails(token.call('get_me'), 401);
  }
  assertHas(await ended, { cause: 'revoked' });
  assert(await works(other));
});

test('the_sdk_chats_in_the_applications_group_and_continues_after_its_login_expires', async (t) => {
  const [shop, agent, store] = [await newBot(operator, ['embed', 'groups']), await newUser(server), temporaryFolder()];
  const conversation = await shop.createGroup(await logInEmbedded(shop, 'ana'), agent);
  const say = async (account: Account, text: string) =>
    (await account.conversation(conversation)).send(text).until('accepted');
  const first = await connect(t, await logInEmbedded(shop, 'ana'), store);
  await say(first, 'first');
  await first.close();
  const second = await connect(t, await logInEmbedded(shop, 'ana', { expires_in_s: 3 }), store);
  assertHas(await second.once('ended'), { cause: 'expired' });
  await second.close({ timeoutMs: 0 });
  await assert.rejects(connect(t, await logInEmbedded(shop, 'beto'), store), { code: 'FAILED_PRECONDITION' });
  await assert.rejects(connect(t, agent), { code: 'INVALID_ARGUMENT' });
  await say(await connect(t, await logInEmbedded(shop, 'ana'), store), 'second');
  assert.deepEqual(await agent.texts(conversation), ['first', 'second']);
});
