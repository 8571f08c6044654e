// Decides whether a mention shows a display name, and puts those names into plain text.
import type { Conversation, Group, Message, Person } from '@chasqui/client';
import { computed, type ReadonlySignal } from '@preact/signals';

import { findSpans } from '../links.js';
import { watchNames } from '../watch.js';
import { distinctAmong } from './lookalikes.js';

const tests = new WeakMap<Conversation, ReadonlySignal<(person: Person) => boolean>>();

function membersOf(conversation: Conversation): Person[] | undefined {
  const { other, account } = conversation;
  return other ? [account.me, other] : (conversation as Group).knownInfo?.members.map(({ person }) => person);
}

// No name is distinct while a member or a member's name is unknown.
export function isDistinct(person: Person, conversation: Conversation): boolean {
  const test =
    tests.get(conversation) ??
    computed(() => {
      watchNames();
      const members = membersOf(conversation);
      return members?.every(({ handle }) => !handle.startsWith('#')) ? distinctAmong(members) : () => false;
    });
  tests.set(conversation, test);
  return test.value(person);
}

// Replaces each mention in `prose`, a part of the message's text, with the name that the bubble shows.
export function withMentionNames(prose: string, { conversation, mentions }: Message): string {
  if (mentions.length === 0) return prose;
  const people = mentions.map((id) => conversation.account.person(BigInt(id)));
  const handles = people.map(({ handle }) => handle);
  const named = people.filter((person) => isDistinct(person, conversation));
  let result = '';
  let end = 0;
  for (const span of named.length > 0 ? findSpans(prose, handles) : []) {
    const person = 'handle' in span && named.find(({ handle }) => handle === span.handle);
    if (!person) continue;
    result += `${prose.slice(end, span.start)}\u2068${person.name}\u2069`;
    end = span.end;
  }
  return result + prose.slice(end);
}
