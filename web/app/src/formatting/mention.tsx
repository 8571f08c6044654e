// A mention of a person in a message.
//
// Its text is always the username, so that a copied selection still mentions the person. The style sheet displays the
// name instead, and without "@", which therefore always introduces a real username or @everyone.
import type { Message, Person } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';

import type { MentionProps } from '../chat_view/formatted_text.js';
import { profileOf } from '../faces.js';
import { showContact } from '../place.js';
import { watchNames } from '../watch.js';
import { mentionName } from './mention_names.js';

const nobody: Person[] = [];

// Returns the people whom the message mentions, and renders the calling view again when their usernames arrive.
export function useMentioned(message: Message | undefined): Person[] {
  const ids = message?.mentions ?? [];
  const people = message && ids.length > 0 ? ids.map((id) => message.conversation.account.person(BigInt(id))) : nobody;
  if (people.some(({ handle }) => handle.startsWith('#'))) watchNames();
  useEffect(() => {
    const stops = people.map((person) => profileOf(person)?.follow());
    return () => stops.forEach((stop) => stop?.());
  }, [ids.join()]);
  return people;
}

export function Mention({ person, conversation, children }: MentionProps): JSX.Element {
  const name = mentionName(person);
  const isMe = person.id === conversation.account.me.id;
  return (
    <button
      type="button"
      class={`mention ${isMe ? 'is-me' : ''}`}
      data-name={name}
      dir={name ? undefined : 'ltr'}
      onClick={() => showContact(person)}
    >
      <span>{children}</span>
    </button>
  );
}
