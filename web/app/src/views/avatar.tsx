// Who somebody is, as a picture and in letters.
import type { Conversation, Group, Person } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { accountTexts } from '../account/texts.js';
import { hueOf, initials, senderClass } from '../chat_view/initials.js';
import { faceOf, faceOfGroup, profileOf } from '../faces.js';
import { isOwnNotes, labelOf, titleOf } from '../people.js';
import { watchNames } from '../watch.js';
import { Icon } from './icon.js';
import '../contacts/names.css';

export { senderClass };

export function Face({ person, size = '' }: { person: Person; size?: string }): JSX.Element {
  watchNames();
  useEffect(() => profileOf(person)?.follow(), [person]);
  const face = faceOf(person).value;
  return (
    <span class={`avatar hue-${String(hueOf(person.id))} ${size}`} aria-hidden="true">
      {face ? <img src={face} alt="" /> : initials(labelOf(person).name)}
    </span>
  );
}

// A small Face for long lists. Each picture costs a request, so it is fetched only when its row comes into sight.
export function LazyFace({ person }: { person: Person }): JSX.Element {
  const placeholder = useRef<HTMLSpanElement>(null);
  const [wasSeen, setSeen] = useState(false);
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => entries.some((one) => one.isIntersecting) && setSeen(true));
    if (placeholder.current) observer.observe(placeholder.current);
    return () => observer.disconnect();
  }, []);
  if (wasSeen) return <Face person={person} size="small" />;
  return (
    <span ref={placeholder} class={`avatar hue-${String(hueOf(person.id))} small`} aria-hidden="true">
      {initials(labelOf(person).name)}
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

// A person's label. `isPlain` leaves out the emphasis and the badges.
export function Name({ person, isPlain = false }: { person: Person; isPlain?: boolean }): JSX.Element {
  watchNames();
  const { name, username } = labelOf(person);
  return (
    <>
      <bdi class={isPlain ? undefined : 'name'}>{name}</bdi>
      {!isPlain && <KindBadge person={person} />}
      {!isPlain && <StatusBadge person={person} />}
      {username && (
        <span class="handle">
          <bdi>{username}</bdi>
        </span>
      )}
    </>
  );
}

export function Title({ conversation }: { conversation: Conversation }): JSX.Element {
  watchNames();
  const { other } = conversation;
  return other && !isOwnNotes(conversation) ? <Name person={other} /> : <bdi class="name">{titleOf(conversation)}</bdi>;
}
