// Loads the messages that the user has starred.
import type { Conversation } from './conversation.js';
import { asError } from '../base/error.js';
import type { Message } from './message.js';

// The server may refuse the history of a group that the user has left.
function ignoreInaccessible(error: unknown): Message[] {
  if (!['PERMISSION_DENIED', 'NOT_FOUND'].includes(asError(error).code)) throw error;
  return [];
}

// Returns the newest first. Removes the stars of deleted and expired messages, which would count against the limit.
export async function loadStarred(conversations: Conversation[]): Promise<Message[]> {
  const found: Message[] = [];
  for (const conversation of conversations) {
    const unstar: bigint[] = [];
    for (const number of conversation.settings.starred.reverse()) {
      const [message] = await conversation
        .history({ before: number + 1, limit: 1, reactions: false })
        .catch(ignoreInaccessible);
      if (message?.number !== number) continue;
      if (message.isStarred) found.push(message);
      else unstar.push(BigInt(number));
    }
    if (unstar.length > 0) await conversation.changeChat({ unstar });
  }
  return found.filter(({ isStarred }) => isStarred).sort((a, b) => b.time.getTime() - a.time.getTime());
}
