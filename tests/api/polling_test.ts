// GET /v1/events over real connections. core/node/api/polling_test.cc covers leader changes and long waits.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { until } from '../harness/node/until.mjs';
import { assertHas } from './harness/assertions.ts';
import { bodyOf, fails, type Schemas } from './harness/client.ts';
import { Endpoint } from './harness/endpoint.ts';
import { Server } from './harness/server.ts';
import { newAdmin, newBot, newUser } from './harness/users.ts';

const endpoint = await Endpoint.start();
const server = await Server.start({
  'outbound.allow': [endpoint.origin],
  'limits.polls_max': 2,
  'limits.http_answer_ms': 3000,
});
const admin = await newAdmin(server);
const ana = await newUser(server);

const textsOf = ({ items }: Schemas['PolledEvents']) => items.map(({ data }) => data.text);

test('an_event_comes_again_until_its_cursor_confirms_it_even_after_a_restart', async () => {
  const bot = await newBot(admin);
  await bot.send(ana.handle, 'own');
  const message = await ana.send(bot.handle, 'first');
  const page = await bot.call('poll_events', { wait_s: 20 });
  assert.equal(page.items.length, 1);
  assertHas(page.items[0], { type: 'conversation.message', data: await bot.call('get_message', message) });
  assert.deepEqual(await bot.call('poll_events'), page);
  assert.deepEqual(textsOf(await bot.call('poll_events', { cursor: page.next_cursor })), []);
  await ana.send(bot.handle, 'second');
  await server.restart();
  assert.deepEqual(textsOf(await bot.call('poll_events', { wait_s: 20 })), ['second']);
});

test('a_poll_outlasts_the_http_timeout_and_is_woken_by_an_event', async () => {
  const bot = await newBot(admin);
  // The client of this suite would hide a timeout by retrying.
  const waiting = fetch(`${server.url}/v1/events?wait_s=60`, { headers: { Authorization: `Bearer ${bot.token}` } });
  await sleep(3500);
  await ana.send(bot.handle, 'late');
  assert.deepEqual(textsOf(await bodyOf(await waiting)), ['late']);
});

test('a_disconnected_poll_frees_its_slot', async () => {
  const bot = await newBot(admin);
  const disconnect = new AbortController();
  const options = { headers: { Authorization: `Bearer ${bot.token}` }, signal: disconnect.signal };
  const polls = [1, 2, 3].map(() => fetch(`${server.url}/v1/events?wait_s=60`, options));
  assert.equal((await Promise.race(polls)).status, 429);
  await bot.call('poll_events');
  disconnect.abort();
  await Promise.allSettled(polls);
  await until('a poll is admitted', async () => (await bot.attempt('poll_events', { wait_s: 1 })).ok);
});

test('a_bad_request_is_refused', async () => {
  const [bot, other] = [await newBot(admin), await newBot(admin)];
  const { next_cursor } = await other.call('poll_events');
  for (const input of [{ cursor: next_cursor }, { cursor: 'x' }, { wait_s: 61 }, { limit: 0 }])
    await fails(bot.call('poll_events', input), 400);
});

test('a_webhook_ends_the_polls_and_its_removal_starts_an_empty_queue', async () => {
  const bot = await newBot(admin);
  const refused = fails(bot.call('poll_events', { wait_s: 60 }), 400);
  const inbox = await endpoint.subscribe(admin, bot.handle);
  assert.match((await refused).detail, /webhook/);
  await ana.send(bot.handle, 'posted');
  await inbox.untilText('posted');
  await admin.call('delete_webhook', { user: bot.handle });
  await ana.send(bot.handle, 'polled');
  assert.deepEqual(textsOf(await bot.call('poll_events', { wait_s: 20 })), ['polled']);
});
