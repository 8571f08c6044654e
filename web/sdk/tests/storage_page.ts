// Runs in Chromium, for browser_test.ts: storage faults, erasure and search in a real IndexedDB.
import { create, toBinary } from '@bufbuild/protobuf';
import { Account, type ChasquiError, type Conversation, type Message } from '@chasqui/client';

import { result } from '../src/storage/database.js';
import { EventSchema, PayloadSchema } from '../src/gen/proto/client_pb.js';
import { StoreBrowser } from '../src/storage/store_browser.js';

const password = 'a long password';
const connections = new Set<IDBDatabase>();
let putFault: ((store: IDBObjectStore, value: unknown) => string | false) | undefined; // returns an error name

// Chromium does not have Safari's faults, so they are injected here.
IDBObjectStore.prototype.put = new Proxy(Reflect.get(IDBObjectStore.prototype, 'put'), {
  apply(put, store: IDBObjectStore, args: [unknown]) {
    connections.add(store.transaction.db);
    const name = store.transaction.db.name === 'chasqui/ana' && putFault?.(store, args[0]);
    if (name) throw new DOMException('injected', name);
    return put.apply(store, args);
  },
});
Reflect.deleteProperty(AbortSignal, 'any');
Reflect.deleteProperty(URL, 'canParse');

function expect(actual: unknown, expected: unknown): void {
  if (JSON.stringify(actual) !== JSON.stringify(expected))
    throw new Error(`expected ${JSON.stringify(expected)}, got ${JSON.stringify(actual)}`);
}
async function eventually(condition: () => boolean | Promise<boolean>): Promise<void> {
  for (const end = Date.now() + 30_000; !(await condition()); await new Promise((resolve) => setTimeout(resolve, 50))) {
    if (Date.now() > end) throw new Error(`timed out waiting for ${String(condition)}`);
  }
}
async function isStored(text: string): Promise<boolean> {
  const database = await result(indexedDB.open('chasqui/ana'));
  const rows = await Promise.all(
    [...database.objectStoreNames].map((name) => result(database.transaction(name).objectStore(name).getAll())),
  );
  database.close();
  return JSON.stringify(rows, (_, value: unknown) =>
    value instanceof Uint8Array ? new TextDecoder().decode(value) : typeof value === 'bigint' ? 0 : value,
  ).includes(text);
}
function failureOf(message: Message): Promise<unknown> {
  return message.until('stored').catch((error: unknown) => (error as ChasquiError).code);
}

let ana = await Account.register({ handle: 'ana', password, store: 'ana' });
const beto = await Account.register({ handle: 'beto', password, store: 'beto' });
const toAna = await beto.conversation('ana');
let toBeto: Conversation;

async function reopen(): Promise<void> {
  await ana.close();
  putFault = undefined;
  ana = await Account.open({ store: 'ana' });
  ana.on('message', () => undefined);
  toBeto = await ana.conversation('beto');
}
async function receive(text: string, files: Blob[] = []): Promise<[received: Message, sent: Message]> {
  return Promise.all([
    ana.once('message', (message) => message.text === text),
    toAna.send(text, { files }).until('accepted'),
  ]);
}

