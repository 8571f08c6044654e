// An archive on ordered tables (archive_rows.ts).
//
// Each message and each change of a group has a row. The events that modify a message are stored under its number, so
// that a page is read with all that belongs to it. This file also erases what is deleted, hidden or expired.
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';

import type { Archive } from './archive.js';
import type { Remark, Row, RowTables, RowWriter, Span } from './archive_rows.js';
import { toHex } from '../base/bytes.js';
import { asError, type ChasquiError } from '../base/error.js';
import { About_Kind, EventSchema, PayloadSchema, type Event } from '../gen/proto/client_pb.js';
import { withoutRange } from '../chat/gaps.js';
import { clearedUpTo, hiddenFrom, hiddenUpTo } from '../chat/hidden.js';
import type { Erasure, KeptConversation, KeptEvents, Stretch } from '../device/news.js';
import { isRemark } from '../chat/remarks.js';

type Act = (rows: RowWriter) => Promise<void> | void;

const waitMsMax = 60_000; // between checks for expired messages, because timers pause while the device sleeps
const batchRows = 1_000; // read with one request
const retentionRows = 500; // of one conversation, erased in one transaction

function eventsOf(rows: (Row | Remark)[]): Event[] {
  return rows.map(({ event }) => fromBinary(EventSchema, event));
}

function without(event: Event, change: Partial<Event>): Uint8Array {
  return toBinary(EventSchema, create(EventSchema, { ...event, body: { case: undefined }, blobs: [], ...change }));
}

function fileIdsOf(payload: Uint8Array): string[] {
  const { content } = fromBinary(PayloadSchema, payload);
  return content.case === 'files' ? content.value.attachments.map(({ hash }) => toHex(hash)) : [];
}

export class RowArchive implements Archive {
  onErased: (erasures: Erasure[]) => void = () => undefined;
  onFailed: (why: ChasquiError) => void = () => undefined;
  serverTimeMs = (): number => Date.now();
  untrustedForMs = (): number => 0;
  #isStopped = false;
  #transaction: Promise<unknown> | undefined; // the latest one of #writeAll()
  #erasures: Erasure[] = []; // of the current transaction
  readonly #tables: RowTables;
  readonly #conversations: Map<string, KeptConversation>;
  readonly #changed = new Set<string>();
  readonly #oldestMs = new Map<string, number>(); // The first row above `erasedUpTo` is not older than this.
  #acts: Act[] = [];
  #expiry: { timeMs: number; timer: ReturnType<typeof setTimeout> } | undefined;
  #writing: Promise<void> | undefined;

  constructor(conversations: Map<string, KeptConversation>, tables: RowTables) {
    this.#conversations = conversations;
    this.#tables = tables;
  }

