// Decides which conversations the chat list shows, and in which order.
import type { Conversation } from '@chasqui/client';

import { drafts } from './composer/draft.js';
import { allEntries } from './composer/outbox.js';
import { account } from './session.js';

// Newest first. Message requests and invitations have their own list, and blocked people are in the settings.
export function conversations(of: 'known' | 'requests'): Conversation[] {
  const unsentMs = new Map(allEntries().map(({ conversation, timeMs }) => [conversation, timeMs]));
  return account()
    .conversations.filter((one) => (of === 'requests') === (one.isRequest || one.isInvitation) && !one.isBlocked)
    .map((one) => ({
      one,
      timeMs: one.lastActivity?.getTime() ?? unsentMs.get(one.id) ?? drafts.get(one.id)?.updatedMs,
    }))
    .filter(({ one, timeMs }) => timeMs !== undefined || one.isGroup || one.isRequest)
    .sort((a, b) => (b.timeMs ?? 0) - (a.timeMs ?? 0))
    .map(({ one }) => one);
}
