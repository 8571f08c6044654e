// The archive of a browser, in IndexedDB.
//
// A row for each message and each change of a group, and one for what is said about a message (an edit, a reaction, a
// vote), so that any stretch of a conversation is read with all that belongs to it. What is deleted, hidden or over its
// time is erased here, too.
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';

import type { Archive } from './archive.js';
import { toHex } from '../base/bytes.js';
import { result, type Database } from './database.js';
import { asError, type ChasquiError } from '../base/error.js';
import { About_Kind, EventSchema, PayloadSchema, type Event } from '../gen/proto/client_pb.js';
import { withoutRange } from '../chat/gaps.js';
import { clearedUpTo, hiddenFrom, hiddenUpTo } from '../chat/hidden.js';
import type { Erasure, Found, KeptConversation, KeptEvents, SearchQuery, Stretch } from '../device/news.js';
import { isRemark } from '../chat/remarks.js';
import { search } from '../search/search.js';
import { SearchIndex } from '../search/search_index.js';

interface Row {
  conversation: string;
  seq: number;
  event: Uint8Array;
  expires?: number; // ms; the index has only rows with it
}
interface Remark {
  conversation: string;
  about: number;
  seq: number;
  event: Uint8Array;
}

type Act = (transaction: IDBTransaction) => void;
export type Write = (stores: string[], act: Act) => Promise<void>;

const stores = ['messages', 'remarks', 'conversations'];
const waitMsMax = 60_000; // between checks for expired messages, because timers pause while the device sleeps
const dropRows = 1_000; // deleted with one request
const retentionRows = 500; // of one conversation, erased in one transaction

export function createArchive(database: IDBDatabase): void {
  database.createObjectStore('messages', { keyPath: ['conversation', 'seq'] }).createIndex('expires', 'expires');
  database.createObjectStore('remarks', { keyPath: ['conversation', 'about', 'seq'] });
  database.createObjectStore('conversations', { keyPath: 'conversation' });
}

function without(event: Event, change: Partial<Event>): Uint8Array {
  return toBinary(EventSchema, create(EventSchema, { ...event, body: { case: undefined }, blobs: [], ...change }));
}

function fileIdsOf(payload: Uint8Array): string[] {
  const { content } = fromBinary(PayloadSchema, payload);
  return content.case === 'files' ? content.value.attachments.map(({ hash }) => toHex(hash)) : [];
}

export class BrowserArchive implements Archive {
  onErased: (erasures: Erasure[]) => void = () => undefined;
  onFailed: (why: ChasquiError) => void = () => undefined;
  readonly index: SearchIndex;
  serverTimeMs = (): number => Date.now();
  untrustedForMs = (): number => 0;
  #isStopped = false;
  #transaction: Promise<unknown> | undefined; // the latest one of #writeAll()
  #erasures: Erasure[] = []; // of the current transaction
  readonly #rewound = new Map<string, number>(); // by the current transaction, which adds no events above these
  readonly #database: Database;
  readonly #write: Write;
  readonly #conversations: Map<string, KeptConversation>;
  readonly #changed = new Set<string>();
  #acts: Act[] = [];
  #expiry: { timeMs: number; timer: ReturnType<typeof setTimeout> } | undefined;
  #writing: Promise<void> | undefined;

