// Decides which conversations the chat list shows, and in which order.
import type { Account, Conversation } from '@chasqui/client';

import { listedReaction } from './alerts/arrival.js';
import { drafts } from './composer/draft.js';
import { allEntries } from './composer/outbox.js';
import { hasLeft } from './people.js';
import { chatList, listVersion } from './session.js';

// A draft or an unsent message keeps a deleted chat in the list.
export function isRemoved({ id, settings }: Conversation): boolean {
  return settings.isDeleted && !drafts.get(id) && !allEntries().some(({ conversation }) => conversation === id);
}

export function isUnread({ unread, settings }: Conversation): boolean {
  return unread > 0 || settings.isMarkedUnread;
}

// The SDK also lists a group that the user has only tried to join. It has neither a name nor a message.
function isKnownGroup({ isGroup, name }: Conversation): boolean {
  return isGroup && name !== '';
}

function activityMs(conversation: Conversation): number | undefined {
  return (
    listedReaction.peek()?.(conversation)?.timeMs ??
    conversation.lastActivity?.getTime() ??
    allEntries().findLast((entry) => entry.conversation === conversation.id)?.timeMs ??
    drafts.get(conversation.id)?.updatedMs
  );
}

// Blocked people are listed in the settings.
function isListed(one: Conversation): boolean {
  if (one.isBlocked || (isRemoved(one) && (one.isRequest || hasLeft(one)))) return false;
  return one.isRequest || one.isInvitation || isKnownGroup(one) || activityMs(one) !== undefined;
}

// Returns a function that stops following.
export function followChatList(account: Account): () => void {
  const list = account.chatList({ filter: isListed, timeOf: activityMs });
  chatList.value = list;
  list.on('change', () => listVersion.value++);
  const stops = [account.on('erased', () => list.update()), listedReaction.subscribe(() => list.update())];
  return () => {
    for (const stop of stops) stop();
    list.close();
  };
}

// Message requests and invitations have their own list. 'known' includes archived chats, and deleted ones to which the
// user can still write.
export function conversations(of: 'known' | 'requests'): Conversation[] {
  const all = chatList.value?.snapshot.conversations ?? [];
  return all.filter((one) => (of === 'requests') === (one.isRequest || one.isInvitation));
}
