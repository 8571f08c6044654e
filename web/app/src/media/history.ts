// Walks through a bounded part of a conversation's history.
import type { Conversation, Message } from '@chasqui/client';

export type Direction = -1 | 1; // towards older or newer messages

const limit = 100;
const pagesMax = 20;

// Yields the messages beyond number `start`, nearest first. Without `start`, it begins after the newest message.
export async function* walkHistory(
  conversation: Conversation,
  direction: Direction,
  start?: number,
): AsyncGenerator<Message> {
  if (direction > 0 && start === undefined) return;
  for (let pages = 0, at = start; pages < pagesMax; pages++) {
    const page = await conversation.history({
      ...(direction > 0 ? { after: at } : { before: at }),
      limit,
      reactions: false,
    });
    if (direction < 0) page.reverse();
    yield* page;
    if (page.length < limit) return;
    at = page.at(-1)?.number;
  }
}
