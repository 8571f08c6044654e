// The public side of a search: its options, and the conversion of the device's results to messages.
import type { Conversation } from '../chat/conversation.js';
import type { ConversationHost } from '../chat/conversation_host.js';
import { asError } from '../base/error.js';
import type { Message } from '../chat/message.js';
import type { SearchQuery, SearchResult } from '../device/news.js';
import type { MessageFilters } from './message_match.js';
import { cursorOf } from './search.js';

export interface SearchOptions extends MessageFilters {
  /** Searches only this conversation. */
  conversation?: Conversation;
  /** The maximum number of results. The default is 100. */
  limit?: number;
  /** Finds only messages with a lower number, for paging through one conversation. */
  before?: number | undefined;
  /** Searches only this device's store, which is quick enough for each keystroke. */
  local?: boolean | undefined;
}

export interface SearchPage {
  messages: Message[];
  /** The `cursor` of the next page, or undefined after the last page. */
  next: string | undefined;
  /**
   * False if matches may be missing, because the device is offline or still syncing, or because the server could not
   * search every conversation, for example after too many searches.
   */
  isComplete: boolean;
}

// The tab that holds the store may run an older version, which knows fewer filters and searches only the store.
async function find(host: ConversationHost, query: SearchQuery): Promise<SearchResult> {
  try {
    return await host.ask('findMessages', query);
  } catch (error) {
    const { has, from, cursor, sinceMs, untilMs } = query;
    if (asError(error).code !== 'UNIMPLEMENTED' || has === 'mentions' || (sinceMs ?? untilMs) !== undefined)
      throw error;
    const found = await host.ask(from !== undefined || cursor !== undefined ? 'searchPage' : 'search', query);
    return { found, isComplete: host.isSynced };
  }
}

export async function searchMessages(
  host: ConversationHost,
  conversationOf: (id: string) => Conversation,
  words: string,
  options: SearchOptions & { cursor?: string | undefined },
): Promise<SearchPage> {
  const { conversation, limit = 100, before, has, from, since, until, local, cursor } = options;
  const filters = { before, has, from: from?.id, sinceMs: since?.getTime(), untilMs: until?.getTime() };
  const query = { words, conversation: conversation?.id, limit: limit + 1, cursor, isLocal: local, ...filters };
  const { found, isComplete } = await host.restores.read(async () => {
    const result = await find(host, query);
    await host.learn(result.found.flatMap(({ events }) => events.map(({ sender }) => sender)));
    return result;
  });
  const last = found.length > limit ? found[limit - 1] : undefined;
  const messages = found.slice(0, limit).flatMap(({ conversation: id, events }) => {
    const where = conversationOf(id);
    const [message] = events.map((event) => where.take(event));
    return message && !where.isHidden(message.number ?? 0) ? [message] : [];
  });
  return { messages, next: last && cursorOf(last), isComplete };
}
