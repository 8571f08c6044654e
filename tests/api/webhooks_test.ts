// Outgoing webhooks on one server. cluster_test.ts covers leader changes.
import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { test } from 'node:test';

import { until } from '../harness/node/until.mjs';
import { assertHas, pluck } from './harness/assertions.ts';
import { fails, type Schemas } from './harness/client.ts';
import { acknowledge, Endpoint } from './harness/endpoint.ts';
import { frame, idBytes } from './harness/routes.ts';
import { Server } from './harness/server.ts';
import { newAdmin, newBot, newUser, User } from './harness/users.ts';

const [endpoint, forbidden] = [await Endpoint.start(), await Endpoint.start()];
const server = await Server.start({ 'outbound.allow': [endpoint.origin] });
const admin = await newAdmin(server);
const ana = await newUser(server);

async function statusOf(bot: User): Promise<Schemas['Webhook'] | undefined> {
  return (await admin.call('get_user', { user: bot.handle })).webhook;
}

// A new webhook also gets the events that are still on their way to the bot's conversation list.
async function sendHistory(bot: User): Promise<void> {
  await ana.send(bot.handle, 'earlier');
  await until('the conversation is listed', async () => (await bot.list('list_conversations'))[0]?.unread);
}

function lastError(bot: User): Promise<string> {
  return until('the error is visible', async () => (await statusOf(bot))?.last_error);
}

test('a_bot_gets_the_signed_events_of_others_from_after_the_webhook_was_set', async () => {
  const bot = await newBot(admin);
  await sendHistory(bot);
  const inbox = await endpoint.subscribe(admin, bot.handle);
  assertHas((await admin.list('list_audit'))[0], { action: 'webhook.set', target: bot.handle });
  await bot.send(ana.handle, 'own');
  const message = await ana.send(bot.handle, '¡hola! 👋');
  await inbox.untilText('¡hola! 👋');
  const data = await bot.call('get_message', message);
  assertHas(inbox.attempts()[0], { type: 'conversation.message', data });
  assert.equal(Date.parse(inbox.attempts()[0]?.timestamp ?? ''), data.time_ms);
  await ana.call('edit_message', { ...message, text: 'edited' });
  await ana.call('set_reaction', { ...message, text: '👍' });
  await ana.call('delete_message', message);
  await ana.send(bot.handle, 'last');
  await inbox.untilText('last');
  assert.deepEqual(pluck(inbox.events(), 'type'), ['message', 'edit', 'reaction', 'deletion', 'message']);
  await until('the success is visible', async () => (await statusOf(bot))?.last_success_ms);
  assertHas(await statusOf(bot), { secret: undefined, last_error: undefined });
});

test('concurrent_messages_arrive_in_the_order_of_each_conversation', async () => {
  const bot = await newBot(admin);
  const inbox = await endpoint.subscribe(admin, bot.handle);
  const groups = [await ana.createGroup(bot), await ana.createGroup(bot)];
  for (const group of groups) await Promise.all(Array.from({ length: 40 }, (_, i) => ana.send(group, String(i))));
  await until('all messages are delivered', () => inbox.texts().length === 80);
  for (const group of groups) {
    const events = inbox.events().filter(({ conversation }) => conversation === group);
    assert.deepEqual(
      pluck(events, 'seq'),
      Array.from({ length: 41 }, (_, i) => i + 1),
    );
  }
});

test('a_bot_gets_nothing_from_outside_its_membership', async () => {
  const bot = await newBot(admin);
  const inbox = await endpoint.subscribe(admin, bot.handle);
  const conversation = await ana.createGroup();
  for (const text of ['first', 'second']) {
    await ana.send(conversation, 'secret');
    await ana.call('add_members', { conversation, users: [bot.handle] });
    await ana.send(conversation, text);
    await ana.call('remove_member', { conversation, user: bot.handle });
  }
  await inbox.untilText('second');
  assert.deepEqual(inbox.texts(), ['first', 'second']);
});

test('a_failing_endpoint_is_retried_with_backoff_and_blocks_no_other_bot', async () => {
  const [bot, otherBot] = [await newBot(admin), await newBot(admin)];
  const [inbox, otherInbox] = [
    await endpoint.subscribe(admin, bot.handle),
    await endpoint.subscribe(admin, otherBot.handle),
  ];
  inbox.respond = (response) =>
    void response.writeHead(503, inbox.requests.length === 1 ? { 'Retry-After': 2 } : {}).end();
  await ana.send(bot.handle, 'first');
  assert.match(await lastError(bot), /503/);
  await ana.send(bot.handle, 'second');
  await ana.send(otherBot.handle, 'other');
  await otherInbox.untilText('other');
  await until('the delivery is retried', () => inbox.requests.length >= 2);
  assert.deepEqual(inbox.texts(), ['first']);
  inbox.respond = acknowledge;
  await inbox.untilText('second');
  const [first = 0, second = 0, third = 0] = pluck(
    inbox.attempts().filter(({ data }) => data.seq === 1),
    'timeMs',
  );
  assert(second - first >= 1900, `Retry-After was 2 s, but the retry came after ${second - first} ms`);
  assert(third - second >= 1500, `the second backoff was only ${third - second} ms`);
});

test('hanging_conversations_do_not_delay_another', async () => {
  const bot = await newBot(admin);
  const inbox = await endpoint.subscribe(admin, bot.handle);
  const held: ServerResponse[] = [];
  inbox.respond = (response) => void held.push(response);
  for (let i = 0; i < 10; i++) await ana.createGroup(bot);
  await until('all ten requests hang', () => held.length === 10);
  inbox.respond = acknowledge;
  await ana.send(bot.handle, 'easy');
  await inbox.untilText('easy');
  assert(!held.some(({ destroyed }) => destroyed), 'the event waited for a timeout');
  held.forEach(acknowledge);
});

