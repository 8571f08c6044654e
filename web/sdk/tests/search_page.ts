// Runs in Chromium, for browser_test.ts: the search index agrees with the archive, whatever has happened to it.
import { create, toBinary } from '@bufbuild/protobuf';

import type { BrowserArchive } from '../src/storage/browser_archive.js';
import { result } from '../src/storage/database.js';
import { About_Kind, EventSchema, PayloadSchema, type Event } from '../src/gen/proto/client_pb.js';
import type { SearchQuery } from '../src/device/news.js';
import { cursorOf, search } from '../src/search/search.js';
import { StoreBrowser } from '../src/storage/store_browser.js';

interface Item {
  conversation: string;
  seq: number;
  timeMs: number;
  sender: bigint;
  versions: { seq: number; text: string }[]; // the original and its edits; empty once it is erased
}

const chats = ['a', 'b', 'c'].map((digit) => digit.repeat(32));
const lastSeqs = new Map<string, number>();
const everWritten: string[] = [];
const items: Item[] = [];
let clockMs = 1_000;
let seed = 1;
let store = await StoreBrowser.open('index');
const archive = (): BrowserArchive => store.archive as BrowserArchive;

function random(below: number): number {
  seed = (seed * 48_271) % 2_147_483_647;
  return seed % below;
}
function expect(actual: unknown, expected: unknown, what: string): void {
  if (JSON.stringify(actual) !== JSON.stringify(expected))
    throw new Error(`${what}: expected ${JSON.stringify(expected)}, got ${JSON.stringify(actual)}`);
}
async function reopen(meanwhile?: (transaction: IDBTransaction) => Promise<void>): Promise<void> {
  await archive().settled();
  await store.close();
  if (meanwhile) await inDatabase(meanwhile);
  store = await StoreBrowser.open('index');
}
// Opens version 2, as the released SDK does.
async function inDatabase<Value>(body: (transaction: IDBTransaction) => Promise<Value>): Promise<Value> {
  const database = await result(indexedDB.open('chasqui/index', 2));
  return body(database.transaction(['notes', 'messages'], 'readwrite')).finally(() => database.close());
}
async function indexedTokens(): Promise<Set<string>> {
  const notes = await inDatabase((transaction) => result(transaction.objectStore('notes').getAll()));
  const decode = (_: string, value: unknown): unknown =>
    value instanceof Uint8Array ? new TextDecoder().decode(value) : value;
  return new Set(JSON.stringify(notes, decode).match(/<\d+>/g));
}
const textOf = ({ versions }: Item): string => versions.at(-1)?.text ?? '';
const tokenOf = (text: string): string => /<\d+>/.exec(text)?.[0] ?? '';
const live = (conversation?: string): Item[] =>
  items.filter((one) => textOf(one) !== '' && one.conversation === (conversation ?? one.conversation));
const pick = (conversation?: string): Item => live(conversation)[random(live(conversation).length)] as Item;

