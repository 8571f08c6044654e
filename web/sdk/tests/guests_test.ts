// The guests of a confined application, and the ways in which their logins end.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { Account } from '@chasqui/client';

import { until } from '../../../tests/harness/node/until.mjs';
import { eventually, options } from './bot_fixture.js';
import { Server } from './server.js';

const server = await Server.start({ 'limits.upload_guest_burst_mib': 1 });
after(() => server.stop());
const agent = await server.register('agent');
await server.admin('POST', '/v1/admin/bots', { handle: 'shop' });
const newToken = (): Promise<{ id: number; token: string }> =>
  server.admin('POST', '/v1/admin/bots/shop/tokens', { scopes: ['embed', 'guests', 'groups'], confine: true });
await until('the feature level', () => newToken().catch(() => undefined));
let shop = await newToken();
const withFile = () => ({ files: [new Blob([randomUUID()])] });

const logIn = (id: string): Promise<{ token: string }> =>
  server.callAs(shop.token, 'POST', '/v1/embedded/logins', { external_id: id });

async function connect(id: string): Promise<Account> {
  const { token } = await logIn(id);
  const guest = server.use(await Account.loginEmbedded({ server: server.url, token, store: server.store(id) }));
  guest.on('ended', () => undefined);
  await guest.untilSynced();
  return guest;
}

test('a_guest_reaches_an_outsider_only_once_they_share_a_group', options, async () => {
  const guest = await connect('curious');
  await assert.rejects(guest.conversation('agent'), { code: 'NOT_FOUND' });
  const direct = await guest.conversation(agent.me);
  assert.equal(direct.other?.status, undefined);
  const denial = { code: 'PERMISSION_DENIED', message: /confined/ };
  await assert.rejects(direct.send('hello').until('accepted'), { ...denial, reason: 'CONFINED' });
  assert.equal(guest.refusals.at(-1)?.error.reason, 'CONFINED');
  await assert.rejects(direct.send('hello', withFile()).until('accepted'), denial);
  await assert.rejects(guest.createGroup({ title: 'Mine' }), denial);
  await assert.rejects(guest.setProfile({ name: 'Administrator' }), denial);
  await assert.rejects(guest.setNickname(agent.me, 'Helper'), denial);

  const group = await agent.createGroup({ title: 'Support', members: [guest.me.handle] });
  group.send('How can we help?');
  const { from, conversation } = await guest.once('message');
  assert.deepEqual(from, { id: agent.me.id, handle: 'agent', name: '' });
  assert.equal(await guest.conversation('agent'), direct);
  conversation.send('Where is my order?');
  assert.equal((await agent.once('message')).from.isGuest, true);
});

test('a_removed_guest_stops_getting_presence_at_once', options, async () => {
  const [guest, clerk] = await Promise.all([connect('watcher'), server.register('clerk')]);
  await clerk.setPrivacy({ presence: 'everyone' });
  const group = await clerk.createGroup({ title: 'Returns', members: [guest.me.handle] });
  group.send('Hello');
  await guest.once('message');
  for (const watcher of [guest, agent]) {
    await Promise.all([watcher.once('presence', ({ isOnline }) => isOnline), watcher.watch('clerk')]);
  }
  await group.remove(guest.me.handle);
  const chat = await guest.conversation('shop');
  await chat.send('after the removal').until('accepted');

  const updates: unknown[] = [];
  guest.on('presence', (update) => updates.push(update));
  await Promise.all([agent.once('presence', ({ isOnline }) => !isOnline), clerk.close()]);
  await chat.send('after the update').until('accepted');
  assert.deepEqual(updates, []);
});

test('a_file_beyond_the_quota_fails_and_does_not_delay_later_messages', options, async () => {
  const chat = await (await connect('uploader')).conversation('shop');
  await chat.send('first', withFile()).until('accepted');
  const [file, text] = [chat.send('second', withFile()), chat.send('third')];
  await assert.rejects(file.until('accepted'), { code: 'OUT_OF_RANGE', message: /MiB uploaded.*try again in/ });
  await text.until('accepted');
});

test('a_refused_upload_fails_if_the_login_is_still_valid', options, async (t) => {
  const guest = await connect('proxied');
  const chat = await guest.conversation('shop');
  const problem = JSON.stringify({ code: 'UNAUTHENTICATED', reason: 'LOGIN_EXPIRED' });
  t.mock.method(globalThis, 'fetch', () => Promise.resolve(new Response(problem, { status: 401 })));
  await assert.rejects(chat.send('receipt', withFile()).until('accepted'), { code: 'PERMISSION_DENIED' });
  await chat.send('still here').until('accepted');
});

