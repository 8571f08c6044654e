// Idempotency-Key on one server. cluster_test.ts covers retries at other nodes.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertHas } from './harness/assertions.ts';
import { fails, type Input, type Schemas } from './harness/client.ts';
import { type OperationId } from './harness/openapi.ts';
import { Server } from './harness/server.ts';
import { newUser, newUsers } from './harness/users.ts';

const server = await Server.start();

test('a_key_belongs_to_one_request_of_one_user_in_one_conversation', async () => {
  const [ana, beto, carla] = await newUsers(server);
  const first = await ana.call('send_message', { to: beto.handle, text: 'hi' }, 'key');
  assert.deepEqual(await ana.call('send_message', { text: 'hi', to: beto.handle }, 'key'), {
    ...first,
    is_replay: true,
  });
  await fails(ana.call('send_message', { to: beto.handle, text: 'bye' }, 'key'), 422, 'IDEMPOTENCY_KEY_REUSED');
  assertHas(await beto.call('send_message', { to: ana.handle, text: 'hi' }, 'key'), { seq: 2, is_replay: false });
  assertHas(await ana.call('send_message', { to: carla.handle, text: 'hi' }, 'key'), { seq: 1, is_replay: false });
});

test('equal_requests_without_a_key_are_separate_messages', async () => {
  const [ana, beto] = await newUsers(server);
  await Promise.all(Array.from({ length: 20 }, () => ana.call('send_message', { to: beto.handle, text: 'hi' })));
  assert.equal((await beto.texts(ana.handle)).length, 20);
});

test('a_key_has_1_to_255_bytes', async () => {
  const ana = await newUser(server);
  const message = { to: ana.handle, text: 'hi' };
  await ana.call('send_message', message, 'k'.repeat(255));
  for (const key of ['k'.repeat(256), '']) await fails(ana.call('send_message', message, key), 400);
});

test('changes_are_replayed_even_if_they_would_now_be_refused', async () => {
  const [ana, beto, carla] = await newUsers(server);
  const replays: (() => Promise<void>)[] = [];
  async function record<Id extends OperationId>(id: Id, input: Input<Id>): Promise<Schemas['Accepted']> {
    const first = (await ana.call(id, input, id)) as Schemas['Accepted'];
    replays.push(async () => assert.deepEqual(await ana.call(id, input, id), { ...first, is_replay: true }));
    return first;
  }
  const { conversation } = await record('create_group', { title: 'Team', members: [beto.handle] });
  const { seq } = await record('send_message', { to: conversation, text: `hi @${beto.handle}` });
  await record('edit_message', { conversation, seq, text: 'edited' });
  await record('set_reaction', { conversation, seq, text: '👍' });
  await record('delete_reaction', { conversation, seq });
  await record('pin_message', { conversation, seq });
  await record('unpin_message', { conversation, seq });
  await record('delete_message', { conversation, seq });
  const poll = await record('send_poll', { to: conversation, question: 'When?', options: ['Now', 'Later'] });
  await record('set_vote', { conversation, seq: poll.seq, votes: [1] });
  await record('set_timer', { conversation, timer_s: 60 });
  await record('edit_group', { conversation, title: 'Crew' });
  await record('add_members', { conversation, users: [carla.handle] });
  await record('set_member_role', { conversation, user: beto.handle, role: 'admin' });
  await record('remove_member', { conversation, user: beto.handle });
  await record('delete_group', { conversation });
  for (const replay of replays) await replay();
});

test('a_refused_request_does_not_use_up_its_key', async () => {
  const [ana, beto] = await newUsers(server);
  const message = { to: await ana.createGroup(), text: 'hi' };
  await fails(beto.call('send_message', message, 'key'), 403);
  await ana.call('add_members', { conversation: message.to, users: [beto.handle] });
  assertHas(await beto.call('send_message', message, 'key'), { is_replay: false });
});

test('retries_after_a_crash_store_each_message_once', async () => {
  const [ana, beto] = await newUsers(server);
  const texts = Array.from({ length: 40 }, (_, i) => `message ${i}`);
  const send = (text: string) => ana.call('send_message', { to: beto.handle, text }, text);
  const attempts = texts.map(send);
  await Promise.any(attempts);
  await server.kill();
  const outcomes = await Promise.allSettled(attempts);
  await server.restart();
  const retries = await Promise.all(texts.map(send));
  for (const [i, outcome] of outcomes.entries()) {
    if (outcome.status === 'fulfilled') assert.deepEqual(retries[i], { ...outcome.value, is_replay: true });
  }
  assert.deepEqual((await beto.texts(ana.handle)).sort(), texts.sort());
});

test('a_key_outlasts_23_hours_and_many_messages', async () => {
  const [ana, beto] = await newUsers(server);
  const send = () => ana.call('send_message', { to: beto.handle, text: 'hi' }, 'key');
  const first = await send();
  await server.restart({}, 23.5 * 3600);
  for (let i = 0; i < 70; i++) await ana.send(beto.handle, 'later');
  assert.deepEqual(await send(), { ...first, is_replay: true });
});
