// Remembers where the user was reading in each chat, and how far each list was scrolled, until the page is reloaded.
import type { Account, Conversation, Message } from '@chasqui/client';

const chatsMax = 100; // The chat that was left longest ago is forgotten first.

export interface ReadingPlace {
  message: Message; // the topmost message on the screen
  // The lower edge of its row in the window. Unlike the upper edge, it does not depend on a heading above the message.
  bottomPx: number;
}

interface Memory {
  chats: Map<Conversation, ReadingPlace>;
  lists: Map<string, number>;
}

const memories = new WeakMap<Account, Memory>();

function memoryOf(account: Account): Memory {
  const memory: Memory = memories.get(account) ?? { chats: new Map(), lists: new Map() };
  memories.set(account, memory);
  return memory;
}

// Without a place, the chat next opens at its first unread message or its end.
export function rememberPlace(conversation: Conversation, place: ReadingPlace | undefined): void {
  const { chats } = memoryOf(conversation.account);
  chats.delete(conversation);
  if (place) chats.set(conversation, place);
  const [oldest] = chats.keys();
  if (oldest && chats.size > chatsMax) chats.delete(oldest);
}

export function placeIn(conversation: Conversation): ReadingPlace | undefined {
  const place = memoryOf(conversation.account).chats.get(conversation);
  return place?.message.isLost ? undefined : place; // A restored server gives its number to another message.
}

// The scroll offsets in pixels, by the name of the list. The names must come from a fixed set.
export function listOffsets(account: Account): Map<string, number> {
  return memoryOf(account).lists;
}