test('a_file_is_sent_with_the_next_login_after_the_token_was_replaced', options, async () => {
  const guest = await connect('rotated');
  const chat = await guest.conversation('shop');
  const previous = shop;
  shop = await newToken();
  await server.admin('DELETE', `/v1/admin/users/shop/devices/${String(previous.id)}`);
  chat.send('receipt', withFile());
  assert.equal((await guest.once('ended')).cause, 'expired');
  await guest.close({ timeoutMs: 0 });
  const again = await (await connect('rotated')).conversation('shop');
  await eventually(async () => (await again.history()).some(({ text }) => text === 'receipt'));
});

test('a_login_that_has_made_room_for_newer_ones_has_expired', options, async () => {
  await (await connect('evicted')).close();
  for (let i = 0; i < 11; i++) await logIn('evicted');
  assert.equal((await (await server.open('evicted')).once('ended')).cause, 'expired');
});

test('a_new_login_ends_the_previous_login_of_its_store', options, async () => {
  await (await connect('returning')).close();
  const guest = await connect('returning');
  await eventually(async () => (await guest.devices()).length === 1);
  await guest.logOut();
});

test('a_guest_who_is_logged_out_suspended_or_deleted_is_revoked', options, async () => {
  for (const action of ['/logout', '/suspend', '']) {
    const guest = await connect(randomUUID());
    const ended = guest.once('ended');
    await server.callAs(shop.token, action ? 'POST' : 'DELETE', `/v1/embedded/users/${guest.me.handle}${action}`);
    assert.equal((await ended).cause, 'revoked', action);
  }
});

test('a_token_provider_keeps_the_account_and_its_objects', options, async () => {
  let [logins, isDown] = [0, false];
  const token = async (): Promise<string> => {
    if (isDown) throw new Error('the backend is down');
    // A message that a renewal has interrupted needs a login of more than ten seconds.
    const request = { external_id: 'renewed', name: 'Rita', expires_in_s: [3, 15][logins++] };
    return (await server.callAs<{ token: string }>(shop.token, 'POST', '/v1/embedded/logins', request)).token;
  };
  const guest = server.use(await Account.loginEmbedded({ server: server.url, token, store: server.store('renewed') }));
  assert.equal(guest.me.name, 'Rita');
  const group = await agent.createGroup({ title: 'Renewals', members: [guest.me.handle] });
  const [sent, heard]: [string[], string[]] = [[], []];
  const received: string[] = [];
  guest.on('message', ({ text }) => void heard.push(text));
  const stop = agent.on('message', ({ text }) => void received.push(text));
  const chat = await guest.conversation(group.id);
  while (sent.length < 12 || logins < 2) {
    sent.push(String(sent.length));
    await Promise.all([chat, group].map((one) => one.send(String(sent.length - 1)).until('accepted')));
    await sleep(300);
  }

  isDown = true;
  await guest.once('connection', () => guest.trouble.includes('backend is down'));
  const waiting = chat.send('while expired');
  isDown = false;
  await waiting.until('delivered');
  await eventually(() => received.length > sent.length);
  stop();
  assert.deepEqual([heard, received], [sent, [...sent, 'while expired']]);
  assert.equal(await guest.conversation(group.id), chat);
});

test('an_account_ends_if_the_provider_has_no_token_or_that_of_another_user', options, async () => {
  for (const [next, reason] of [
    [undefined, /no token/],
    ['second', /another user/],
  ] as const) {
    const users = ['first', next];
    const token = async (): Promise<string | null> => {
      const request = { external_id: users.shift(), expires_in_s: 2 };
      if (!request.external_id) return null;
      return (await server.callAs<{ token: string }>(shop.token, 'POST', '/v1/embedded/logins', request)).token;
    };
    const guest = await Account.loginEmbedded({ server: server.url, token, store: server.store('first') });
    assert.match((await guest.once('ended', ({ cause }) => cause === 'expired')).reason, reason);
    await guest.close();
  }
});

test('a_message_that_is_written_while_the_login_expires_is_not_reported_as_accepted', options, async () => {
  const lifetimesS = [2];
  const token = async (): Promise<string> => {
    const request = { external_id: 'typist', expires_in_s: lifetimesS.shift() ?? assert.fail('the backend is down') };
    return (await server.callAs<{ token: string }>(shop.token, 'POST', '/v1/embedded/logins', request)).token;
  };
  const guest = server.use(await Account.loginEmbedded({ server: server.url, token, store: server.store('typist') }));
  const chat = await guest.conversation('shop');
  await guest.once('connection', ({ isOnline }) => !isOnline);
  const messages = [];
  while (!guest.trouble.includes('renew')) {
    messages.push(chat.send(String(messages.length)));
    await sleep(2);
  }
  await chat.send('last').storing;
  assert.deepEqual(new Set(messages.map(({ state }) => state)), new Set(['sending']));

  lifetimesS.push(60);
  await Promise.all(messages.map((message) => message.until('accepted')));
  assert.deepEqual(
    messages.map(({ number }) => number),
    messages.map((_, i) => i + 1),
  );
});
