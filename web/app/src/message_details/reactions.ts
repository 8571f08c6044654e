// Groups a message's reactions for the buttons below it and for the list of who reacted.
import type { Message, Person } from '@chasqui/client';

import { reactionsOf } from './queued_choices.js';

export function reactionsByEmoji(message: Message): Map<string, Person[]> {
  const groups = new Map<string, Person[]>();
  for (const { from, text } of reactionsOf(message)) groups.set(text, [...(groups.get(text) ?? []), from]);
  return groups;
}
