// A cache of the archive's text, in blocks (search_block.ts), so that a search need not decode every message.
//
// A block is either current or absent. The transaction that adds, edits or erases a message deletes its block, so the
// index never outlives a text. Absent blocks are rebuilt in the background, and a search meanwhile reads their messages.
// The database of an older version is therefore just an index in which all blocks are absent.
//
// The blocks are in the object store "notes", because a new store needs a new database version, which would lock out
// an open tab of an older version. Such a tab does not maintain the blocks, so claimIndex() discards them after it.
import { fromBinary } from '@bufbuild/protobuf';

import { result, type Database } from './database.js';
import { foldingVersion } from './folded.js';
import { EventSchema, type Event } from './gen/proto/client_pb.js';
import { clearedUpTo } from './hidden.js';
import type { KeptConversation } from './news.js';
import { blockOf, type Block } from './search_block.js';

const blockMessages = 256;
const rebuildDelayMs = 1_000;
// The limits of one transaction, which keep each task short, and let other writes through.
const readLimits = { messages: 4_096, blocks: 512 };
const rebuildLimits = { messages: 512, blocks: 64 };

const rowStores = ['messages', 'remarks'];

export interface Range {
  conversation: string;
  first: number;
  last: number;
}
type Key = ['search', conversation: string, position: number];
type Write = (stores: string[], act: (transaction: IDBTransaction) => void) => Promise<void>;

// The position is negative, so that a conversation's newest block comes first.
function keyOf(conversation: string, seq: number): Key {
  return ['search', conversation, -1 - Math.floor(seq / blockMessages)];
}
function rangeOf([, conversation, position]: Key): Range {
  const first = (-1 - position) * blockMessages;
  return { conversation, first, last: first + blockMessages - 1 };
}
function keysUnder(...prefix: string[]): IDBKeyRange {
  return IDBKeyRange.bound(['search', ...prefix], ['search', ...prefix, []]);
}

// Runs in the transaction that raises the store's epoch. The index stays only if the previous epoch has maintained it.
export async function claimIndex(notes: IDBObjectStore, epoch: number): Promise<void> {
  const stamp = (of: number): string => [foldingVersion, of].join();
  if ((await result<unknown>(notes.get('indexed'))) !== stamp(epoch - 1)) notes.delete(keysUnder());
  notes.put(stamp(epoch), 'indexed');
}

// Returns the messages, followed by their remarks. Unlike a cursor, getAll() needs no round trip for each row.
async function readEvents(transaction: IDBTransaction, { conversation, first, last }: Range): Promise<Event[]> {
  const range = IDBKeyRange.bound([conversation, first], [conversation, last, Infinity]);
  const rows = await Promise.all(rowStores.map((name) => result(transaction.objectStore(name).getAll(range))));
  return (rows.flat() as { event: Uint8Array }[]).map(({ event }) => fromBinary(EventSchema, event));
}

export class SearchIndex {
  readonly #database: Database;
  readonly #write: Write;
  readonly #conversations: ReadonlyMap<string, KeptConversation>;
  readonly #absent = new Map<string, Key>(); // at most one entry for each block of the archive
  readonly #deleted = new WeakMap<IDBTransaction, Set<string>>();
  #mustFindAbsent = true;
  #timer: ReturnType<typeof setTimeout> | undefined; // set while a rebuild is scheduled or running
  #isStopped = false;

