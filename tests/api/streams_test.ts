// Streamed answers on three nodes with the default limits, as the SDK sees them.
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import type { StreamEvent } from '@chasqui/client';

import { until } from '../harness/node/until.mjs';
import { fails, Operator } from './harness/client.ts';
import { changeGroup } from './harness/frames.ts';
import { Gate, GroupRole, setGate } from './harness/routes.ts';
import { Server } from './harness/server.ts';
import { connect, newBot, register, type User } from './harness/users.ts';

const nodes = await Server.startCluster({ 'limits.profile': 'default' });
const operator = new Operator(nodes[0]);

// Connects a new person to another node than the bot's, and records what they see.
async function newReader(t: TestContext): Promise<{ user: User; seen: string[]; events: StreamEvent[] }> {
  const user = await register(nodes[0]);
  const account = await connect(t, { server: nodes[1], handle: user.handle });
  const seen: string[] = [];
  const events: StreamEvent[] = [];
  account.on('message', ({ text }) => seen.push(`message: ${text}`));
  account.on('stream', (event) => {
    events.push(event);
    seen.push(event.isOver ? 'over' : event.text);
  });
  return { user, seen, events };
}

const sees = (seen: string[], last: string) => until(`the reader sees "${last}"`, () => seen.at(-1) === last);

test('a_long_answer_grows_many_times_a_second_and_leaves_one_message', async (t) => {
  const [{ user: ana, seen, events }, bot] = [await newReader(t), await newBot(operator)];
  const { conversation } = await ana.send(bot.handle, 'How do I return an order?');
  // A new cluster still moves its leaders, which can lose an update. Only a later update repeats the whole text.
  const repeatUntilSeen = (text?: string) =>
    until(`the reader sees "${text ?? ''}"`, async () => {
      await bot.call('stream_text', { conversation: ana.handle, text });
      return seen.at(-1) === (text ?? '');
    });
  await repeatUntilSeen();

  // A message cannot be edited this often. The reader must see most of the updates.
  let text = '';
  for (let step = 1; step <= 80 || new Set(seen).size <= step / 2; step++) {
    assert(step <= 600, `the reader saw only ${new Set(seen).size} texts`);
    text += `Step ${step}: ñ😀. `;
    await bot.at(nodes[step % 3] ?? nodes[0]).call('stream_text', { conversation, text });
    await sleep(25);
  }
  await repeatUntilSeen(text);
  assert(seen.every((partial) => text.startsWith(partial)));
  assert.deepEqual(await ana.texts(conversation), ['How do I return an order?']);

  await bot.send(conversation, text);
  await sees(seen, 'over');
  assert.deepEqual(seen.slice(-3), [text, `message: ${text}`, 'over']);
  assert.equal(events.at(-1)?.message?.number, 2);
  const { items } = await ana.call('list_messages', { conversation });
  assert.deepEqual(
    items.map((event) => event.text),
    [text, 'How do I return an order?'],
  );
});

test('an_answer_can_be_rewritten_and_cancelled', async (t) => {
  const [{ user: ana, seen }, bot] = [await newReader(t), await newBot(operator)];
  const conversation = await ana.createGroup(bot);
  for (const text of ['Searching', 'Found it']) {
    await bot.call('stream_text', { conversation, text });
    await sees(seen, text);
  }
  await bot.call('cancel_stream', { conversation });
  await sees(seen, 'over');
  assert.deepEqual(await ana.texts(conversation), []);
});

test('a_block_hides_the_text_and_the_bot_cannot_tell', async (t) => {
  const [{ user: ana, seen }, bot] = [await newReader(t), await newBot(operator)];
  const conversation = ana.handle;
  await fails(bot.call('stream_text', { conversation, text: 'before any message' }), 400);
  await ana.send(bot.handle, 'hi');
  await setGate(ana, bot, Gate.BLOCKED);
  await bot.call('stream_text', { conversation, text: 'blocked' });
  await setGate(ana, bot, Gate.OPEN);
  await bot.call('stream_text', { conversation, text: 'allowed' });
  await sees(seen, 'allowed');
  assert.deepEqual(seen, ['allowed']);
});

test('a_removed_member_sees_no_more_of_the_text', async (t) => {
  const [owner, member, bot] = [await newReader(t), await newReader(t), await newBot(operator)];
  const conversation = await owner.user.createGroup(member.user, bot);
  await bot.call('stream_text', { conversation, text: 'For all' });
  await sees(member.seen, 'For all');
  await owner.user.call('remove_member', { conversation, user: member.user.handle });
  await bot.call('stream_text', { conversation, text: 'For all who remain' });
  await sees(owner.seen, 'For all who remain');
  await member.user.send(bot.handle, 'hi');
  await bot.call('stream_text', { conversation: member.user.handle, text: 'For you' });
  await sees(member.seen, 'For you');
  assert(!member.seen.includes('For all who remain'));
});

test('a_bot_streams_only_what_it_could_send', async () => {
  const [owner, bot] = [await register(nodes[0]), await newBot(operator)];
  const user = BigInt(bot.id);
  const guards: Parameters<typeof changeGroup>[2][] = [
    { case: 'remove', value: { user } },
    { case: 'mute', value: { user } },
    { case: 'setPermissions', value: { send: GroupRole.ADMIN } },
    { case: 'deleteGroup', value: {} },
  ];
  for (const guard of guards) {
    const conversation = await owner.createGroup(bot);
    await bot.call('stream_text', { conversation, text: 'hi' });
    assert(await changeGroup(owner, conversation, guard, guard.case === 'mute' ? 3_600_000 : 0));
    await fails(bot.send(conversation, 'hi'), 403);
    await fails(bot.call('stream_text', { conversation, text: 'hi' }), 403);
  }
  const conversation = await owner.createGroup(bot);
  await fails(bot.call('stream_text', { conversation, text: 'a\0b' }), 400);
  await operator.call('suspend_user', { user: bot.handle });
  await fails(bot.call('stream_text', { conversation, text: 'hi' }), 401);
});
