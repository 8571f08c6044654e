// A cache of the archive's text, in blocks (search_block.ts), so that a search need not decode every message.
//
// A block is either current or absent. The transaction that adds, edits or erases a message deletes its block, so the
// index never outlives a text. Absent blocks are rebuilt in the background, and until then a search reads the messages.
// The database of an older version is therefore just an index in which all blocks are absent.
//
// The blocks are in the object store "notes", because a new store needs a new database version, which would lock out
// an open tab of an older version. Such a tab does not maintain the blocks, so claimIndex() discards them after it.
import { fromBinary } from '@bufbuild/protobuf';

import { result, type Database } from '../storage/database.js';
import { foldingVersion } from '../base/folded.js';
import { EventSchema, type Event } from '../gen/proto/client_pb.js';
import { clearedUpTo } from '../chat/hidden.js';
import type { KeptConversation } from '../device/news.js';
import { blockOf, mayMatch, summaryOf, type Block, type Filter, type Summary } from './search_block.js';

const blockMessages = 256;
const rebuildDelayMs = 1_000;
// The limits of one transaction, which keep each task short, and let other writes through.
const readLimits = { messages: 4_096, blocks: 512 };
const rebuildLimits = { messages: 512, blocks: 64 };

const parts = ['summary', 'block'] as const; // the two records of a block, which exist only together
const rowStores = ['messages', 'remarks'];

export interface Range {
  conversation: string;
  first: number;
  last: number;
}
type Key = [conversation: string, position: number];
type Part = (typeof parts)[number];
type KeyedBlock = Block & { key: Key };
type Write = (stores: string[], act: (transaction: IDBTransaction) => void) => Promise<void>;

// The position is negative, so that a conversation's newest block comes first.
function keyOf(conversation: string, seq: number): Key {
  return [conversation, -1 - Math.floor(seq / blockMessages)];
}
function rangeOf([conversation, position]: Key): Range {
  const first = (-1 - position) * blockMessages;
  return { conversation, first, last: first + blockMessages - 1 };
}
function recordKey(part: Part, key: Key): IDBValidKey {
  return ['search', part, ...key];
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

// Returns the keys of the stored blocks among `keys`, which are in order, and those blocks that may match.
async function readBlocks(notes: IDBObjectStore, keys: Key[], filter: Filter): Promise<[Set<string>, KeyedBlock[]]> {
  const read = <Value>(part: Part, some: Key[]): Promise<Value[]> => {
    const [first, last] = [some[0], some.at(-1)].map((key) => recordKey(part, key as Key));
    return result(notes.getAll(IDBKeyRange.bound(first, last)) as IDBRequest<Value[]>);
  };
  const wanted = new Set(keys.map((key) => key.join()));
  const summaries = await read<Summary & { key: Key }>('summary', keys);
  const runs: Key[][] = [[]]; // of neighbouring blocks, which one request can read
  for (const summary of summaries) {
    if (wanted.has(summary.key.join()) && mayMatch(summary, filter)) runs.at(-1)?.push(summary.key);
    else runs.push([]);
  }
  const blocks = await Promise.all(runs.filter((run) => run.length > 0).map((run) => read<KeyedBlock>('block', run)));
  return [new Set(summaries.map(({ key }) => key.join())), blocks.flat()];
}

export class SearchIndex {
  readonly #database: Database;
  readonly #write: Write;
  readonly #conversations: ReadonlyMap<string, KeptConversation>;
  readonly #absent = new Map<string, Key>(); // at most one entry for each block of the archive
  readonly #deleted = new WeakMap<IDBTransaction, Set<string>>();
  #scans = 0; // The rebuild slows down for them, because its writes block their reads.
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
    for (const part of parts) transaction.objectStore('notes').delete(recordKey(part, key));
    this.#noteAbsent(key);
  }
  invalidateAll(transaction: IDBTransaction, conversation: string): void {
    for (const part of parts) transaction.objectStore('notes').delete(keysUnder(part, conversation));
    for (const key of this.#keys([conversation])) this.#noteAbsent(key);
  }

  // Yields the blocks that may match, of one conversation or of all, a batch at a time, and each conversation from its
  // newest message below `before`. It leaves a conversation once the caller has added it to `finished`.
  async *scan(
    filter: Filter,
    only: string | undefined,
    before: number | undefined,
    finished: ReadonlySet<string>,
  ): AsyncGenerator<KeyedBlock[]> {
    this.#scans++;
    try {
      const keys = this.#keys(only === undefined ? [...this.#conversations.keys()].sort() : [only], before, finished);
      for (const batch of this.#batches(keys, readLimits)) {
        const [stored, blocks] = await this.#database.run(['notes'], 'readonly', (transaction) =>
          readBlocks(transaction.objectStore('notes'), batch, filter),
        );
        // The absent blocks come first, because an older stored block could otherwise finish their conversation.
        const absent = batch.filter((key) => !stored.has(key.join()));
        for (const some of this.#batches(absent, rebuildLimits)) {
          const wanted = some.filter((key) => !finished.has(key[0]));
          if (wanted.length === 0) continue;
          for (const key of wanted) this.#noteAbsent(key);
          const events = await this.read(wanted.map(rangeOf));
          yield wanted.map((key, i) => ({ ...blockOf(events[i] ?? []), key }));
        }
        yield blocks;
      }
    } finally {
      this.#scans--;
    }
  }
  // Returns the messages and remarks of each range.
  read(ranges: Range[]): Promise<Event[][]> {
    return this.#database.run(rowStores, 'readonly', (transaction) =>
      Promise.all(ranges.map((range) => readEvents(transaction, range))),
    );
  }

  // The blocks that the conversations should have, without their cleared parts and their gaps.
  *#keys(conversations: Iterable<string>, before = Infinity, finished?: ReadonlySet<string>): Generator<Key> {
    for (const conversation of conversations) {
      const { hidden = [], lastSeq = 0, gaps = [] } = this.#conversations.get(conversation) ?? {};
      for (let seq = Math.min(lastSeq, before - 1); seq > clearedUpTo(hidden) && !finished?.has(conversation);) {
        const key = keyOf(conversation, seq);
        const gap = gaps.find(({ first, last }) => first <= seq && seq <= last);
        if (!gap) yield key;
        seq = (gap ?? rangeOf(key)).first - 1;
      }
    }
  }
  *#batches(keys: Iterable<Key>, limits: typeof readLimits): Generator<Key[]> {
    let [batch, messages]: [Key[], number] = [[], 0];
    for (const key of keys) {
      const { first, last } = rangeOf(key);
      batch.push(key);
      messages += Math.max(0, Math.min(last, this.#conversations.get(key[0])?.lastSeq ?? 0) + 1 - first);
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
        result(transaction.objectStore('notes').getAllKeys(keysUnder('summary'))),
      );
      const stored = new Set(keys.map((key) => (key as unknown[]).slice(2).join()));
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
            .then((events) => {
              const block = blockOf(events);
              const notes = transaction.objectStore('notes');
              notes.put({ ...block, key }, recordKey('block', key));
              notes.put({ ...summaryOf(block), key }, recordKey('summary', key));
            })
            .catch(() => undefined); // The block stays absent. A failed request also fails the transaction.
        }
      });
      if (this.#scans > 0) return;
    }
  }
}