const steps: Record<string, () => Promise<void>> = {
  async a_dropped_connection_is_reopened() {
    for (const connection of connections) connection.close();
    await toBeto.send('after the drop').until('accepted');
    await receive('reply');
    for (const connection of connections) connection.close();
    expect((await ana.search('drop')).length, 1);
  },
  async a_file_is_sent_where_blobs_cannot_be_stored() {
    putFault = (_, value) => value instanceof Blob && 'UnknownError';
    const sent = await toBeto.send('', { files: [new Blob(['private'])] }).until('accepted');
    expect(new TextDecoder().decode(await sent.files[0]?.bytes()), 'private');
  },
  async a_file_over_the_quota_fails_only_its_message() {
    putFault = ({ name }) => name === 'files' && 'QuotaExceededError';
    expect(await failureOf(toBeto.send('', { files: [new Blob(['large'])] })), 'RESOURCE_EXHAUSTED');
    await toBeto.send('small').until('accepted');
  },
  async a_full_journal_is_reported() {
    putFault = ({ name }) => name === 'journal' && 'QuotaExceededError';
    expect(await failureOf(toBeto.send('no room')), 'RESOURCE_EXHAUSTED');
    expect((await ana.once('ended')).cause, 'storage');
  },
  async a_full_archive_leaves_no_gap() {
    putFault = ({ name }) => name === 'messages' && 'QuotaExceededError';
    toAna.send('while full');
    expect((await ana.once('ended')).cause, 'storage');
    await reopen();
    await eventually(async () => (await ana.search('while full')).length === 1);
  },
  async an_accepted_message_is_in_the_history_at_once() {
    for (const text of ['first', 'second', 'third']) {
      const { number = 0 } = await toBeto.send(text).until('accepted');
      expect((await toBeto.history({ limit: 1 }))[0]?.text, text);
      expect((await toBeto.history({ after: number - 1 })).length, 1);
    }
  },
  async search_returns_the_newest_matches_of_all_conversations() {
    const notes = await ana.conversation('ana');
    for (const [i, chat] of [toBeto, toBeto, toBeto, notes, toBeto, notes].entries())
      await chat.send(`Invoice ${String(i)}`).until('accepted');
    await eventually(async () => (await ana.search('invoice')).length === 6);
    expect(
      (await ana.search('invoice', { limit: 3 })).map(({ text }) => text),
      ['Invoice 5', 'Invoice 4', 'Invoice 3'],
    );
    await notes.hide(1, 2);
    await reopen();
    const { last, lastActivity } = await ana.conversation('ana');
    expect([last, lastActivity instanceof Date], [undefined, true]);
  },
  async a_hidden_message_is_erased_and_the_previous_one_becomes_the_last() {
    await receive('polite');
    const [rude, sent] = await receive('a rude remark');
    expect(await isStored('a rude remark'), true);
    await Promise.all([ana.once('erased'), rude.hide()]);
    expect(toBeto.last?.text, 'polite');
    await sent.edit('a rude remark, edited');
    await eventually(async () => rude.isEdited && !(await isStored('a rude remark')));
    await reopen();
    expect(toBeto.last?.text, 'polite');
  },
  async an_erasure_is_reported_even_after_a_reload() {
    const [received, sent] = await receive('a secret', [new Blob(['card'])]);
    const id = String(received.files[0]?.id);
    await sent.delete();
    await eventually(async () => !(await isStored('a secret')));
    await reopen();
    expect((await ana.once('erased')).fileIds, [id]);
    await eventually(async () => !(await isStored(id)));
  },
  async an_archive_that_is_ahead_of_the_journal_is_trimmed() {
    const [{ number = 0 }] = await receive('the real end');
    await ana.close();
    const store = await StoreBrowser.open('ana');
    const value = toBinary(PayloadSchema, create(PayloadSchema, { content: { case: 'text', value: 'phantom' } }));
    store.archive?.add(toBeto.id, create(EventSchema, { seq: BigInt(number + 1), body: { case: 'payload', value } }));
    await store.archive?.settled();
    await store.close();
    await reopen();
    const { lastNumber, lostCount } = await ana.once('restored');
    expect([lastNumber, lostCount, toBeto.last?.text, await isStored('phantom')], [number, 1, 'the real end', false]);
  },
  async an_expired_message_is_erased() {
    toAna.setTimer(5);
    const [{ number }, [received]] = await Promise.all([ana.once('erased'), receive('fleeting')]);
    expect(number, received.number);
    await eventually(async () => !(await isStored('fleeting')));
  },
  async a_deleted_database_is_not_recreated() {
    for (const connection of connections) connection.close();
    await Account.forget({ store: 'ana' });
    expect(await failureOf(toBeto.send('too late')), 'DATA_LOSS');
    expect(
      (await indexedDB.databases()).map(({ name }) => name),
      ['chasqui/beto'],
    );
  },
};

const lines: string[] = [];
try {
  for (const [name, step] of Object.entries(steps)) {
    lines.push(name);
    await reopen();
    await step();
  }
  lines.push('ok');
} catch (error) {
  lines.push(`failed: ${String(error instanceof Error ? error.stack : error)}`);
}
await fetch('/done', { method: 'POST', body: lines.join('\n') });