test('a_delivery_shows_the_sender_the_delivered_mark_even_before_a_reply', async () => {
  const bot = await newBot(admin);
  await endpoint.subscribe(admin, bot.handle);
  const { conversation, seq } = await ana.send(bot.handle, 'hi');
  await until('the message is marked as delivered', async () => {
    const { receipts } = await frame(
      ana,
      { case: 'marks', value: { conversations: [idBytes(conversation)] } },
      'marks',
    );
    return receipts.some(({ user, deliveredSeq }) => String(user) === bot.id && Number(deliveredSeq) === seq);
  });
});

test('an_administrator_sees_the_backlog_and_retries_or_skips_an_event', async () => {
  const bot = await newBot(admin);
  const inbox = await endpoint.subscribe(admin, bot.handle);
  inbox.respond = (response) =>
    void response.writeHead(inbox.requests.at(-1)?.body.includes('poison') ? 400 : 204, { 'Retry-After': 900 }).end();
  const { conversation, seq } = await ana.send(bot.handle, 'poison');
  await ana.send(bot.handle, 'next');
  const target = { user: bot.handle, conversation };
  const backlog = () => admin.list('list_backlog', { user: bot.handle });
  const failed = (count: number) =>
    until(`attempt ${count} has failed`, async () =>
      (await backlog()).find(({ failures, last_seq }) => failures === count && last_seq === seq + 1),
    );
  assertHas(await failed(1), { conversation, next_seq: seq });
  await admin.call('retry_event', target);
  assert.match((await failed(2)).last_error ?? '', /400/);
  await fails(admin.call('skip_events', { ...target, seq: seq + 2 }), 404);
  await admin.call('skip_events', { ...target, seq });
  await inbox.untilText('next');
  await until('the backlog is empty', async () => (await backlog()).length === 0);
  await fails(admin.call('skip_events', { ...target, seq }), 404);
  assert.deepEqual(pluck((await admin.list('list_audit')).slice(0, 2), 'action'), ['bot.skip_events', 'webhook.retry']);
});

test('a_410_disables_the_webhook_and_keeps_the_backlog', async () => {
  const bot = await newBot(admin);
  const retired = await endpoint.subscribe(admin, bot.handle);
  retired.respond = (response) => void response.writeHead(410).end();
  const { conversation } = await ana.send(bot.handle, 'first');
  await until('the webhook is disabled', async () => (await statusOf(bot))?.is_disabled);
  assert(!(await retired.isReachedBy(() => ana.send(bot.handle, 'second'), false)));
  await fails(admin.call('retry_event', { user: bot.handle, conversation }), 400);
  const inbox = await endpoint.subscribe(admin, bot.handle);
  await inbox.untilText('second');
  assert.deepEqual(inbox.texts(), ['first', 'second']);
});

test('correcting_the_url_rotates_the_secret_and_keeps_the_backlog', async () => {
  const bot = await newBot(admin);
  const { secret } = await admin.call('set_webhook', { user: bot.handle, url: `${endpoint.origin}/typo` });
  await ana.send(bot.handle, 'waiting');
  assert.match(await lastError(bot), /404/);
  const inbox = await endpoint.subscribe(admin, bot.handle);
  assert.notEqual(inbox.secret, secret);
  await inbox.untilText('waiting');
});

test('a_removed_webhook_gets_no_more_events', async () => {
  const bot = await newBot(admin);
  const removed = await endpoint.subscribe(admin, bot.handle);
  await admin.call('delete_webhook', { user: bot.handle });
  assert.equal(await statusOf(bot), undefined);
  await sendHistory(bot);
  const inbox = await endpoint.subscribe(admin, bot.handle);
  await ana.send(bot.handle, 'later');
  await inbox.untilText('later');
  assert.deepEqual([removed.texts(), inbox.texts()], [[], ['later']]);
});

test('an_administrator_cannot_put_a_webhook_on_a_person', async () => {
  await fails(endpoint.subscribe(admin, ana.handle), 400);
});

test('the_guard_refuses_a_listener_that_is_not_allowed_even_after_a_redirect', async () => {
  const bot = await newBot(admin);
  assert.match((await fails(forbidden.subscribe(admin, bot.handle), 400)).detail, /outbound\.allow/);
  for (const url of ['', forbidden.origin.replace('http', 'https'), endpoint.origin.replace('http', 'ftp')])
    await fails(admin.call('set_webhook', { user: bot.handle, url }), 400);
  const inbox = await endpoint.subscribe(admin, bot.handle);
  inbox.respond = (response) => void response.writeHead(307, { Location: forbidden.origin }).end();
  await ana.send(bot.handle, 'hi');
  assert.match(await lastError(bot), /307/);
  assert.equal(forbidden.connections, 0);
});

test('the_guard_applies_to_each_delivery_and_the_backlog_survives_a_crash', async () => {
  const bot = await newBot(admin);
  const inbox = await endpoint.subscribe(admin, bot.handle);
  await server.restart({ 'outbound.allow': [] });
  await ana.send(bot.handle, 'waiting');
  assert.match(await lastError(bot), /outbound\.allow/);
  assert.deepEqual(inbox.requests, []);
  await server.restart({ 'outbound.allow': [endpoint.origin] });
  await inbox.untilText('waiting');
});
