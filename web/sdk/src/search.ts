// Looking for words in what this device keeps (archive.ts): all of them, wherever they stand, whatever their accents
// and letter case.
import { fromBinary } from '@bufbuild/protobuf';

import type { Archive } from './archive.js';
import { searchTextOf } from './contents.js';
import { folded, searchTerms } from './folded.js';
import { About_Kind, PayloadSchema, type Event, type Payload } from './gen/proto/client_pb.js';
import type { Found, Operations } from './news.js';
import { applyEdit, isRemark } from './remarks.js';

type Query = Parameters<Operations['search']>[0];

// A URL scheme, or a dot that may precede a top-level domain.
const addressLike = /:\/\/|[^\s.]\.\p{L}[\p{L}\p{M}]/u;

function payloadOf(event: Event | undefined): Payload | undefined {
  return event?.body.case === 'payload' ? fromBinary(PayloadSchema, event.body.value) : undefined;
}
function timeOf(found: Found | undefined): bigint {
  return found?.events[0]?.timeMs ?? 0n;
}

// Identifies a result. Comparing two cursors as strings gives a total order, in which newer messages are greater.
export function cursorOf({ conversation, events: [event] }: Found): string {
  return [event?.timeMs, conversation, event?.seq].map((part) => String(part).padStart(20, '0')).join('');
}

function contains({ content }: Payload, kind: NonNullable<Query['has']>): boolean {
  if (content.case === 'text') return kind === 'links' && addressLike.test(content.value);
  if (content.case !== 'files') return false;
  if (kind === 'links') return addressLike.test(content.value.caption);
  return content.value.attachments.some(({ type }) => /^(image|video)\//.test(type) === (kind === 'media'));
}

// Returns the newest `limit` matches of all conversations, the newest first, that are older than `cursor`.
export async function search(archive: Archive, query: Query): Promise<Found[]> {
  const { words, conversation, limit, before, has, cursor } = query;
  const wanted = searchTerms(words);
  const found: Found[] = [];
  if ((wanted.length === 0 && !has) || limit === 0) return found;
  await archive.read(conversation, before, (where, events) => {
    const edits = new Map<number, Event>();
    for (const event of events) {
      if (event.about?.kind !== About_Kind.EDIT) continue;
      const seq = Number(event.about.seq);
      if ((edits.get(seq)?.seq ?? 0n) < event.seq) edits.set(seq, event);
    }
    for (const event of events.reverse()) {
      if (isRemark(event)) continue;
      if (found.length >= limit && event.timeMs < timeOf(found.at(-1))) return false;
      const payload = payloadOf(event);
      if (!payload || (event.expiresMs !== 0n && event.expiresMs <= Date.now())) continue;
      const edit = edits.get(Number(event.seq));
      const current = applyEdit(payload, payloadOf(edit));
      if (has && !contains(current, has)) continue;
      const text = folded(searchTextOf(current));
      if (!wanted.every((word) => text.includes(word))) continue;
      const match = { conversation: where, events: edit ? [event, edit] : [event] };
      const position = cursorOf(match);
      if (cursor !== undefined && position >= cursor) continue;
      found.splice(
        found.findLastIndex((other) => timeOf(other) >= event.timeMs && cursorOf(other) > position) + 1,
        0,
        match,
      );
      if (found.length > limit) found.pop();
    }
    return true;
  });
  return found;
}
