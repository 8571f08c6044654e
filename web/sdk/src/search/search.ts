// Searches the archive for messages that contain all the given words, anywhere in their text. The index narrows the
// search to candidates, and the stored messages decide.
import { searchTerms } from '../base/folded.js';
import type { Found, SearchQuery } from '../device/news.js';
import {
  candidatesIn,
  kindBits,
  passes,
  searchablesOf,
  textsOf,
  tokenOf,
  type Filter,
  type Term,
} from './search_block.js';
import type { SearchIndex } from './search_index.js';

const readMessagesMax = 128; // candidates in one transaction

function positionOf(
  timeMs: number | bigint | undefined,
  conversation: string,
  seq: number | bigint | undefined,
): string {
  return [timeMs, conversation, seq].map((part) => String(part).padStart(20, '0')).join('');
}

// Identifies a result. Comparing two cursors as strings gives a total order, in which newer messages are greater.
export function cursorOf({ conversation, events: [event] }: Found): string {
  return positionOf(event?.timeMs, conversation, event?.seq);
}

function newestFirst(a: { position: string }, b: { position: string }): number {
  return a.position < b.position ? 1 : -1;
}

// The time of the newest message that may follow the cursor.
export function newestMsOf(cursor: string | undefined): number {
  return cursor === undefined ? Infinity : Number(cursor.slice(0, 20));
}

// Returns the newest `limit` results of both lists. A result in `later` replaces the same message in `earlier`.
export function mergeFound(earlier: Found[], later: Found[], limit: number): Found[] {
  const all = new Map([...earlier, ...later].map((found) => [cursorOf(found), found]));
  return [...all]
    .map(([position, found]) => ({ position, found }))
    .sort(newestFirst)
    .slice(0, limit)
    .map(({ found }) => found);
}

export function isEmptyQuery({ words, limit, has, from, sinceMs, untilMs }: SearchQuery): boolean {
  return limit === 0 || (searchTerms(words).length === 0 && (has ?? from ?? sinceMs ?? untilMs) === undefined);
}

// Returns the newest `limit` matches of all conversations, the newest first, that are older than `cursor`.
export async function search(
  archive: { index: SearchIndex; serverTimeMs(): number; settled(): Promise<void> },
  query: SearchQuery,
  {
    terms = searchTerms(query.words).map((text): Term => ({ text, users: [] })),
    user = '',
    above = (_conversation: string): number => 0,
  } = {},
): Promise<Found[]> {
  const { limit, before, has, from, cursor, sinceMs = 0, untilMs = Infinity } = query;
  if (isEmptyQuery(query)) return [];
  const filter: Filter = { terms: terms.map(textsOf), bits: has && has !== 'mentions' ? kindBits[has] : 0, from };
  if (has === 'mentions') filter.terms.push([tokenOf('N', user), tokenOf('N', 0n)]);
  await archive.settled();
  const newestMs = Math.min(newestMsOf(cursor), untilMs - 1);
  let found: (Found & { position: string; timeMs: number })[] = [];
  const finished = new Set<string>();
  for await (const blocks of archive.index.scan(filter, query.conversation, before, finished)) {
    const oldestMs = found[limit - 1]?.timeMs ?? sinceMs;
    const reachedMs = new Map<string, number>(); // by conversation
    let candidates: { conversation: string; first: number; last: number; position: string }[] = [];
    for (const block of blocks) {
      const [conversation] = block.key;
      for (const [seq, timeMs] of candidatesIn(block, filter)) {
        reachedMs.set(conversation, Math.min(timeMs, reachedMs.get(conversation) ?? Infinity));
        if (timeMs < oldestMs || timeMs > newestMs || seq >= (before ?? Infinity) || seq <= above(conversation))
          continue;
        const position = positionOf(timeMs, conversation, seq);
        if (cursor === undefined || position < cursor)
          candidates.push({ conversation, first: seq, last: seq, position });
      }
    }
    candidates.sort(newestFirst);
    while (candidates.length > 0) {
      const some = candidates.splice(0, Math.min(limit, readMessagesMax));
      const events = await archive.index.read(some);
      for (const [i, { conversation, position }] of some.entries()) {
        const [message] = searchablesOf(events[i] ?? []);
        if (!message || !passes(filter, message.line, message.bits)) continue;
        if (message.bits === kindBits.calls && has !== 'calls') continue; // A search by sender lists no calls.
        const [{ timeMs, expiresMs, sender }] = message.events;
        if (has === 'mentions' && String(sender) === user) continue;
        if (expiresMs === 0n || expiresMs > archive.serverTimeMs())
          found.push({ conversation, events: message.events, position, timeMs: Number(timeMs) });
      }
      found = found.sort(newestFirst).slice(0, limit);
      candidates = candidates.filter(({ position }) => position > (found[limit - 1]?.position ?? ''));
    }
    // The remaining messages of such a conversation are older than all results.
    for (const [conversation, timeMs] of reachedMs)
      if (timeMs < (found[limit - 1]?.timeMs ?? sinceMs)) finished.add(conversation);
  }
  return found.map(({ conversation, events }) => ({ conversation, events }));
}
