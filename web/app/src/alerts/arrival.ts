// Collects the facts of decision.ts from a message. Call it in the `message` listener.
import type { Message } from '@chasqui/client';

import type { Arrival } from './decision.js';

// As in core/shard/push_queue.cc: a timer or a deleted message may precede the first message of a request.
const requestEventsMax = 4;

function isSilent({ content }: Message): boolean {
  return ['timer', 'change', 'deleted', 'expired'].includes(content.kind);
}

function requestOf({ conversation, number = 0 }: Message): Arrival['request'] {
  if (!conversation.isRequest) return 'none';
  const hasEarlier = [...conversation.messages].some(([earlier, message]) => earlier < number && !isSilent(message));
  return hasEarlier || number > requestEventsMax ? 'later' : 'first';
}

export function arrivalOf(message: Message): Arrival {
  const { conversation, from, isMine, mentionsMe, number = 0 } = message;
  return {
    kind: isSilent(message) ? 'silent' : 'message',
    timeMs: message.time.getTime(),
    isMine,
    isRead: number <= conversation.readElsewhere,
    isSenderBlocked: conversation.account.conversations.some((one) => one.isBlocked && one.other?.id === from.id),
    mentionsMe,
    disappears: message.disappears !== undefined,
    request: requestOf(message),
  };
}
