// Shows the number of unread chats in the page's title, and the number of unread messages on the app's icon.
import type { Account, Conversation } from '@chasqui/client';

import { isUnread } from '../chat_list.js';
import { listVersion } from '../session.js';
import { appName, setBadge } from './display.js';

function countsInTitle(conversation: Conversation): boolean {
  const { unreadMentions, isBlocked, isInvitation, settings } = conversation;
  if (isBlocked) return false;
  return settings.isMuted ? settings.allowsMentions && unreadMentions > 0 : isUnread(conversation) || isInvitation;
}

export function unreadChats({ conversations }: Account): Conversation[] {
  return conversations.filter(countsInTitle);
}

// Counts as the server does for a push, so that the number does not jump when the page opens.
function badgeOf({ conversations }: Account): number {
  return conversations
    .filter(({ unread, isBlocked, isRequest, settings }) => unread > 0 && !isBlocked && !isRequest && !settings.isMuted)
    .reduce((sum, { unread }) => sum + unread, 0);
}

// Until the page has synced, the count from the last push is more recent than its own.
export function updateBadge(account: Account): void {
  if (account.isSynced) void setBadge(badgeOf(account));
}

// Returns the function that stops following.
export function followUnreadCount(account: Account): () => void {
  const stop = listVersion.subscribe(() => {
    const chats = unreadChats(account).length;
    document.title = chats > 0 ? `(${String(chats)}) ${appName}` : appName;
    updateBadge(account);
  });
  return () => {
    stop();
    document.title = appName;
  };
}