  private constructor(database: Database, write: Write, conversations: KeptConversation[]) {
    this.#database = database;
    this.#write = write;
    this.#conversations = new Map(conversations.map((one) => [one.conversation, one]));
    this.index = new SearchIndex(database, write, this.#conversations);
  }

  static async open(database: Database, write: Write): Promise<BrowserArchive> {
    const all = await database.run(['conversations'], 'readonly', (transaction) =>
      result(transaction.objectStore('conversations').getAll()),
    );
    return new BrowserArchive(database, write, all as KeptConversation[]);
  }
  stop(): void {
    this.#isStopped = true;
    this.index.stop();
    clearTimeout(this.#expiry?.timer);
  }

  conversations(): KeptConversation[] {
    return [...this.#conversations.values()];
  }
  conversation(id: string): KeptConversation | undefined {
    return this.#conversations.get(id);
  }
  keep(conversation: string, change: Partial<KeptConversation>): void {
    this.#conversations.set(conversation, { ...this.#conversations.get(conversation), ...change, conversation });
    this.#changed.add(conversation);
    this.#soon(() => undefined);
  }

  add(conversation: string, event: Event): void {
    if (event.withheld) return;
    const seq = Number(event.seq);
    const about = Number(event.about?.seq ?? 0n);
    const { hidden = [], erasedUpTo = 0 } = this.conversation(conversation) ?? {};
    // After a crash, the journal can bring back what the retention period has already erased here.
    const message = isRemark(event) ? about : seq;
    if (message <= erasedUpTo) this.keep(conversation, { erasedUpTo: message - 1 });
    const isHidden = event.body.case === 'payload' && hiddenFrom(hidden, message) !== undefined;
    const bytes = isHidden ? without(event, {}) : toBinary(EventSchema, event);
    if (!isRemark(event)) {
      const expires = event.expiresMs === 0n || event.expired ? {} : { expires: Number(event.expiresMs) };
      const row: Row = { conversation, seq, event: bytes, ...expires };
      this.#soon((transaction) => {
        // An event that is restored from the journal may replace a row that still has its content.
        if (event.erasedBy !== 0n) this.#keepModeration(transaction, conversation, event);
        if (event.expired || event.erasedBy !== 0n)
          this.#erase(transaction, conversation, seq, seq, { expired: event.expired, erasedBy: event.erasedBy });
        transaction.objectStore('messages').put(row);
        this.index.invalidate(transaction, conversation, seq);
      });
      if (row.expires !== undefined) this.#expireAt(row.expires);
      if (seq > (this.conversation(conversation)?.lastSeq ?? 0))
        this.keep(conversation, { lastSeq: seq, last: [bytes], lastExpires: expires.expires ?? Infinity });
      return;
    }
    const remark: Remark = { conversation, about, seq, event: bytes };
    const isDeletion = event.about?.kind === About_Kind.DELETION;
    const erased = { erasedBy: event.seq, byModerator: event.byModerator };
    this.#soon((transaction) => {
      if (isDeletion) this.#erase(transaction, conversation, about, about, erased);
      transaction.objectStore('remarks').put(remark);
      if (event.about?.kind === About_Kind.EDIT) this.index.invalidate(transaction, conversation, about);
    });
    const kept = this.conversation(conversation);
    const isOfLast = kept?.lastSeq === about && (isDeletion || event.about?.kind === About_Kind.EDIT);
    if (!isOfLast || !kept.last?.[0]) return;
    if (!isDeletion && kept.last[1] && fromBinary(EventSchema, kept.last[1]).seq > event.seq) return;
    const last = fromBinary(EventSchema, kept.last[0]);
    this.keep(conversation, { last: isDeletion ? [without(last, erased)] : [kept.last[0], bytes] });
  }

  // A backfill brings a deletion before its message, and only the deletion says that an administrator has made it.
  #keepModeration(transaction: IDBTransaction, conversation: string, message: Event): void {
    const seq = Number(message.seq);
    const deletion = transaction.objectStore('remarks').get([conversation, seq, Number(message.erasedBy)]);
    deletion.onsuccess = () => {
      const remark = deletion.result as Remark | undefined;
      if (!remark || !fromBinary(EventSchema, remark.event).byModerator) return;
      const row: Row = { conversation, seq, event: without(message, { byModerator: true }) };
      transaction.objectStore('messages').put(row);
    };
  }

  hide(conversation: string, ranges: number[]): void {
    const { lastSeq = 0, hidden = [] } = this.conversation(conversation) ?? {};
    if (hidden.join() === ranges.join()) return;
    this.keep(conversation, { hidden: ranges, ...(hiddenFrom(ranges, lastSeq) === undefined ? {} : { last: [] }) });
    this.#soon((transaction) => {
      // The last row stays as a tombstone, which holds the chat's time and the user's membership.
      const dropped = Math.min(clearedUpTo(ranges), lastSeq - 1);
      this.#drop(transaction, conversation, clearedUpTo(hidden) + 1, dropped);
      for (let i = 0; i + 1 < ranges.length; i += 2) {
        const [first, last] = [Math.max(ranges[i] ?? 0, dropped + 1), ranges[i + 1] ?? 0];
        if (first <= last) this.#erase(transaction, conversation, first, last, {});
      }
    });
  }

  // A deleted message stays deleted.
  rewind(conversation: string, last: number): void {
    const { lastSeq = 0, hidden = [], marks = [], erasedUpTo = 0, gaps = [] } = this.conversation(conversation) ?? {};
    this.keep(conversation, {
      gaps: withoutRange(gaps, last + 1, Infinity, this.serverTimeMs()),
      lastSeq: Math.min(lastSeq, last),
      erasedUpTo: Math.min(erasedUpTo, last),
      last: [],
      accepted: [],
      hidden: hiddenUpTo(hidden, last),
      marks: marks.map(({ user, deliveredSeq, readSeq }) => ({
        user,
        deliveredSeq: Math.min(deliveredSeq, last),
        readSeq: Math.min(readSeq, last),
      })),
    });
    this.#soon((transaction) => {
      const messages = transaction.objectStore('messages');
      const lost = IDBKeyRange.bound([conversation, last + 1], [conversation, Infinity]);
      messages.delete(lost);
      this.#rewound.set(conversation, last);
      this.index.invalidateAll(transaction, conversation); // A lost edit can belong to any message.
      const remarks = transaction.objectStore('remarks');
      const keys = remarks.getAllKeys(IDBKeyRange.bound([conversation], [conversation, Infinity]));
      keys.onsuccess = () => {
        for (const key of keys.result as [string, number, number][]) if (key[2] > last) remarks.delete(key);
      };
    });
  }

  // What these messages said, and what was said about them.
  #erase(transaction: IDBTransaction, conversation: string, first: number, last: number, change: Partial<Event>): void {
    const messages = transaction.objectStore('messages');
    const rows = messages.openCursor(IDBKeyRange.bound([conversation, first], [conversation, last]));
    rows.onsuccess = () => {
      const cursor = rows.result;
      if (!cursor) return;
      const { seq, event: bytes } = cursor.value as Row;
      if (seq > (this.#rewound.get(conversation) ?? Infinity)) return; // An update would recreate the row.
      const event = fromBinary(EventSchema, bytes);
      this.#noteErasure(transaction, conversation, event);
      if (event.body.case === 'payload' || Object.keys(change).length > 0)
        cursor.update({ conversation, seq, event: without(event, change) } satisfies Row);
      cursor.continue();
    };
    transaction.objectStore('remarks').delete(IDBKeyRange.bound([conversation, first], [conversation, last, Infinity]));
  }
  // Deletes the rows of a cleared chat in batches, because rewriting each one would block the database for too long.
  #drop(transaction: IDBTransaction, conversation: string, first: number, last: number): void {
    if (first > last) return;
    const end = Math.min(first + dropRows - 1, last);
    const range = IDBKeyRange.bound([conversation, first], [conversation, end, Infinity]);
    const rows = transaction.objectStore('messages').getAll(range) as IDBRequest<Row[]>;
    for (const name of ['messages', 'remarks']) transaction.objectStore(name).delete(range);
    rows.onsuccess = () => {
      for (const { event } of rows.result) this.#noteErasure(transaction, conversation, fromBinary(EventSchema, event));
      this.#drop(transaction, conversation, end + 1, last);
    };
  }
  #noteErasure(transaction: IDBTransaction, conversation: string, { seq, body }: Event): void {
    if (body.case !== 'payload') return;
    this.index.invalidate(transaction, conversation, Number(seq));
    const erasure = { conversation, seq: Number(seq), fileIds: fileIdsOf(body.value) };
    if (erasure.fileIds.length > 0)
      transaction.objectStore('notes').put(erasure, ['erased', conversation, erasure.seq]);
    this.#erasures.push(erasure);
  }

  // Erased messages whose files the application may still have cached. There is at most one for each stored message.
  pendingErasures(): Promise<Erasure[]> {
    const all = IDBKeyRange.bound(['erased'], ['erased', []]);
    return this.#database.run(['notes'], 'readonly', (transaction) =>
      result(transaction.objectStore('notes').getAll(all) as IDBRequest<Erasure[]>),
    );
  }
  confirmErasure({ conversation, seq }: Erasure): void {
    this.#soon((transaction) => transaction.objectStore('notes').delete(['erased', conversation, seq]));
  }

  #expireAt(timeMs: number): void {
    if (this.#expiry && this.#expiry.timeMs <= timeMs) return;
    clearTimeout(this.#expiry?.timer);
    const expire = (): void => {
      this.#expiry = undefined;
      this.expire();
    };
    this.#expiry = { timeMs, timer: setTimeout(expire, Math.min(timeMs - this.serverTimeMs(), waitMsMax)) };
  }
  // Erases the disappearing messages that are due. This cannot be undone, so it waits until the time is trusted.
  expire(): void {
    const now = this.serverTimeMs();
    const waitMs = this.untrustedForMs();
    if (waitMs > 0) return this.#expireAt(now + waitMs);
    for (const { conversation, last, lastExpires = Infinity } of this.#conversations.values()) {
      if (lastExpires > now || !last?.[0]) continue;
      const expired = without(fromBinary(EventSchema, last[0]), { expired: true });
      this.keep(conversation, { last: [expired], lastExpires: Infinity });
    }
    this.#soon((transaction) => {
      const due = transaction.objectStore('messages').index('expires').openCursor();
      due.onsuccess = () => {
        const cursor = due.result;
        if (!cursor) return;
        const { conversation, seq, expires = 0 } = cursor.value as Row;
        if (expires > now) return this.#expireAt(expires);
        this.#erase(transaction, conversation, seq, seq, { expired: true });
        cursor.continue();
      };
    });
  }

  // Erases the messages that the server has dated before `cutoffMs`. This device's clock plays no part.
  eraseBefore(cutoffMs: number): void {
    for (const { conversation, last, lastSeq = 0, erasedUpTo = 0 } of this.conversations()) {
      const newest = last?.[0] && fromBinary(EventSchema, last[0]);
      if (newest?.body.case === 'payload' && newest.timeMs < cutoffMs)
        this.keep(conversation, { last: [without(newest, { expired: true })], lastExpires: Infinity });
      if (erasedUpTo < lastSeq) this.#soon((transaction) => this.#eraseOldest(transaction, conversation, cutoffMs));
    }
  }
  #eraseOldest(transaction: IDBTransaction, conversation: string, cutoffMs: number): void {
    const start = this.conversation(conversation)?.erasedUpTo ?? 0;
    const range = IDBKeyRange.bound([conversation, start + 1], [conversation, Infinity]);
    const rows = transaction.objectStore('messages').openCursor(range);
    let [erasedUpTo, count] = [start, 0];
    rows.onsuccess = () => {
      const cursor = rows.result;
      const event = cursor && fromBinary(EventSchema, (cursor.value as Row).event);
      const isDue = event !== null && event.timeMs < cutoffMs;
      if (cursor && isDue && count++ < retentionRows) {
        erasedUpTo = Number(event.seq);
        if (event.body.case === 'payload' || event.expired)
          this.#erase(transaction, conversation, erasedUpTo, erasedUpTo, { expired: true });
        return cursor.continue();
      }
      const { lastSeq = 0 } = this.conversation(conversation) ?? {}; // A restore may have lowered it meanwhile.
      if (erasedUpTo > start) this.keep(conversation, { erasedUpTo: Math.min(erasedUpTo, lastSeq) });
      if (isDue) this.#soon((next) => this.#eraseOldest(next, conversation, cutoffMs));
    };
  }

  // ---------------------------------------------------------------------------------------------------------- writing

  // What comes in one turn goes into one transaction.
  #soon(act: Act): void {
    if (this.#isStopped) return;
    this.#acts.push(act);
    this.#writing ??= this.#writeAll();
  }
  async #writeAll(): Promise<void> {
    await Promise.resolve();
    while (this.#acts.length > 0 && !this.#isStopped) {
      const acts = this.#acts;
      const changed = [...this.#changed].map((id) => this.#conversations.get(id));
      this.#acts = [];
      this.#changed.clear();
      try {
        this.#transaction = this.#write(stores, (transaction) => {
          this.#erasures = [];
          this.#rewound.clear();
          for (const act of acts) act(transaction);
          for (const one of changed) transaction.objectStore('conversations').put(one);
        });
        await this.#transaction;
        if (this.#erasures.length > 0) this.onErased(this.#erasures);
      } catch (error) {
        this.stop();
        this.onFailed(asError(error));
      }
    }
    this.#writing = undefined;
  }
  // Resolves once all that was added is on disk.
  async settled(): Promise<void> {
    while (this.#writing) await this.#writing;
  }
  // Unlike settled(), this ignores what is added after the call, so a read does not wait for the end of a sync.
  async #readable(): Promise<void> {
    const earlier = this.#acts;
    while (this.#writing && this.#acts === earlier && earlier.length > 0) await Promise.allSettled([this.#transaction]);
    await Promise.allSettled([this.#transaction]);
  }

  // ---------------------------------------------------------------------------------------------------------- reading

  async hasSpareRoom(): Promise<boolean> {
    const estimate = 'storage' in navigator ? await navigator.storage.estimate().catch(() => undefined) : undefined;
    return (estimate?.usage ?? 0) < (estimate?.quota ?? Infinity) / 2;
  }
  search(query: SearchQuery, context: Parameters<Archive['search']>[1]): Promise<Found[]> {
    return search(this, query, context);
  }
  async remarks(conversation: string, first: number, last: number): Promise<Event[]> {
    await this.#readable();
    const about = IDBKeyRange.bound([conversation, first], [conversation, last, Infinity]);
    const rows = await this.#database.run(['remarks'], 'readonly', (transaction) =>
      result(transaction.objectStore('remarks').getAll(about) as IDBRequest<Remark[]>),
    );
    return rows.map(({ event }) => fromBinary(EventSchema, event));
  }
  // The last messages below `before`, or the first ones above `after`.
  async page(range: Stretch): Promise<KeptEvents> {
    await this.#readable();
    return this.#database.run(['messages', 'remarks'], 'readonly', (transaction) => this.#page(transaction, range));
  }
  async #page(transaction: IDBTransaction, { conversation, before, after, limit }: Stretch): Promise<KeptEvents> {
    const isUpwards = after !== undefined;
    const range = isUpwards
      ? IDBKeyRange.bound([conversation, after], [conversation, Infinity], true, true)
      : IDBKeyRange.bound([conversation, 0], [conversation, before || Infinity], true, true);
    const rows = await new Promise<Row[]>((resolve, reject) => {
      const found: Row[] = [];
      const request = transaction.objectStore('messages').openCursor(range, isUpwards ? 'next' : 'prev');
      request.onsuccess = () => {
        const cursor = request.result;
        if (cursor) found.push(cursor.value as Row);
        if (cursor && found.length < limit) cursor.continue();
        else resolve(isUpwards ? found : found.reverse());
      };
      request.onerror = () => {
        reject(request.error ?? new Error('an IndexedDB request failed'));
      };
    });
    const [first, last] = [rows[0], rows.at(-1)];
    if (!first || !last) return { messages: [], remarks: [] };
    const about = IDBKeyRange.bound([conversation, first.seq], [conversation, last.seq, Infinity]);
    const remarks = (await result(transaction.objectStore('remarks').getAll(about))) as Remark[];
    const events = (of: (Row | Remark)[]): Event[] => of.map(({ event }) => fromBinary(EventSchema, event));
    return { messages: events(rows), remarks: events(remarks) };
  }
}
