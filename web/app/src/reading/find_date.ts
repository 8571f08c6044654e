// Finds a point in time in a chat by binary search. Message times never decrease as their numbers increase.
import type { Conversation, Message } from '@chasqui/client';

// Returns the first visible message at or after `time`. With n events, it reads at most log2(n) + 2 messages.
export async function firstMessageSince(
  conversation: Pick<Conversation, 'history'>,
  time: Date,
): Promise<Message | undefined> {
  let [found] = await conversation.history({ limit: 1, changes: true, reactions: false });
  if (!found || found.time < time) return undefined;
  // Messages below `low` are too early, and `found` is the first one from `high` on. Reactions, edits and hidden
  // messages leave gaps in the numbers.
  for (let low = 1, high = found.number ?? 0; low < high;) {
    const middle = Math.floor((low + high) / 2);
    const [next] = await conversation.history({ after: middle - 1, limit: 1, changes: true, reactions: false });
    if (next && next.time < time) {
      low = (next.number ?? middle) + 1;
    } else {
      found = next ?? found;
      high = middle;
    }
  }
  return found;
}
