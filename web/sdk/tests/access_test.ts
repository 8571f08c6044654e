// Device links, the ways into an account, and required two-factor authentication.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { Account } from '@chasqui/client';

import { StoreFolder } from '../src/storage/store_folder.js';
import { options } from './bot_fixture.js';
import { password, Server } from './server.js';
import { totpCode } from './totp.js';

let server: Server;
let ana: Account;

const redeem = (link: string, store: string): Promise<Account> =>
  Account.loginByLink({ link, store: server.store(store) });

before(async () => {
  server = await Server.start({ 'limits.profile': 'bench' });
  ana = await server.register('ana');
  await (await ana.conversation('ana')).send('a note').until('accepted');
});
after(() => server.stop());

test('a_linked_device_has_its_own_login_and_all_chats', options, async () => {
  const { link, number, expires } = await ana.linkDevice();
  assert.equal(Math.round((Number(expires) - Date.now()) / 60_000), 10);
  assert.ok((await ana.devices()).find((device) => device.number === number)?.linkExpires);
  const phone = server.use(await redeem(link, 'phone'));
  assert.equal((await phone.api.me()).hasPassword, true, 'the link itself is refused over HTTP');
  await phone.untilSynced();
  assert.equal(phone.conversations.length, 1);
  const own = (await phone.devices()).find(({ isThis }) => isThis);
  assert.deepEqual([own?.fromLink, own?.linkExpires], [number, undefined]);
});

// A released SDK returns from loginByLink() in this state.
test('the_session_of_an_unused_link_is_never_synced', options, async () => {
  const { link, number, end } = await ana.linkDevice();
  const [user, , secret] = link.split('#device=')[1]?.split('.') ?? [];
  const store = await StoreFolder.open(server.store('unused'));
  await store.saveLogin({
    servers: [server.url],
    handle: 'ana',
    user: user ?? '',
    device: number,
    secret: secret ?? '',
  });
  await store.close();
  const unused = await server.open('unused');
  if (!unused.isOnline) await unused.once('connection', ({ isOnline }) => isOnline);
  await unused.nameDevice(number, 'a round trip');
  assert.equal(unused.isSynced, false);
  await Promise.all([unused.once('ended'), end()]);
});

test('an_expired_ended_or_contested_link_leaves_no_login', options, async () => {
  const [expired, ended] = [await ana.linkDevice({ expiresInSeconds: 1 }), await ana.linkDevice()];
  await Promise.all([ended.end(), sleep(1_500)]);
  for (const { link } of [expired, ended]) {
    await assert.rejects(redeem(link, 'late'), { code: 'UNAUTHENTICATED' });
    await assert.rejects(server.open('late'), { code: 'NOT_FOUND' });
  }
  await assert.rejects(ana.linkDevice({ expiresInSeconds: 601 }), { code: 'INVALID_ARGUMENT' });

  const { link } = await ana.linkDevice();
  const rivals = await Promise.allSettled([redeem(link, 'one'), redeem(link, 'other')]);
  const winners = rivals.flatMap((rival) => (rival.status === 'fulfilled' ? [server.use(rival.value)] : []));
  assert.ok(winners.length <= 1);
});

test('a_user_sees_and_revokes_the_ways_into_the_account', options, async () => {
  const beto = await server.register('beto');
  const { link } = await beto.linkDevice();
  await server.admin('POST', '/v1/admin/users/beto/password-reset');
  const grants = await beto.api.grants();
  assert.deepEqual(
    grants.map(({ kind, issuer, isThisDevice }) => [kind, issuer?.credential, isThisDevice]),
    [
      ['password', 'password', false],
      ['reset_link', 'admin_socket', false],
      ['device', 'password', true],
      ['device_link', 'device', false],
    ],
  );
  for (const { id } of grants.filter(({ expires }) => expires)) {
    await assert.rejects(ana.api.revokeGrant(id), { code: 'NOT_FOUND' });
    await beto.api.revokeGrant(id);
    await assert.rejects(beto.api.revokeGrant(id), { code: 'NOT_FOUND' });
  }
  assert.equal((await beto.api.grants()).length, 2);
  await assert.rejects(redeem(link, 'late'), { code: 'UNAUTHENTICATED' });
});

test('an_account_continues_with_its_unsent_file_after_the_required_totp_setup', options, async () => {
  const notes = await ana.conversation('ana');
  await server.kill();
  await notes.send('unsent', { files: [Buffer.from('content')] }).until('stored');
  const ended = ana.once('ended');
  await server.configure({ 'accounts.require_totp': 'everyone' });
  assert.equal((await ended).cause, 'totp-setup');
  const refusal = { code: 'PERMISSION_DENIED', reason: 'TOTP_SETUP_REQUIRED' };
  await assert.rejects(ana.untilSynced(), refusal);
  await assert.rejects(ana.devices(), refusal);
  assert.equal((await ana.api.me()).mustSetUpTotp, true);
  const [recoveryCode = ''] = await ana.api.confirmTotp(totpCode((await ana.api.beginTotp(password)).secret));
  await ana.close({ timeoutMs: 0 });
  ana = await server.open('ana');
  await Promise.all(ana.sending.map((message) => message.until('accepted')));
  await ana.untilSynced();
  assert.equal((await (await ana.conversation('ana')).history()).at(-1)?.text, 'unsent');

  // A refused request ends a session that began while the account had TOTP.
  await ana.api.disableTotp(password, recoveryCode);
  const [again] = await Promise.all([ana.once('ended'), assert.rejects(ana.api.grants(), refusal)]);
  assert.equal(again.cause, 'totp-setup');
});

test('an_administrator_without_the_required_totp_can_still_chat', options, async () => {
  await server.configure({ 'accounts.require_totp': 'administrators' });
  const carla = await server.register('carla');
  await server.admin('PUT', '/v1/admin/users/carla/role', { is_admin: true });
  await assert.rejects(carla.api.call('GET', '/v1/admin/users'), { reason: 'TOTP_SETUP_REQUIRED' });
  await (await carla.conversation('carla')).send('still here').until('accepted');
});
