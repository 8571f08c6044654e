// Chooses the person whose messages a search lists.
import type { Conversation, Group, Person } from '@chasqui/client';
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';

import { isPersonCalled } from '../called.js';
import { conversations } from '../chat_list.js';
import { isTouched } from '../composer/field.js';
import { texts } from '../i18n.js';
import { account } from '../session.js';
import { Face } from '../views/avatar.js';
import { closeSheet, Dialog } from '../views/dialog.js';
import { DirectoryResults, usePeople } from '../views/directory.js';
import { Rows } from '../views/rows.js';
import { Identity } from './person_row.js';
import { findTexts } from './texts.js';

const groupsMax = 100; // The members of less recent groups are found by their username, or in the directory.

// The loaded messages add former members.
function peopleOf(chats: Conversation[]): Person[] {
  const groups = chats.filter(({ isGroup }) => isGroup).slice(0, groupsMax) as Group[];
  const partners = chats.flatMap(({ other }) => other ?? []);
  const members = groups.flatMap(({ knownInfo }) => knownInfo?.members.map(({ person }) => person) ?? []);
  const senders = groups.flatMap(({ messages }) =>
    [...messages.values()].filter(({ content }) => content.kind !== 'change').map(({ from }) => from),
  );
  // The device has fetched the name of everybody whose message it has shown.
  const people = [...new Set([account().me, ...partners, ...senders, ...members])];
  return people.filter(({ handle }) => !handle.startsWith('#'));
}

interface Props {
  conversation: Conversation | undefined;
  choose: (person: Person) => void;
}

export function SenderDialog({ conversation, choose }: Props): JSX.Element {
  const t = findTexts();
  const [words, setWords] = useState('');
  const all = useMemo(() => peopleOf(conversation ? [conversation] : conversations('known')), [conversation]);
  const known = all.filter(isPersonCalled(words));
  const found = usePeople(conversation?.other ? '' : words, (person) => !known.includes(person));
  const finish = (person: Person | undefined): void => {
    if (!person) return;
    closeSheet();
    choose(person);
  };
  return (
    <Dialog title={t.sentBy} kind="picker">
      <input
        type="search"
        aria-label={t.nameOrUsername}
        placeholder={t.nameOrUsername}
        autocomplete="off"
        autocapitalize="none"
        autofocus={!isTouched.matches}
        value={words}
        onInput={({ currentTarget }) => setWords(currentTarget.value)}
        onKeyDown={(event) => {
          if (event.key !== 'Enter') return;
          event.preventDefault();
          finish(known[0] ?? found.people[0]);
        }}
      />
      {known.length > 0 && (
        <Rows
          items={known}
          keyOf={({ id }) => id}
          rem={3.75}
          label={t.people}
          render={(person, tabIndex) => (
            <button type="button" class="row" tabIndex={tabIndex} onClick={() => finish(person)}>
              <Face person={person} size="small" />
              <span class="identity">
                <Identity person={person} />
              </span>
            </button>
          )}
        />
      )}
      <DirectoryResults found={found} choose={finish} />
      {known.length + found.people.length === 0 && found.isComplete && (
        <p class="nothing">{texts.value.nothingFound}</p>
      )}
    </Dialog>
  );
}
