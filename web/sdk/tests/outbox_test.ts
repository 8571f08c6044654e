// Orders of events during a takeover that real tabs produce too rarely for a test.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { setImmediate as tick } from 'node:timers/promises';

import type { Conversation } from '../src/chat/conversation.js';
import type { ConversationHost, Draft } from '../src/chat/conversation_host.js';
import type { Message } from '../src/chat/message.js';
import { Outbox } from '../src/chat/outbox.js';
import type { Place, Sent } from '../src/device/news.js';

const nothing = (): undefined => undefined;
const conversation = { id: 'chat', left: () => assert.fail('the message is duplicated') } as unknown as Conversation;

// Writes one message. The test plays the device: it reports the message as queued, and answers the request.
async function writeMessage() {
  const reached: string[] = [];
  const shown = { payload: '', updates: 0 };
  const adopt = (payload: Uint8Array): void => void (shown.payload = Buffer.from(payload).toString());
  const message = { conversation, adopt, changed: nothing, reach: (state: string) => reached.push(state) };
  let key = '';
  let answer: (place: Place) => void = nothing;
  const ask = (_: string, args: { key: string }): Promise<Place> => {
    key = args.key;
    return new Promise((resolve) => (answer = resolve));
  };
  const host = { restores: {}, random: randomBytes, refresh: nothing, ask } as unknown as ConversationHost;
  const onReplaced = (): void => void shown.updates++;
  const outbox = new Outbox(host, { onChanged: nothing, find: nothing, onFailed: nothing, onReplaced });
  outbox.write(message as unknown as Message, { prepareFiles: () => [] } as unknown as Draft);
  await tick();
  const place = (outboxSeq: number): Place => ({ conversation: conversation.id, outboxSeq });
  const sent = (seq: number, text = ''): Sent => ({ ...place(seq), key, payload: Buffer.from(text), amends: 0 });
  return {
    outbox,
    reached,
    shown,
    sent,
    queueAt: (seq: number) => outbox.onQueued(conversation, sent(seq)),
    answerWith: (seq: number) => tick(answer(place(seq))),
  };
}

test('a_stored_message_that_the_next_tab_does_not_have_was_sent', async () => {
  const { outbox, reached, queueAt, answerWith } = await writeMessage();
  queueAt(1);
  await answerWith(1);
  outbox.settleSent(outbox.onMoved(), []);
  assert.deepEqual([reached, outbox.messages], [['accepted'], []]);
});

test('a_message_that_is_newer_than_the_overview_stays_queued', async () => {
  const { outbox, reached, queueAt, answerWith } = await writeMessage();
  const inherited = outbox.onMoved();
  queueAt(1);
  await answerWith(1);
  outbox.settleSent(inherited, []);
  assert.deepEqual([reached, outbox.messages.length], [[], 1]);
});

test('a_message_that_the_previous_tab_did_not_store_is_queued_again', async () => {
  const { outbox, reached, queueAt, answerWith } = await writeMessage();
  queueAt(1);
  outbox.settleSent(outbox.onMoved(), []);
  queueAt(2);
  await answerWith(2);
  assert.deepEqual([reached, outbox.messages.map(({ outboxSeq }) => outboxSeq)], [[], [2]]);
});

test('an_edit_that_the_previous_tab_did_not_store_is_no_longer_shown', async () => {
  const { outbox, reached, shown, sent, queueAt, answerWith } = await writeMessage();
  queueAt(1);
  await answerWith(1);
  outbox.onReplaced(sent(1, 'edited'));
  assert.deepEqual(shown, { payload: 'edited', updates: 1 });
  outbox.settleSent(outbox.onMoved(), [sent(1, 'original')]);
  assert.deepEqual([shown, reached], [{ payload: 'original', updates: 2 }, []]);
});
