// The access entries of the audit log, and its filters.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';

import { URI } from 'otpauth';

import { until } from '../harness/node/until.mjs';
import { assertHas, pluck } from './harness/assertions.ts';
import { fails, type Input } from './harness/client.ts';
import { Server } from './harness/server.ts';
import { hashOf, logIn, newAdmin, newUser, password, postAccount, register } from './harness/users.ts';

const server = await Server.start({ 'http.trusted_proxies': ['127.0.0.1'] });
const admin = await newAdmin(server);

async function actions(filter: Input<'list_audit'>): Promise<string[]> {
  return pluck(await admin.list('list_audit', filter), 'action').reverse();
}

test('the_life_of_an_account_is_recorded_without_retries_and_secrets', async () => {
  const ana = await register(server);
  const { handle } = ana;
  const secret_hash = hashOf(Buffer.from('the same secret'));
  for (let i = 0; i < 2; i++) await logIn(ana, { secret_hash, device_name: 'desk' });
  const { uri } = await ana.call('begin_totp', { password });
  const { codes } = await ana.call('confirm_totp', { code: URI.parse(uri).generate() });
  await logIn(ana, { totp: codes[0] });
  await ana.call('disable_totp', { password, code: codes[1] ?? '' });
  const new_password = 'another long password';
  await postAccount(server, '/v1/password', { handle, new_password });
  for (const is_trial of [true, false]) {
    await postAccount(server, '/v1/deletion', { handle, password: new_password, is_trial });
  }

  assert.deepEqual(await actions({ actor: handle }), [
    'account.register',
    'login.password',
    'totp.enable',
    'totp.recovery_code',
    'login.password',
    'totp.disable',
    'password.change',
    'account.delete',
  ]);
  const log = await admin.list('list_audit', { target: handle });
  assertHas(log.at(-2), { category: 'access', detail: 'desk', network: '127.0.0.0/24' });
  for (const secret of [password, new_password, secret_hash, ...codes]) assert(!JSON.stringify(log).includes(secret));
});

test('a_sign_up_names_its_invitation', async () => {
  const closed = await Server.start({ 'accounts.registration': 'invite' });
  const inviter = await newAdmin(closed);
  const { id, link } = await inviter.call('create_invitation');
  const { handle } = await register(closed, { invitation: link?.token });
  const [entry] = await inviter.list('list_audit', { action: 'account.register' });
  assertHas(entry, { target: handle, detail: `invitation ${id}` });
  const [created] = await inviter.list('list_audit', { target: `invitation.${id}` });
  assertHas(created, { action: 'invitation.create' });
});

test('failed_logins_are_aggregated_and_an_unknown_name_is_not_stored', async () => {
  const ana = await register(server);
  const failFrom = async (address: string, handle: string): Promise<void> => {
    const body = { handle, password: 'not the right password', device_name: 'desk', secret_hash: '00'.repeat(32) };
    const headers = { 'Content-Type': 'application/json', 'X-Forwarded-For': address };
    const response = await fetch(`${server.url}/v1/login`, { method: 'POST', body: JSON.stringify(body), headers });
    assert.equal(response.status, 401);
  };
  for (const host of [1, 2, 3]) await failFrom(`192.0.2.${host}`, ana.handle);
  await failFrom('127.0.0.1', 'my_password_123');

  const failures = await until('both failures are written', async () => {
    const entries = await admin.list('list_audit', { action: 'login.failed' });
    return entries.length >= 2 && entries;
  });
  assert.equal(failures.length, 2);
  assertHas(failures[0], { actor: '(anonymous)', target: '', network: '127.0.0.0/24' });
  assertHas(failures[1], { target: ana.handle, network: '192.0.2.0/24', detail: 'wrong password', attempts: 1 });
  assert.doesNotMatch(JSON.stringify(await admin.list('list_audit')) + server.log(), /my_password/);
});

test('filters_combine_and_pages_omit_nothing', async () => {
  const beto = await register(server);
  const target = beto.handle;
  const laptop = await logIn(beto);
  await admin.call('issue_reset', { user: target });
  await admin.call('revoke_device', { user: target, device: laptop.device });
  const all = ['account.register', 'login.password', 'password_reset.issue', 'device.revoke'];

  for (const limit of [1, 3, 4]) assert.deepEqual(await actions({ target, limit }), all);
  for (const typed of [` @${target.toUpperCase()}\n`, `id:${beto.id}`]) {
    assert.deepEqual(await actions({ target: typed }), all);
  }
  assert.deepEqual(await actions({ target, category: 'access' }), all.slice(0, 2));
  assert.deepEqual(await actions({ target, actor: admin.handle }), all.slice(2));
  for (const action of ['login', 'Login.*', 'login.password']) {
    assert.deepEqual(await actions({ target, action }), ['login.password']);
  }
  assert.deepEqual(await actions({ target, action: 'password' }), []);
  const [login] = await admin.list('list_audit', { target, action: 'login' });
  assert.deepEqual(await actions({ target, since_ms: login?.time_ms }), all.slice(1));
  assert.deepEqual(await actions({ target, until_ms: login?.time_ms }), all.slice(0, 1));
});

test('a_filter_that_cannot_match_is_refused', async () => {
  const filters = [{ actor: '' }, { actor: 'Ana Ruiz' }, { target: 'ana@example.org' }, { action: 'login,logout' }];
  for (const filter of [...filters, { action: 'login.faild' }]) await fails(admin.call('list_audit', filter), 400);
  await fails(admin.call('list_audit', { since_ms: 2, until_ms: 1 }), 400);
});

test('every_documented_or_recorded_action_is_a_valid_filter', async () => {
  const manual = await readFile('../../docs/operating/moderation.md', 'utf8');
  const tables = manual.slice(manual.indexOf('### Administrative entries')).match(/^\|.*/gm) ?? [];
  const documented = tables.join('').match(/(?<=`)[a-z_]+\.[a-z_.]+(?=`)/g) ?? [];
  assert(documented.length > 30);
  for (const action of new Set([...documented, ...(await actions({}))])) await admin.call('list_audit', { action });
});

test('provisioning_writes_no_entry', async () => {
  assert.deepEqual(await actions({ target: (await newUser(server)).handle }), []);
});