  constructor(database: Database, write: Write, conversations: ReadonlyMap<string, KeptConversation>) {
    this.#database = database;
    this.#write = write;
    this.#conversations = conversations;
    this.#schedule();
  }
  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  // Every transaction that changes the content of a message must call this.
  invalidate(transaction: IDBTransaction, conversation: string, seq: number): void {
    const key = keyOf(conversation, seq);
    const deleted = this.#deleted.get(transaction) ?? new Set();
    if (deleted.has(key.join())) return;
    this.#deleted.set(transaction, deleted.add(key.join()));
    transaction.objectStore('notes').delete(key);
    this.#noteAbsent(key);
  }
  invalidateAll(transaction: IDBTransaction, conversation: string): void {
    transaction.objectStore('notes').delete(keysUnder(conversation));
    for (const key of this.#keys([conversation])) this.#noteAbsent(key);
  }

  // Yields the blocks of one conversation or of all, a batch at a time, each conversation from its newest message
  // below `before`. It leaves a conversation once the caller has added it to `finished`.
  async *scan(
    only: string | undefined,
    before: number | undefined,
    finished: ReadonlySet<string>,
  ): AsyncGenerator<(Block & { conversation: string })[]> {
    const keys = this.#keys(only === undefined ? [...this.#conversations.keys()].sort() : [only], before, finished);
    for (const batch of this.#batches(keys, readLimits)) {
      const range = IDBKeyRange.bound(batch[0], batch.at(-1));
      const read = await this.#database.run(['notes'], 'readonly', (transaction) =>
        result(transaction.objectStore('notes').getAll(range) as IDBRequest<(Block & { key: Key })[]>),
      );
      const stored = new Map(read.map((block) => [block.key.join(), block]));
      // The absent blocks come first, because an older stored block could otherwise finish their conversation.
      const absent = batch.filter((key) => !stored.has(key.join()));
      for (const some of this.#batches(absent, rebuildLimits)) {
        const wanted = some.filter((key) => !finished.has(key[1]));
        if (wanted.length === 0) continue;
        for (const key of wanted) this.#noteAbsent(key);
        const events = await this.read(wanted.map(rangeOf));
        yield wanted.map((key, i) => ({ ...blockOf(events[i] ?? []), conversation: key[1] }));
      }
      yield batch.flatMap((key) => {
        const block = stored.get(key.join());
        return block ? [{ ...block, conversation: key[1] }] : [];
      });
    }
  }
  // Returns the messages and remarks of each range.
  read(ranges: Range[]): Promise<Event[][]> {
    return this.#database.run(rowStores, 'readonly', (transaction) =>
      Promise.all(ranges.map((range) => readEvents(transaction, range))),
    );
  }

  // The blocks that the conversations should have, without their cleared parts.
  *#keys(conversations: Iterable<string>, before = Infinity, finished?: ReadonlySet<string>): Generator<Key> {
    for (const conversation of conversations) {
      const { hidden = [], lastSeq = 0 } = this.#conversations.get(conversation) ?? {};
      for (let seq = Math.min(lastSeq, before - 1); seq > clearedUpTo(hidden) && !finished?.has(conversation);) {
        const key = keyOf(conversation, seq);
        yield key;
        seq = rangeOf(key).first - 1;
      }
    }
  }
  *#batches(keys: Iterable<Key>, limits: typeof readLimits): Generator<Key[]> {
    let [batch, messages]: [Key[], number] = [[], 0];
    for (const key of keys) {
      const { first, last } = rangeOf(key);
      batch.push(key);
      messages += Math.max(0, Math.min(last, this.#conversations.get(key[1])?.lastSeq ?? 0) + 1 - first);
      if (messages < limits.messages && batch.length < limits.blocks) continue;
      yield batch;
      [batch, messages] = [[], 0];
    }
    if (batch.length > 0) yield batch;
  }

  #noteAbsent(key: Key): void {
    this.#absent.set(key.join(), key);
    this.#schedule();
  }
  #schedule(): void {
    if (this.#isStopped) return;
    this.#timer ??= setTimeout(() => {
      this.#rebuild().then(
        () => {
          this.#timer = undefined;
          if (this.#absent.size > 0) this.#schedule();
        },
        // Without its blocks a search is slower, but complete. The next write or search tries again.
        () => (this.#timer = undefined),
      );
    }, rebuildDelayMs);
  }
  async #rebuild(): Promise<void> {
    if (this.#mustFindAbsent) {
      const keys = await this.#database.run(['notes'], 'readonly', (transaction) =>
        result(transaction.objectStore('notes').getAllKeys(keysUnder())),
      );
      const stored = new Set(keys.map((key) => (key as Key).join()));
      for (const key of this.#keys(this.#conversations.keys())) if (!stored.has(key.join())) this.#noteAbsent(key);
      this.#mustFindAbsent = false;
    }
    for (const batch of this.#batches([...this.#absent.values()], rebuildLimits)) {
      if (this.#isStopped) return;
      for (const key of batch) this.#absent.delete(key.join());
      // One transaction reads the messages and writes their block, so no change can come between the two.
      await this.#write(rowStores, (transaction) => {
        for (const key of batch) {
          readEvents(transaction, rangeOf(key))
            .then((events) => transaction.objectStore('notes').put({ ...blockOf(events), key }, key))
            .catch(() => undefined); // The block stays absent. A failed request also fails the transaction.
        }
      });
    }
  }
}
