// Reads a page of messages from the archive, and from the server where the archive has a gap.
//
// A stored message below a gap may be outdated, because the gap can edit or delete it. Such a message is read from the
// server too, unless the device is offline.
import { create } from '@bufbuild/protobuf';

import { withAccepted } from './accepted_messages.js';
import type { Archive } from '../storage/archive.js';
import { idBytes } from '../base/bytes.js';
import { asError } from '../base/error.js';
import { completeAbove, type Gap } from '../chat/gaps.js';
import { SearchSchema, type Event, type Search, type SearchPage } from '../gen/proto/client_pb.js';
import { clearedUpTo } from '../chat/hidden.js';
import type { KeptEvents, Operations, Stretch } from './news.js';
import { isRemark } from '../chat/remarks.js';

const [smallPageEvents, pageEventsMax] = [16, 200]; // A small page costs a tenth of the rate limit.
const scannedAround = 1_000; // One scan also serves the neighbouring pages.

export interface ReaderHost {
  connection(): { isOnline: boolean; isSynced: boolean };
  history: Operations['history'];
  search(search: Search): Promise<SearchPage>;
}
// The events up to `upTo` that modify the messages from `first` to `last`.
interface Scan {
  conversation: string;
  first: number;
  last: number;
  upTo: number;
  remarks: Event[];
}

const isMessage = (event: Event): boolean => !event.withheld && !isRemark(event);

function about(remarks: Event[], first: number, last: number): Event[] {
  return remarks.filter(
    (event) => isRemark(event) && first <= Number(event.about?.seq) && Number(event.about?.seq) <= last,
  );
}

// The page ends at the first gap.
async function readStored(archive: Archive, range: Stretch, gaps: Gap[]): Promise<KeptEvents> {
  const { before, after, limit } = range;
  const gap =
    after === undefined
      ? gaps.findLast(({ first }) => first < (before || Infinity))
      : gaps.find(({ last }) => last > after);
  const page = await archive.page(range);
  if (!gap) return page;
  const messages = page.messages.filter(({ seq }) => (after === undefined ? seq > gap.last : seq < gap.first));
  return { messages, remarks: page.remarks, isPartial: messages.length < limit };
}

export class HistoryReader {
  readonly #archive: Archive | undefined;
  readonly #host: ReaderHost;
  #scan: Scan | undefined; // the most recent one

  constructor(archive: Archive | undefined, host: ReaderHost) {
    this.#archive = archive;
    this.#host = host;
  }

  onRewind(): void {
    this.#scan = undefined;
  }

  async read(range: Stretch): Promise<KeptEvents> {
    const { conversation, before, after, limit, isReceived } = range;
    const { isOnline, isSynced } = this.#host.connection();
    const archive = this.#archive;
    if (!archive) return this.#fetch(range, Infinity);
    const gaps = archive.conversation(conversation)?.gaps ?? [];
    if (!isOnline) return withAccepted(archive, range, await readStored(archive, range, gaps));
    const certainAbove = isSynced || isReceived ? completeAbove(gaps) : Infinity;
    if (certainAbove === 0 || (after !== undefined && after >= certainAbove)) return archive.page(range);
    if (after !== undefined || (before || Infinity) <= certainAbove + 1) return this.#fetch(range, certainAbove);
    const stored = await readStored(archive, range, gaps);
    if (!stored.isPartial) return stored;
    const rest = { ...range, before: certainAbove + 1, limit: limit - stored.messages.length };
    const { messages, remarks } = await this.#fetch(rest, certainAbove);
    return { messages: [...messages, ...stored.messages], remarks: [...remarks, ...stored.remarks] };
  }

