// Who somebody is, as a picture and in letters.
import type { Conversation, Group, Person } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';

import { accountTexts } from '../account/texts.js';
import { faceOf, faceOfGroup, profileOf } from '../faces.js';
import { isOwnNotes, nameOf, shownHandle, titleOf } from '../people.js';
import { watchNames } from '../watch.js';
import { Icon } from './icon.js';

const hues = 8; // style/avatar.css has a colour for each

function hueOf(id: string): number {
  let sum = 0;
  for (const letter of id) sum = (sum * 31 + letter.charCodeAt(0)) % 9_973;
  return sum % hues;
}
// The class that gives a person's name the hue of their avatar.
export function senderClass({ id }: Person): string {
  return `sender-${String(hueOf(id))}`;
}
function initials(name: string): string {
  const words = name.split(/[\s_.()[\]"“«]+/).filter(Boolean);
  const letters = words.length > 1 ? [words[0], words.at(-1)] : [words[0]];
  return letters.map((word) => [...(word ?? '')][0]?.toLocaleUpperCase() ?? '').join('');
}

export function Face({ person, size = '' }: { person: Person; size?: string }): JSX.Element {
  watchNames();
  useEffect(() => profileOf(person)?.follow(), [person]);
  const face = faceOf(person).value;
  return (
    <span class={`avatar hue-${String(hueOf(person.id))} ${size}`} aria-hidden="true">
      {face ? <img src={face} alt="" /> : initials(nameOf(person))}
    </span>
  );
}

// Like a small Face, but it does not fetch the picture.
export function Initials({ person }: { person: Person }): JSX.Element {
  return (
    <span class={`avatar hue-${String(hueOf(person.id))} small`} aria-hidden="true">
      {initials(nameOf(person))}
    </span>
  );
}

export function KindBadge({ person }: { person: Person | undefined }): JSX.Element | null {
  watchNames();
  if (person?.isGuest) return <span class="guest">{accountTexts().guest}</span>;
  return person?.isBot ? <span class="bot">{accountTexts().bot}</span> : null;
}

export function StatusBadge({ person }: { person: Person | undefined }): JSX.Element | null {
  watchNames();
  return person?.status ? <span class="account-status">{accountTexts().status[person.status]}</span> : null;
}

export function Avatar({ conversation, size = '' }: { conversation: Conversation; size?: string }): JSX.Element {
  watchNames();
  const { other } = conversation;
  if (other && !isOwnNotes(conversation)) return <Face person={other} size={size} />;
  const face = other ? undefined : faceOfGroup(conversation as Group);
  const letters = other ? <Icon name="pin" /> : initials(titleOf(conversation)) || <Icon name="group" />;
  return (
    <span class={`avatar hue-${String(hueOf(conversation.id))} ${size}`} aria-hidden="true">
      {face ? <img src={face} alt="" /> : letters}
    </span>
  );
}

// The name that somebody has taken, and the handle that is theirs alone.
export function Name({ person }: { person: Person }): JSX.Element {
  watchNames();
  return (
    <>
      <bdi class="name">{nameOf(person)}</bdi>
      <KindBadge person={person} />
      <StatusBadge person={person} />
      {person.name && (
        <span class="handle">
          <bdi>@{shownHandle(person)}</bdi>
        </span>
      )}
    </>
  );
}
