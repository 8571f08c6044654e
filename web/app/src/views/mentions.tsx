// Suggests the members of a group while the user types "@" and the beginning of a name or username.
import { folded, type Group, type Person } from '@chasqui/client';

import { mentionTrigger } from '../composer/triggers.js';
import { writingTexts } from '../composer/texts.js';
import { may } from '../groups/rights.js';
import { texts } from '../i18n.js';
import type { Timeline } from '../timeline.js';
import { watchNames } from '../watch.js';
import { Face, Name } from './avatar.js';
import { Icon } from './icon.js';
import { suggestionsMax, type Offer } from './suggestions.js';

// The people whose username or a word of whose name or nickname begins with `word`. The latest senders come first.
function matchingPeople(word: string, timeline: Timeline): Person[] {
  const wanted = folded(word);
  const group = timeline.conversation as Group;
  const members = group.knownInfo?.members.map(({ person }) => person);
  const senders = timeline.messages.value.map(({ from }) => from).reverse();
  const people = new Set([...senders.filter((one) => members?.includes(one) ?? true), ...(members ?? [])]);
  people.delete(group.account.me);
  const matches = (person: Person): boolean =>
    !person.handle.startsWith('#') && // The username is not known yet.
    (person.handle.startsWith(wanted) ||
      folded(`${person.name} ${person.nickname ?? ''}`)
        .split(/\s+/)
        .some((part) => part.startsWith(wanted)));
  return [...people].filter(matches).slice(0, suggestionsMax);
}

// Comes after the people, so that Enter does not alert the whole group by accident. A member with that username wins.
function everyoneOffer(word: string, { conversation }: Timeline, people: Person[]): Offer['suggestions'] {
  const matches = 'everyone'.startsWith(word.toLowerCase()) && !people.some(({ handle }) => handle === 'everyone');
  if (!matches || !may(conversation, 'mentionEveryone')) return [];
  const view = (
    <>
      <span class="avatar hue-5 small" aria-hidden="true">
        <Icon name="group" />
      </span>
      <span>
        <bdi dir="ltr">@everyone</bdi> <small>{writingTexts().alertsEveryone}</small>
      </span>
    </>
  );
  return [{ text: '@everyone ', view }];
}

// `before` is the text before the caret.
export function mentionOffer(timeline: Timeline, before: string): Offer | undefined {
  const trigger = timeline.conversation.isGroup ? mentionTrigger(before) : undefined;
  if (!trigger) return undefined;
  watchNames();
  const people = matchingPeople(trigger.word, timeline);
  const suggestions = [
    ...people.map((person) => ({
      text: `@${person.handle} `,
      view: (
        <>
          <Face person={person} size="small" />
          <span>
            <Name person={person} />
          </span>
        </>
      ),
    })),
    ...everyoneOffer(trigger.word, timeline, people),
  ];
  return {
    ...trigger,
    label: texts.value.mention,
    status: people.length > 0 ? texts.value.people(people.length) : writingTexts().alertsEveryone,
    isComplete: suggestions.some(({ text }) => text === `@${trigger.word.toLowerCase()} `),
    suggestions,
  };
}