  async #fetch(range: Stretch, certainAbove: number): Promise<KeptEvents> {
    const { conversation, before = 0, after, limit, omitsReactions } = range;
    const isUpwards = after !== undefined;
    const cleared = clearedUpTo(this.#archive?.conversation(conversation)?.hidden ?? []);
    let events: Event[] = [];
    let [at, head, size] = [
      after ?? before,
      0,
      limit <= smallPageEvents / 2 ? smallPageEvents : Math.ceil(limit * 1.25),
    ];
    while (events.filter(isMessage).length < limit) {
      const asked = { conversation, afterSeq: at, limit: Math.min(size, pageEventsMax), newest: !isUpwards };
      const page = await this.#host.history(asked);
      events = isUpwards ? [...events, ...page.events] : [...page.events, ...events];
      [at, head, size] = [Number(page.events.at(isUpwards ? -1 : 0)?.seq ?? 0n), Number(page.head), 2 * size];
      if (page.events.length === 0 || (isUpwards ? at >= head : at <= cleared + 1)) break;
    }
    const messages = isUpwards ? events.filter(isMessage).slice(0, limit) : events.filter(isMessage).slice(-limit);
    if (messages.length === 0) return { messages, remarks: [] };
    const [first, last] = [Number(messages[0]?.seq), Number(messages.at(-1)?.seq)];
    const readUpTo = isUpwards ? Number(events.at(-1)?.seq) : before ? before - 1 : Infinity;
    const upTo = Math.min(certainAbove, head);
    if (readUpTo < upTo && !omitsReactions)
      events.push(...about(await this.#scanRemarks(conversation, first, last, upTo), first, last));
    // During a sync, a read of the archive waits for its writes.
    if (!omitsReactions) events.push(...((await this.#archive?.remarks(conversation, first, last)) ?? []));
    for (const { editedBy } of messages) {
      if (editedBy === 0n || events.some(({ seq }) => seq === editedBy)) continue;
      const edit = { conversation, afterSeq: Number(editedBy) - 1, limit: 1, newest: false };
      events.push(...(await this.#host.history(edit)).events);
    }
    return { messages, remarks: about(events, first, last) };
  }

  async #scanRemarks(conversation: string, first: number, last: number, upTo: number): Promise<Event[]> {
    let scan = this.#scan;
    if (scan?.conversation !== conversation || scan.first > first || scan.last < last) {
      const from = Math.max(1, first - scannedAround);
      scan = { conversation, first: from, last: last + scannedAround, upTo: from, remarks: [] };
    }
    if (scan.upTo >= upTo) return scan.remarks;
    const later = await this.#searchRemarks(scan, upTo).catch((error: unknown) => {
      if (asError(error).code !== 'UNIMPLEMENTED') throw error;
      return this.#readRemarks(scan, upTo);
    });
    this.#scan = { ...scan, upTo, remarks: [...scan.remarks, ...later] };
    return this.#scan.remarks;
  }
  // These two return the remarks that follow `scan`.
  async #searchRemarks(scan: Scan, upTo: number): Promise<Event[]> {
    const search = create(SearchSchema, {
      conversation: idBytes(scan.conversation),
      about: { from: BigInt(scan.first), to: BigInt(scan.last) },
      afterSeq: BigInt(scan.upTo),
      beforeSeq: BigInt(upTo + 1),
      limit: pageEventsMax,
    });
    const remarks: Event[] = [];
    do {
      const page = await this.#host.search(search);
      remarks.push(...page.matches.flatMap(({ message }) => message ?? []));
      search.beforeSeq = page.nextBeforeSeq;
    } while (search.beforeSeq !== 0n);
    return remarks;
  }
  // A server below feature level 18 cannot filter.
  async #readRemarks({ conversation, first, last, ...scan }: Scan, upTo: number): Promise<Event[]> {
    const remarks: Event[] = [];
    for (let afterSeq = scan.upTo; afterSeq < upTo;) {
      const { events } = await this.#host.history({ conversation, afterSeq, limit: pageEventsMax, newest: false });
      remarks.push(...about(events, first, last));
      afterSeq = Number(events.at(-1)?.seq ?? upTo);
    }
    return remarks;
  }
}
