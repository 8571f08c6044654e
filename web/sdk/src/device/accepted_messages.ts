// Keeps an own message between its acceptance and the arrival of its event, so that an offline reload still shows it.
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';

import type { Archive } from '../storage/archive.js';
import { EventSchema, PayloadSchema, type Event, type Payload } from '../gen/proto/client_pb.js';
import type { KeptEvents, Stretch } from './news.js';
import { isRemark } from '../chat/remarks.js';

const acceptedMax = 256; // for each conversation

const stored = (archive: Archive, conversation: string): Event[] =>
  (archive.conversation(conversation)?.accepted ?? []).map((bytes) => fromBinary(EventSchema, bytes));

export function keepAccepted(
  archive: Archive,
  conversation: string,
  fields: Pick<Event, 'seq' | 'timeMs' | 'sender' | 'device' | 'outboxSeq'>,
  payload: Payload,
): void {
  const { accepted = [], lastEventSeq = 0 } = archive.conversation(conversation) ?? {};
  if (fields.seq <= lastEventSeq || payload.content.case === 'change') return;
  const body = { case: 'payload' as const, value: toBinary(PayloadSchema, payload) };
  const event = create(EventSchema, { ...fields, body, ...(payload.about && { about: payload.about }) });
  if (!isRemark(event))
    archive.keep(conversation, { accepted: [...accepted, toBinary(EventSchema, event)].slice(-acceptedMax) });
}

// Call it when the event `seq` has arrived.
export function forgetAccepted(archive: Archive, conversation: string, seq: bigint): void {
  const { accepted = [] } = archive.conversation(conversation) ?? {};
  if (accepted.length === 0) return;
  archive.keep(conversation, { accepted: accepted.filter((bytes) => fromBinary(EventSchema, bytes).seq > seq) });
}

// Adds the accepted messages of the range to a page of stored ones, all of which are older.
export function withAccepted(archive: Archive, range: Stretch, page: KeptEvents): KeptEvents {
  const { conversation, before, after, limit } = range;
  const last = page.messages.at(-1)?.seq ?? BigInt(after ?? 0);
  const own = stored(archive, conversation).filter(({ seq }) => seq > last && seq < (before || Infinity));
  if (own.length === 0 || (after !== undefined && page.isPartial)) return page;
  const all = [...page.messages, ...own];
  return { ...page, messages: after === undefined ? all.slice(-limit) : all.slice(0, limit) };
}
