// Finds messages by number, for drafts, quotes and notifications that refer to one.
import type { Conversation, Message } from '@chasqui/client';

// True if the message was deleted, for everyone or for this user, has expired, or was lost in a server restore.
export function isErased({ content, conversation, number, isLost }: Message): boolean {
  return isLost || content.kind === 'deleted' || content.kind === 'expired' || conversation.isHidden(number ?? -1);
}

// Resolves to undefined if the message is hidden or is not available to this user.
export async function findMessage(conversation: Conversation, number: number): Promise<Message | undefined> {
  if (conversation.isHidden(number)) return undefined;
  const found =
    conversation.messages.get(number) ??
    (await conversation.history({ before: number + 1, limit: 1, reactions: false }))[0];
  return found?.number === number ? found : undefined;
}

export async function isErasedAt(conversation: Conversation, number: number): Promise<boolean> {
  const found = await findMessage(conversation, number);
  return found ? isErased(found) : conversation.isHidden(number);
}
