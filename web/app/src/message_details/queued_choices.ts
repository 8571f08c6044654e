// Applies the user's queued reaction or vote to those of a message, so that the next press builds on it.
// A refusal removes it from the queue, which undoes it here.
import type { Message, PendingAction } from '@chasqui/client';
import { computed } from '@preact/signals';

import { pending } from '../results/state.js';

// It stays undefined while only messages are queued, so sending one renders no other message again.
const queued = computed(() => {
  const choices = pending.value.filter(({ action }) => action === 'reaction' || action === 'vote');
  return choices.length > 0 ? choices : undefined;
});

export function queuedChoice(
  { conversation, number }: Message,
  action: 'reaction' | 'vote',
): PendingAction | undefined {
  return queued.value?.findLast(
    (one) => one.action === action && one.conversation === conversation && one.number === number,
  );
}

export function reactionsOf(message: Message): Message['reactions'] {
  const text = queuedChoice(message, 'reaction')?.emoji;
  if (text === undefined) return message.reactions;
  const { me } = message.conversation.account;
  return [...message.reactions.filter(({ from }) => from !== me), ...(text ? [{ from: me, text }] : [])];
}

export function votesOf(message: Message): Message['votes'] {
  const options = queuedChoice(message, 'vote')?.options;
  if (!options) return message.votes;
  const { me } = message.conversation.account;
  return [...message.votes.filter(({ from }) => from !== me), ...(options.length > 0 ? [{ from: me, options }] : [])];
}
