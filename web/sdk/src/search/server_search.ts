// Searches the part of the history that only the server has, with one scan after another for each conversation.
import { create } from '@bufbuild/protobuf';

import { idBytes, isGroup } from '../base/bytes.js';
import { asError } from '../base/error.js';
import { Search_Has, SearchSchema, type Event, type Search, type SearchPage } from '../gen/proto/client_pb.js';
import { clearedUpTo, hiddenFrom } from '../chat/hidden.js';
import type { Found, SearchQuery, SearchResult } from '../device/news.js';
import { isCallStep } from '../chat/remarks.js';
import { cursorOf, mergeFound, newestMsOf } from './search.js';
import { searchablesOf, type Term } from './search_block.js';

// The events of a conversation between two numbers, both exclusive. A `beforeSeq` of 0 sets no bound.
export interface Unsearched {
  conversation: string;
  afterSeq: number;
  beforeSeq: number;
  hidden: number[];
}

const parallelScans = 8;
const pageMatches = 200;
// The limits of Search in client.proto. Further words are checked here.
const [termsMax, termBytesMax, usersMax] = [64, 1_024, 256];

const kinds = {
  media: Search_Has.MEDIA,
  files: Search_Has.FILES,
  links: Search_Has.LINKS,
  mentions: Search_Has.MENTIONS,
  calls: Search_Has.CALLS,
};

function termsWithinLimits(terms: Term[]): Term[] {
  let [bytes, users] = [0, 0];
  return terms
    .filter((term) => {
      const size = new TextEncoder().encode(term.text).length;
      if (bytes + size > termBytesMax || users + term.users.length > usersMax) return false;
      [bytes, users] = [bytes + size, users + term.users.length];
      return true;
    })
    .slice(0, termsMax);
}

export class ServerSearch {
  readonly #ask: (search: Search) => Promise<SearchPage>;
  readonly #query: SearchQuery;
  readonly #terms: Term[];
  readonly #matches: (line: string) => boolean;
  #found: Found[];
  #isComplete = true;

  // `found` are the results from the device's own copy. `matches` checks all terms.
  constructor(
    ask: (search: Search) => Promise<SearchPage>,
    { query, terms, matches }: { query: SearchQuery; terms: Term[]; matches: (line: string) => boolean },
    found: Found[],
  ) {
    this.#ask = ask;
    this.#query = query;
    this.#terms = termsWithinLimits(terms);
    this.#matches = matches;
    this.#found = found;
  }

  async run(ranges: Unsearched[]): Promise<SearchResult> {
    const queue = ranges.filter(({ conversation }) => this.#query.has !== 'calls' || !isGroup(conversation));
    const work = async (): Promise<void> => {
      for (let range = queue.shift(); range; range = queue.shift()) {
        try {
          await this.#scan(range);
        } catch (error) {
          const { code } = asError(error);
          if (code === 'PERMISSION_DENIED') continue; // The user is only invited.
          this.#isComplete = false;
          if (code !== 'UNAVAILABLE') queue.length = 0; // Only a shard's failure spares the other conversations.
        }
      }
    };
    await Promise.all(Array.from({ length: parallelScans }, work));
    return { found: this.#found, isComplete: this.#isComplete };
  }

  async #scan({ conversation, afterSeq, beforeSeq, hidden }: Unsearched): Promise<void> {
    const { limit, has, from, before = Infinity, cursor, sinceMs = 0, untilMs = Infinity } = this.#query;
    const endMs = Math.min(untilMs, newestMsOf(cursor) + 1);
    const end = Math.min(before || Infinity, beforeSeq || Infinity);
    // The steps of a call come after its invitation and from both users, so the server must not apply these bounds.
    const bounds = has !== 'calls' && {
      sender: BigInt(from ?? 0),
      untilMs: endMs === Infinity ? 0n : BigInt(endMs),
      beforeSeq: end === Infinity ? 0n : BigInt(end),
    };
    const search = create(SearchSchema, {
      conversation: idBytes(conversation),
      terms: this.#terms.map(({ text, users }) => ({ text, users: users.map(BigInt) })),
      has: has ? kinds[has] : Search_Has.ANYTHING,
      afterSeq: BigInt(Math.max(afterSeq, clearedUpTo(hidden))),
      limit: Math.min(limit, pageMatches),
      ...bounds,
    });
    const isWanted = ({ seq, timeMs, sender }: Event): boolean =>
      seq < end &&
      timeMs < endMs &&
      (from ?? String(sender)) === String(sender) &&
      hiddenFrom(hidden, Number(seq)) === undefined;
    const steps: Event[] = [];
    do {
      // Once there are enough results, older messages no longer matter.
      search.sinceMs = this.#found[limit - 1]?.events[0]?.timeMs ?? BigInt(sinceMs);
      const page = await this.#ask(search);
      const events = page.matches.flatMap(({ message, edit }) => [message, edit].filter((one) => one !== undefined));
      const found = searchablesOf([...steps, ...events])
        .filter(({ events: [message], line }) => isWanted(message) && this.#matches(line))
        .map((one) => ({ conversation, events: one.events }))
        .filter((one) => cursor === undefined || cursorOf(one) < cursor);
      steps.push(...events.filter(({ about }) => isCallStep(about?.kind)));
      this.#found = mergeFound(this.#found, found, limit);
      search.beforeSeq = page.nextBeforeSeq;
      search.historyEpoch = page.historyEpoch;
    } while (search.beforeSeq !== 0n);
  }
}
