// Groups a message's reactions for the buttons below it and for the list of who reacted.
import type { Message, Person } from '@chasqui/client';

export function reactionsByEmoji({ reactions }: Message): Map<string, Person[]> {
  const groups = new Map<string, Person[]>();
  for (const { from, text } of reactions) groups.set(text, [...(groups.get(text) ?? []), from]);
  return groups;
}
