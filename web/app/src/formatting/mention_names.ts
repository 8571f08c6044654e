// Decides whether a mention shows a display name, and puts those names into plain text.
import type { Message, Person } from '@chasqui/client';

import { labelOf } from '../contacts/labels.js';
import { findSpans } from '../links.js';

// Returns undefined if the mention must show the username.
export function mentionName(person: Person): string | undefined {
  const { name, username } = labelOf(person);
  return username || !(person.name || person.nickname) ? undefined : name;
}

// Replaces each mention in `prose`, a part of the message's text, with the name that the bubble shows.
export function withMentionNames(prose: string, { conversation, mentions }: Message): string {
  if (mentions.length === 0) return prose;
  const people = mentions.map((id) => conversation.account.person(BigInt(id)));
  const handles = people.map(({ handle }) => handle);
  const named = people.filter(mentionName);
  let result = '';
  let end = 0;
  for (const span of named.length > 0 ? findSpans(prose, handles) : []) {
    const person = 'handle' in span && named.find(({ handle }) => handle === span.handle);
    if (!person) continue;
    result += `${prose.slice(end, span.start)}\u2068${labelOf(person).name}\u2069`;
    end = span.end;
  }
  return result + prose.slice(end);
}
