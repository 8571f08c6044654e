// The order of `stream` events when updates and messages overtake each other. tests/api/streams_test.ts uses servers.
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';

import type { Conversation } from '../src/chat/conversation.js';
import type { Message } from '../src/chat/message.js';
import { Streams } from '../src/bots/streams.js';

const conversation = { id: 'chat' } as Conversation;
const person = { id: '7', handle: 'support', name: '' };

// Returns a function that advances the time. Node.js 18's mock.timers does not clear timers reliably.
function mockTimers(t: TestContext): (ms: number) => void {
  const timers = new Set<{ dueMs: number; callback: () => void }>();
  let nowMs = 0;
  t.mock.method(globalThis, 'setTimeout', (callback: () => void, delayMs: number) => {
    const timer = { dueMs: nowMs + delayMs, callback };
    timers.add(timer);
    return timer;
  });
  t.mock.method(globalThis, 'clearTimeout', timers.delete.bind(timers));
  return (ms) => {
    nowMs += ms;
    for (const timer of timers) if (timer.dueMs <= nowMs && timers.delete(timer)) timer.callback();
  };
}

function follow(t: TestContext) {
  const tick = mockTimers(t);
  const seen: string[] = [];
  const streams = new Streams(
    () => Promise.resolve(person),
    ({ text, isOver, message }) => seen.push(isOver ? `over ${String(message?.number ?? 'unsent')}` : text),
  );
  const update = async (text: string, afterSeq: number, isOver = false): Promise<void> => {
    streams.update(conversation, { kind: 'stream', conversation: 'chat', user: 7n, text, afterSeq, isOver });
    await Promise.resolve();
  };
  const receive = async (number: number): Promise<void> => {
    streams.onMessage({ conversation, from: person, number } as Message);
    await Promise.resolve();
  };
  return { seen, update, receive, tick };
}

test('an_abandoned_stream_ends_ten_seconds_after_its_last_update', async (t) => {
  const { seen, update, tick } = follow(t);
  await update('One', 1);
  tick(9_000);
  await update('One', 1);
  tick(9_999);
  assert.deepEqual(seen, ['One', 'One']);
  tick(1);
  assert.deepEqual(seen, ['One', 'One', 'over unsent']);
});

test('the_next_answer_waits_for_the_message_that_finishes_the_first', async (t) => {
  const { seen, update, receive } = follow(t);
  await update('First', 1);
  await receive(1);
  await update('Second', 2);
  await receive(2);
  assert.deepEqual(seen, ['First', 'over 2', 'Second']);
});

test('a_cancellation_after_a_message_of_someone_else_is_only_delayed', async (t) => {
  const { seen, update, tick } = follow(t);
  await update('First', 1);
  await update('', 2, true);
  tick(1_000);
  assert.deepEqual(seen, ['First', 'over unsent']);
});