async function untilIndexed(): Promise<void> {
  const wanted = live().flatMap((one) => (textOf(one).length < 100 ? [tokenOf(textOf(one))] : []));
  for (;;) {
    const tokens = await indexedTokens();
    if (wanted.every((token) => tokens.has(token))) return;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

function append(
  conversation: string,
  text: string,
  fields: Partial<Pick<Event, 'sender' | 'expiresMs'>> & { about?: { kind: About_Kind; seq: bigint } },
): number {
  const seq = (lastSeqs.get(conversation) ?? 0) + 1;
  lastSeqs.set(conversation, seq);
  const value = toBinary(PayloadSchema, create(PayloadSchema, { content: { case: 'text', value: text } }));
  const timeMs = BigInt((clockMs += random(2))); // Some messages have the same time.
  archive().add(
    conversation,
    create(EventSchema, { seq: BigInt(seq), timeMs, body: { case: 'payload', value }, ...fields }),
  );
  return seq;
}
function newText(padding = ''): string {
  const text = `${['Red', 'green', 'BLUE\nsky', '東京都に'][random(4)] ?? ''} ${padding}<${String(everWritten.length)}>`;
  everWritten.push(text);
  return text;
}
function send(conversation: string, text = newText(), expiresMs = 0n): Item {
  const sender = BigInt(1 + random(12));
  const seq = append(conversation, text, { sender, expiresMs });
  const item = { conversation, seq, timeMs: clockMs, sender, versions: [{ seq, text }] };
  items.push(item);
  return item;
}
function edit(item: Item): void {
  const text = newText();
  const seq = append(item.conversation, text, { about: { kind: About_Kind.EDIT, seq: BigInt(item.seq) } });
  item.versions.push({ seq, text });
}
function forget(isErased: (item: Item) => boolean): void {
  for (const item of items.filter(isErased)) item.versions = [];
}

// Compares all pages of some searches with the model.
async function checkSearches(): Promise<void> {
  const queries: Partial<SearchQuery>[] = [
    { words: 'absent' },
    { words: 'sky LU' },
    { words: '京都', conversation: chats[1], before: 300 },
    { words: '', from: '1' },
    { words: 'red', from: '11' },
    { words: 'padding <' },
  ];
  for (const query of queries) {
    const { words = '', conversation, before = Infinity, from } = query;
    const expected = live(conversation)
      .filter((one) => one.seq < before && String(one.sender) === (from ?? String(one.sender)))
      .filter((one) => words.split(' ').every((word) => textOf(one).toLowerCase().includes(word.toLowerCase())))
      .sort((a, b) => b.timeMs - a.timeMs || b.conversation.localeCompare(a.conversation) || b.seq - a.seq);
    const found: string[] = [];
    for (let cursor: string | undefined, count = 1; count > 0;) {
      const all = { words, conversation, before: query.before, has: undefined, from, limit: 70, cursor };
      const page = await search(archive(), all);
      found.push(...page.map((one) => `${one.conversation}/${String(one.events[0]?.seq)}`));
      [count, cursor] = [page.length, page.map(cursorOf).at(-1)];
    }
    const wanted = expected.map((one) => `${one.conversation}/${String(one.seq)}`);
    const at = [...wanted, undefined].findIndex((one, i) => one !== found[i]);
    expect(found[at], wanted[at], `result ${String(at)} of ${JSON.stringify(query)}`);
  }
}

const [first = '', second = '', third = ''] = chats;
const steps: Record<string, () => void | Promise<void>> = {
  messages_are_found_before_they_are_indexed() {
    for (let i = 0; i < 1_000; i++) send(chats[random(5) % 3] ?? '');
    send(first, newText('padding '.repeat(2_000)));
  },
  edited_and_deleted_text_leaves_the_index() {
    const [edited, deleted] = [pick(first), pick(second)];
    edit(edited);
    append(second, '', { about: { kind: About_Kind.DELETION, seq: BigInt(deleted.seq) } });
    forget((one) => one === deleted);
  },
  hidden_and_cleared_text_leaves_the_index() {
    archive().hide(first, [300, 305]);
    archive().hide(third, [1, 100]);
    forget(({ conversation, seq }) =>
      conversation === first ? seq >= 300 && seq <= 305 : conversation === third && seq <= 100,
    );
  },
  async expired_text_leaves_the_index() {
    const expiresMs = Date.now() + 3_600_000;
    const item = send(second, newText(), BigInt(expiresMs));
    await untilIndexed();
    const now = Date.now.bind(Date);
    Date.now = () => expiresMs;
    archive().expire();
    Date.now = now;
    forget((one) => one === item);
  },
  text_beyond_the_retention_period_leaves_the_index() {
    archive().eraseBefore(1_020);
    forget(({ timeMs }) => timeMs < 1_020);
  },
  async a_restore_removes_lost_messages_and_edits() {
    const last = (lastSeqs.get(second) ?? 0) - 1;
    edit(live(second)[0] as Item);
    send(second);
    await untilIndexed();
    archive().rewind(second, last);
    lastSeqs.set(second, last);
    for (const item of live(second)) item.versions = item.versions.filter(({ seq }) => seq <= last);
  },
  async the_index_survives_reopening() {
    const before = await indexedTokens();
    await reopen();
    expect((await indexedTokens()).size, before.size, 'indexed messages');
  },
  async the_index_is_discarded_after_an_older_version_has_used_the_store() {
    const item = pick(first);
    await reopen(async (transaction) => {
      const notes = transaction.objectStore('notes');
      notes.put(Number(await result(notes.get('epoch'))) + 1, 'epoch');
      transaction.objectStore('messages').delete([first, item.seq]);
    });
    forget((one) => one === item);
  },
  async an_interrupted_rebuild_continues() {
    await reopen(async (transaction) => {
      for (const part of ['summary', 'block'])
        await result(
          transaction.objectStore('notes').delete(IDBKeyRange.bound(['search', part, second], ['search', part, []])),
        );
    });
  },
};

const lines: string[] = [];
try {
  for (const [name, step] of Object.entries(steps)) {
    lines.push(name);
    await step();
    await archive().settled();
    const current = new Set(live().map((one) => tokenOf(textOf(one))));
    expect(
      [...(await indexedTokens())].filter((token) => !current.has(token)),
      [],
      'outdated text in the index',
    );
    await checkSearches();
    await untilIndexed();
    await checkSearches();
  }
  lines.push('ok');
} catch (error) {
  lines.push(`failed: ${String(error instanceof Error ? error.stack : error)}`);
}
await fetch('/done', { method: 'POST', body: lines.join('\n') });
