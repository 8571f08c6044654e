// suspend() and resume().
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { Account } from '@chasqui/client';

import { until } from '../../../tests/harness/node/until.mjs';
import { Server } from './server.js';

const server = await Server.start({ 'limits.profile': 'bench' });
after(() => server.stop());
const beto = await server.register('beto');
const received: string[] = [];
beto.on('message', ({ text }) => void received.push(text));

test('what_was_sent_leaves_first_and_the_rest_waits_for_resume', async () => {
  const ana = await server.register('ana');
  const chat = await ana.conversation('beto');
  const before = chat.send('before');
  await ana.suspend({ timeoutMs: 60_000 });
  assert.notEqual(before.number, undefined);
  assert.deepEqual([ana.isOnline, ana.trouble], [false, 'suspend() was called: call resume() to connect']);
  await ana.suspend();
  await chat.send('during').until('stored');
  const missed = await (await beto.conversation('ana')).send('missed').until('accepted');
  await sleep(1_000);
  assert.deepEqual([received, missed.state, ana.isOnline], [['before'], 'accepted', false]);
  await ana.resume();
  assert.equal((await ana.once('message')).text, 'missed');
  await until('the queued message', () => received.length > 1);
  assert.deepEqual(received, ['before', 'during']);
});

test('suspending_needs_no_timer_because_android_stops_them', async (context) => {
  const fede = await server.register('fede');
  fede.on('message', () => undefined);
  const chat = await fede.conversation('beto');
  await chat.send('first').until('accepted');
  const held = context.mock.method(globalThis, 'setTimeout', () => undefined);
  const last = chat.send('bye');
  await fede.suspend();
  context.mock.restoreAll();
  for (const call of held.mock.calls) (call.arguments[0] as () => void)();
  assert.deepEqual([last.number, fede.isOnline], [2, false]);
});

test('a_resume_overtakes_a_suspend_that_is_waiting_for_the_server', async () => {
  const carla = await server.register('carla');
  const chat = await carla.conversation('beto');
  await server.kill();
  const message = chat.send('while down');
  const suspended = carla.suspend({ timeoutMs: 300 });
  await carla.resume();
  await suspended;
  await server.restart();
  await message.until('accepted');
  for (let i = 0; i < 20; i++) await Promise.all([carla.suspend(), i % 2 && sleep(i).then(() => carla.resume())]);
  await chat.send('after many changes').until('accepted');
});

test('a_suspended_account_can_log_out_and_a_closed_one_ignores_both_calls', async () => {
  const dora = await server.register('dora');
  await dora.suspend();
  await dora.logOut();
  await dora.suspend();
  await dora.resume();
  assert.equal(dora.isOnline, false);
  await assert.rejects(beto.suspend({ timeout: 1 } as never), { code: 'INVALID_ARGUMENT' });
});

test('a_guest_stays_suspended_while_its_login_is_renewed', async () => {
  await server.admin('POST', '/v1/admin/bots', { handle: 'shop' });
  const shop = await server.admin<{ token: string }>('POST', '/v1/admin/bots/shop/tokens', { scopes: ['embed'] });
  let logins = 0;
  const token = async (): Promise<string> => {
    const body = { external_id: 'eva', name: 'Eva', expires_in_s: ++logins === 1 ? 3 : 600 };
    return (await server.callAs<{ token: string }>(shop.token, 'POST', '/v1/embedded/logins', body)).token;
  };
  const eva = server.use(await Account.loginEmbedded({ server: server.url, token, store: server.store('eva') }));
  await eva.untilSynced();
  await eva.suspend();
  await until('the renewal', () => logins === 2);
  await sleep(1_000);
  assert.equal(eva.isOnline, false);
  await eva.resume();
  await eva.untilSynced();
});
