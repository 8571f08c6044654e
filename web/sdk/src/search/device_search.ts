// Decides which part of a search the archive can answer, and asks the server for the rest.
import type { Archive } from '../storage/archive.js';
import { folded, searchTerms } from '../base/folded.js';
import { completeAbove } from '../chat/gaps.js';
import type { Search, SearchPage } from '../gen/proto/client_pb.js';
import type { ConversationState, SearchQuery, SearchResult } from '../device/news.js';
import { isEmptyQuery } from './search.js';
import { hasTerms, textsOf, type Term } from './search_block.js';
import { ServerSearch, type Unsearched } from './server_search.js';

export interface SearchHost {
  readonly archive: Archive | undefined;
  readonly user: string;
  connection(): { isOnline: boolean; isSynced: boolean };
  // Resolves once the device is online, or also synced.
  until(state: 'online' | 'synced'): Promise<void>;
  conversations(): ConversationState[];
  // The names by which a mention may be displayed. A user can have several.
  people(): { id: string; name: string }[];
  ask(search: Search): Promise<SearchPage>;
}

function termsOf(words: string, people: ReturnType<SearchHost['people']>): Term[] {
  const names = people.map(({ id, name }) => ({ id, text: folded(name) }));
  return searchTerms(words).map((text) => ({
    text,
    users: names.filter((one) => one.text.includes(text)).map(({ id }) => id),
  }));
}

export async function searchDevice(host: SearchHost, query: SearchQuery): Promise<SearchResult> {
  const { user } = host;
  const archive = host.archive?.search && host.archive;
  if (isEmptyQuery(query)) return { found: [], isComplete: true };
  // Without an archive, nothing can be found before the device knows its conversations.
  if (!host.archive && !query.isLocal) await host.until(query.conversation ? 'online' : 'synced');
  const { isOnline, isSynced } = host.connection();
  const terms = termsOf(query.words, host.people());
  const states = host.conversations(); // read first, because the archive grows meanwhile
  const hidden = new Map(states.map((state) => [state.conversation, state.hidden]));
  const ranges = (query.conversation ? [query.conversation] : [...hidden.keys()]).flatMap(
    (conversation): Unsearched[] => {
      const { gaps, lastEventSeq = 0 } = archive?.conversation(conversation) ?? {};
      const [all, top] = [{ conversation, hidden: hidden.get(conversation) ?? [] }, completeAbove(gaps)];
      if (top > 0) return [{ ...all, afterSeq: 0, beforeSeq: isSynced ? top + 1 : 0 }];
      return archive && isSynced ? [] : [{ ...all, afterSeq: lastEventSeq, beforeSeq: 0 }];
    },
  );
  // A gap may edit or delete the stored messages below it.
  const above = (id: string): number => (isOnline ? completeAbove(archive?.conversation(id)?.gaps) : 0);
  const found = (await archive?.search?.(query, { terms, user, above })) ?? [];
  if (ranges.length === 0 && isSynced) return { found, isComplete: true };
  if (!isOnline || query.isLocal) return { found, isComplete: false };

  const texts = terms.map(textsOf);
  const matches = (line: string): boolean => hasTerms(texts, line);
  const result = await new ServerSearch((request) => host.ask(request), { query, terms, matches }, found).run(ranges);
  // Until it has synced, the device may lack conversations, and the edits and deletions of its stored messages.
  const isCurrent = isSynced || (!archive && query.conversation !== undefined);
  return { found: result.found, isComplete: result.isComplete && isCurrent };
}
