// Stores the history that the client core fetches after it has skipped a backlog, and decides how far that goes.
//
// The archive has its own list of gaps, which changes in the same transaction as its events. The core's list follows.
import type { Archive } from '../storage/archive.js';
import { alone, idBytes, toHex } from '../base/bytes.js';
import { withGap, withoutRange, type Gap } from '../chat/gaps.js';
import type { Event } from '../gen/proto/client_pb.js';
import type { Backfilled, Skip } from '../gen/web/core/web_pb.js';
import { clearedUpTo } from '../chat/hidden.js';
import type { News } from './news.js';
import { isRemark } from '../chat/remarks.js';
import type { Transport } from './transport.js';

const idleMs = 3_000; // after a sync, before the optional history begins
const rowBytes = 200; // what a stored event takes beside its payload, roughly

export class Backfill {
  readonly #archive: Archive;
  readonly #transport: Transport;
  readonly #tell: (news: News) => void;
  readonly #budgetBytes: number;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isExtending = false;
  #isStopped = false;

  constructor(archive: Archive, transport: Transport, tell: (news: News) => void, budgetBytes: number) {
    this.#archive = archive;
    this.#transport = transport;
    this.#tell = tell;
    this.#budgetBytes = budgetBytes;
  }

  // A crash can leave either list ahead of the other, and an older version drops the core's.
  load(): void {
    for (const { conversation, gaps = [] } of this.#archive.conversations())
      for (const { first, last } of gaps) {
        const value = { conversation: idBytes(conversation), first: BigInt(first), last: BigInt(last) };
        this.#transport.call({ case: 'markMissing', value });
      }
    for (const one of this.#transport.call({ case: 'state', value: {} }).conversations) {
      const conversation = toHex(one.conversation);
      const stored = this.#gapsOf(conversation);
      const gaps = one.gaps.flatMap((first, i) => {
        const last = Number(one.gaps[i + 1]);
        const nextMs = stored.find((gap) => gap.last >= last)?.nextMs ?? this.#archive.serverTimeMs();
        return i % 2 === 0 ? [{ first: Number(first), last, nextMs }] : [];
      });
      if (JSON.stringify(gaps) !== JSON.stringify(stored)) this.#archive.keep(conversation, { gaps });
    }
  }
  onSynced(): void {
    if (this.#archive.conversations().some(({ gaps }) => gaps?.length)) this.#extendSoon();
  }
  // Call it when the archive has failed or the device has ended. No later page is confirmed.
  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  onSkip({ range, nextTimeMs }: Skip): void {
    if (!range) return;
    const [conversation, first, last] = [toHex(range.conversation), Number(range.first), Number(range.last)];
    const nextMs = Number(nextTimeMs) || this.#archive.serverTimeMs();
    const gaps = withGap(this.#gapsOf(conversation), { first, last, nextMs });
    this.#archive.keep(conversation, { gaps });
    this.#tell({ kind: 'skipped', conversation, gaps });
    this.#extendSoon();
  }

  onPage({ ticket, range, events }: Backfilled): void {
    if (!range) return;
    const [conversation, first, last] = [toHex(range.conversation), Number(range.first), Number(range.last)];
    const {
      lastSeq = 0,
      lastEventSeq = 0,
      hidden = [],
      backfilledBytes = 0,
    } = this.#archive.conversation(conversation) ?? {};
    const targetOf = (event: Event): number => Number(isRemark(event) ? event.about?.seq : event.seq);
    const kept = events.filter((event) => targetOf(event) > clearedUpTo(hidden));
    let bytes = 0;
    for (const event of kept) {
      if (event.body.case === 'payload') event.body.value = alone(event.body.value);
      bytes += rowBytes + (event.body.case === 'payload' ? event.body.value.length : 0);
      this.#archive.add(conversation, event);
    }
    const firstMs = Number(events[0]?.timeMs ?? 0n) || this.#archive.serverTimeMs();
    const gaps = withoutRange(this.#gapsOf(conversation), first, last, firstMs);
    // The edit of a new last message may have been stored before it.
    const newLast = kept.findLast((event) => !isRemark(event) && event.seq > lastSeq);
    this.#archive.keep(conversation, {
      gaps,
      backfilledBytes: backfilledBytes + bytes,
      lastEventSeq: Math.max(lastEventSeq, Number(events.at(-1)?.seq ?? 0n)),
      ...(newLast && { last: [] }),
    });
    this.#tell({ kind: 'backfilled', conversation, gaps, remarks: kept.filter(isRemark), last: newLast });
    void this.#confirm(ticket);
  }
  async #confirm(ticket: bigint): Promise<void> {
    await this.#archive.settled();
    if (this.#isExtending) await this.#decideExtending();
    if (!this.#isStopped) this.#transport.tell({ case: 'markBackfilled', value: ticket });
  }

  #extendSoon(): void {
    clearTimeout(this.#timer);
    if (!this.#isStopped) this.#timer = setTimeout(() => void this.#decideExtending(), idleMs);
  }
  async #decideExtending(): Promise<void> {
    const bytes = this.#archive.conversations().reduce((sum, { backfilledBytes = 0 }) => sum + backfilledBytes, 0);
    const value = bytes < this.#budgetBytes && (await this.#archive.hasSpareRoom());
    if (value === this.#isExtending || this.#isStopped) return;
    this.#isExtending = value;
    this.#transport.tell({ case: 'extendHistory', value });
  }
  #gapsOf(conversation: string): Gap[] {
    return this.#archive.conversation(conversation)?.gaps ?? [];
  }
}
