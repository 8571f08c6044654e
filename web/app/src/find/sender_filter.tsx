// The controls that limit a search to the messages of one person.
import type { Conversation, Person } from '@chasqui/client';
import type { JSX } from 'preact';

import { sheet } from '../place.js';
import { IconButton } from '../views/icon.js';
import { Chip, Identity } from './person_row.js';
import { findTexts } from './texts.js';

interface ButtonProps {
  conversation?: Conversation;
  choose: (person: Person) => void;
}

export function SenderButton({ conversation, choose }: ButtonProps): JSX.Element {
  const open = (): void => void (sheet.value = { kind: 'sender', conversation, choose });
  return <IconButton icon="sender" label={findTexts().bySender} onClick={open} />;
}

export function SenderChip({ person, remove }: { person: Person | undefined; remove: () => void }): JSX.Element | null {
  const t = findTexts();
  if (!person) return null;
  return (
    <ul class="chips sender-filter">
      <Chip removal={t.anySender} remove={remove}>
        <span class="row-prefix">{t.from} </span>
        <Identity person={person} />
      </Chip>
    </ul>
  );
}