  stop(): void {
    this.#isStopped = true;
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
    const { hidden = [], erasedUpTo = 0, lastSeq = 0 } = this.conversation(conversation) ?? {};
    // After a crash, the journal can bring back what the retention period has already erased here.
    const message = isRemark(event) ? about : seq;
    if (message <= erasedUpTo) this.keep(conversation, { erasedUpTo: message - 1 });
    if (message <= lastSeq) this.#soon(() => void this.#oldestMs.delete(conversation));
    const isHidden = event.body.case === 'payload' && hiddenFrom(hidden, message) !== undefined;
    const bytes = isHidden ? without(event, {}) : toBinary(EventSchema, event);
    if (!isRemark(event)) {
      const expires = event.expiresMs === 0n || event.expired ? {} : { expires: Number(event.expiresMs) };
      const row: Row = { conversation, seq, event: bytes, ...expires };
      const mayMeetRows = event.erasedBy !== 0n || (event.expired && seq <= lastSeq);
      this.#soon((rows) => {
        rows.onTextChanged?.(conversation, seq);
        if (mayMeetRows) return this.#putErased(rows, row, event);
        if (event.expired) rows.deleteRemarks([conversation, seq, seq]);
        return rows.put(row);
      });
      if (row.expires !== undefined) this.#expireAt(row.expires);
      if (seq > lastSeq)
        this.keep(conversation, { lastSeq: seq, last: [bytes], lastExpires: expires.expires ?? Infinity });
      return;
    }
    const remark: Remark = { conversation, about, seq, event: bytes };
    const isDeletion = event.about?.kind === About_Kind.DELETION;
    const erased = { erasedBy: event.seq, byModerator: event.byModerator };
    this.#soon(async (rows) => {
      if (isDeletion) await this.#erase(rows, [conversation, about, about], erased);
      rows.putRemark(remark);
      if (event.about?.kind === About_Kind.EDIT) rows.onTextChanged?.(conversation, about);
    });
    const kept = this.conversation(conversation);
    const isOfLast = kept?.lastSeq === about && (isDeletion || event.about?.kind === About_Kind.EDIT);
    if (!isOfLast || !kept.last?.[0]) return;
    if (!isDeletion && kept.last[1] && fromBinary(EventSchema, kept.last[1]).seq > event.seq) return;
    const last = fromBinary(EventSchema, kept.last[0]);
    this.keep(conversation, { last: isDeletion ? [without(last, erased)] : [kept.last[0], bytes] });
  }

  // An event that is restored from the journal may replace a row that still has its content. A backfill brings a
  // deletion before its message, and only the deletion says that an administrator has made it.
  async #putErased(rows: RowWriter, row: Row, event: Event): Promise<void> {
    const { conversation, seq } = row;
    const span: Span = [conversation, seq, seq];
    const [[stored], remarks] = await Promise.all([rows.firstMessages(span, 1), rows.remarks(span)]);
    const isModerated = eventsOf(remarks).some((remark) => remark.seq === event.erasedBy && remark.byModerator);
    if (stored) this.#eraseRow(rows, stored, { expired: event.expired, erasedBy: event.erasedBy });
    else if (isModerated) rows.put({ conversation, seq, event: without(event, { byModerator: true }) });
    else rows.put(row);
    rows.deleteRemarks(span);
  }

  hide(conversation: string, ranges: number[]): void {
    const { lastSeq = 0, hidden = [] } = this.conversation(conversation) ?? {};
    if (hidden.join() === ranges.join()) return;
    this.keep(conversation, { hidden: ranges, ...(hiddenFrom(ranges, lastSeq) === undefined ? {} : { last: [] }) });
    this.#soon(async (rows) => {
      // The last row stays as a tombstone, which holds the chat's time and the user's membership.
      const dropped = Math.min(clearedUpTo(ranges), lastSeq - 1);
      const erasing = [this.#drop(rows, [conversation, clearedUpTo(hidden) + 1, dropped])];
      for (let i = 0; i + 1 < ranges.length; i += 2)
        erasing.push(this.#erase(rows, [conversation, Math.max(ranges[i] ?? 0, dropped + 1), ranges[i + 1] ?? 0], {}));
      await Promise.all(erasing);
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
    this.#soon((rows) => {
      this.#oldestMs.delete(conversation);
      rows.deleteMessages([conversation, last + 1, Infinity]);
      rows.onTextChanged?.(conversation); // A lost edit can belong to any message.
      return rows.deleteRemarksAbove(conversation, last);
    });
  }

  // Calls `visit` for each message of the span, and deletes the remarks about them.
  async #sweep(rows: RowWriter, [conversation, first, last]: Span, visit: (row: Row) => void): Promise<void> {
    if (first <= last) rows.deleteRemarks([conversation, first, last]);
    for (let from = first; from <= last;) {
      const some = await rows.firstMessages([conversation, from, last], batchRows);
      some.forEach(visit);
      from = (some[batchRows - 1]?.seq ?? last) + 1;
    }
  }
  #erase(rows: RowWriter, span: Span, change: Partial<Event>): Promise<void> {
    return this.#sweep(rows, span, (row) => this.#eraseRow(rows, row, change));
  }
  #eraseRow(rows: RowWriter, { conversation, seq, event: bytes }: Row, change: Partial<Event>): void {
    const event = fromBinary(EventSchema, bytes);
    this.#noteErasure(rows, conversation, event);
    if (event.body.case === 'payload' || Object.keys(change).length > 0)
      rows.put({ conversation, seq, event: without(event, change) });
  }
  #expireRow(rows: RowWriter, row: Row): void {
    this.#eraseRow(rows, row, { expired: true });
    rows.deleteRemarks([row.conversation, row.seq, row.seq]);
  }
  // Deletes the rows of a cleared chat, because rewriting each one would block the database for too long.
  async #drop(rows: RowWriter, span: Span): Promise<void> {
    if (span[1] > span[2]) return;
    await this.#sweep(rows, span, ({ event }) => this.#noteErasure(rows, span[0], fromBinary(EventSchema, event)));
    rows.deleteMessages(span);
  }
  #noteErasure(rows: RowWriter, conversation: string, { seq, body }: Event): void {
    if (body.case !== 'payload') return;
    rows.onTextChanged?.(conversation, Number(seq));
    const erasure = { conversation, seq: Number(seq), fileIds: fileIdsOf(body.value) };
    if (erasure.fileIds.length > 0) rows.putErasure(erasure);
    this.#erasures.push(erasure);
  }

  // Erased messages whose files the application may still have cached. There is at most one for each stored message.
  pendingErasures(): Promise<Erasure[]> {
    return this.#tables.erasures();
  }
  confirmErasure(erasure: Erasure): void {
    this.#soon((rows) => rows.deleteErasure(erasure));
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
    this.#soon(async (rows) => {
      for (let limit = 1; ; limit = Math.min(4 * limit, batchRows)) {
        const some = await rows.expiring(limit);
        for (const row of some) {
          if (Number(row.expires) > now) return this.#expireAt(Number(row.expires));
          this.#expireRow(rows, row);
        }
        if (some.length < limit) return;
      }
    });
  }

  // Erases the messages that the server has dated before `cutoffMs`. This device's clock plays no part.
  eraseBefore(cutoffMs: number): void {
    const due: string[] = [];
    for (const { conversation, last, lastSeq = 0, erasedUpTo = 0 } of this.conversations()) {
      const newest = last?.[0] && fromBinary(EventSchema, last[0]);
      if (newest?.body.case === 'payload' && newest.timeMs < cutoffMs)
        this.keep(conversation, { last: [without(newest, { expired: true })], lastExpires: Infinity });
      if (erasedUpTo < lastSeq) due.push(conversation);
    }
    if (due.length > 0) this.#eraseOldestSoon(due, cutoffMs);
  }
  #eraseOldestSoon(conversations: string[], cutoffMs: number): void {
    let starts: Span[] | undefined; // A repeated transaction must start where the first attempt did.
    this.#soon(async (rows) => {
      starts ??= conversations
        .filter((id) => (this.#oldestMs.get(id) ?? 0) < cutoffMs)
        .map((id) => [id, (this.conversation(id)?.erasedUpTo ?? 0) + 1, Infinity]);
      const hasMore = await Promise.all(starts.map((span) => this.#eraseOldest(rows, span, cutoffMs)));
      const rest = starts.filter((_, i) => hasMore[i]).map(([id]) => id);
      if (rest.length > 0) this.#eraseOldestSoon(rest, cutoffMs);
    });
  }
  // Returns whether more may be due. Most conversations have nothing to erase, so it reads one row first.
  async #eraseOldest(rows: RowWriter, [conversation, first]: Span, cutoffMs: number): Promise<boolean> {
    let erasedUpTo = first - 1;
    for (const limit of [1, retentionRows]) {
      let count = 0;
      for (const row of await rows.firstMessages([conversation, erasedUpTo + 1, Infinity], limit)) {
        const { timeMs, body, expired } = fromBinary(EventSchema, row.event);
        this.#oldestMs.set(conversation, Number(timeMs));
        if (timeMs >= cutoffMs) break;
        [erasedUpTo, count] = [row.seq, count + 1];
        if (body.case === 'payload' || expired) this.#expireRow(rows, row);
      }
      const { lastSeq = 0 } = this.conversation(conversation) ?? {}; // A restore may have lowered it meanwhile.
      if (count > 0) this.keep(conversation, { erasedUpTo: Math.min(erasedUpTo, lastSeq) });
      if (count < limit) return false;
    }
    return true;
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
      const changed = [...this.#changed].flatMap((id) => this.#conversations.get(id) ?? []);
      this.#acts = [];
      this.#changed.clear();
      try {
        this.#transaction = this.#tables.write(async (rows) => {
          this.#erasures = [];
          for (const act of acts) await act(rows);
          for (const one of changed) rows.putConversation(one);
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

  hasSpareRoom(): Promise<boolean> {
    return Promise.resolve(true);
  }
  async remarks(conversation: string, first: number, last: number): Promise<Event[]> {
    await this.#readable();
    return eventsOf(await this.#tables.read((rows) => rows.remarks([conversation, first, last])));
  }
  // The last messages below `before`, or the first ones above `after`.
  async page({ conversation, before, after, limit }: Stretch): Promise<KeptEvents> {
    await this.#readable();
    return this.#tables.read(async (rows) => {
      const messages = await (after === undefined
        ? rows.lastMessages([conversation, 0, (before || Infinity) - 1], Math.max(limit, 1))
        : rows.firstMessages([conversation, after + 1, Infinity], Math.max(limit, 1)));
      const [first, last] = [messages[0], messages.at(-1)];
      const remarks = first && last ? await rows.remarks([conversation, first.seq, last.seq]) : [];
      return { messages: eventsOf(messages), remarks: eventsOf(remarks) };
    });
  }
}
