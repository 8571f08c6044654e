// Starts a chat with a contact, a username, a pasted link or a user from the directory.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { isCalled } from '../called.js';
import { conversations } from '../chat_list.js';
import { language, texts } from '../i18n.js';
import { hasLeft, isOwnNotes, titleOf } from '../people.js';
import { parseAddress, sheet, show, showPerson } from '../place.js';
import { attempt } from '../results/report.js';
import { account } from '../session.js';
import { Avatar, Name } from '../views/avatar.js';
import { Dialog } from '../views/dialog.js';
import { DirectoryResults, hasDirectory, usePeople } from '../views/directory.js';
import { Icon } from '../views/icon.js';
import { Rows } from '../views/rows.js';
import { watchNames } from '../watch.js';
import { AddressRow, isExplicitAddress, isNotAmong, openAddress } from './found.js';
import { organizeTexts } from './texts.js';

export function NewChat(): JSX.Element {
  watchNames();
  const t = organizeTexts();
  const [words, setWords] = useState('');
  const collator = new Intl.Collator(language.value);
  const known = conversations('known')
    .filter((one) => !hasLeft(one) && !isOwnNotes(one))
    .filter(isCalled(words))
    .sort((a, b) => collator.compare(titleOf(a), titleOf(b)));
  const found = usePeople(words, isNotAmong(known), true);
  // Enter opens what the user has spelled out, or else the first row. It waits for the directory before it takes a
  // plain word for a username.
  const openFirst = (): void => {
    const [chat, person] = [known[0], found.people[0]];
    if (isExplicitAddress(words)) openAddress(words);
    else if (chat) show(chat);
    else if (person) attempt(showPerson(person));
    else if (!found.isLoading || !hasDirectory()) openAddress(words);
  };
  return (
    <Dialog title={t.newChat} kind="picker new-chat">
      <form
        class="form"
        onSubmit={(event) => {
          event.preventDefault();
          if (words.trim()) openFirst();
        }}
      >
        <input
          type="search"
          aria-label={t.recipient}
          placeholder={t.recipient}
          autocomplete="off"
          autocapitalize="none"
          autofocus
          value={words}
          onInput={({ currentTarget }) => setWords(currentTarget.value)}
        />
      </form>
      {!words.trim() && (
        <div class="buttons">
          <button type="button" class="button" onClick={() => (sheet.value = { kind: 'newGroup' })}>
            <Icon name="group" /> {texts.value.newGroup}
          </button>
          <button type="button" class="button" onClick={() => attempt(showPerson(account().me))}>
            <Icon name="edit" /> {texts.value.notesToSelf}
          </button>
        </div>
      )}
      {known.length > 0 && (
        <Rows
          items={known}
          keyOf={({ id }) => id}
          rem={3.75}
          label={texts.value.conversations}
          render={(one, tabIndex) => (
            <button type="button" class="row" tabIndex={tabIndex} onClick={() => show(one)}>
              <Avatar conversation={one} size="small" />
              <span class="identity">
                {one.other ? <Name person={one.other} /> : <bdi class="name">{titleOf(one)}</bdi>}
              </span>
            </button>
          )}
        />
      )}
      <DirectoryResults found={found} choose={(person) => attempt(showPerson(person))} />
      <AddressRow words={words} listed={[...known.map(({ other }) => other), ...found.people]} />
      {known.length + found.people.length === 0 && !found.isLoading && !parseAddress(words) && (
        <p class="nothing">{t.howToFind}</p>
      )}
    </Dialog>
  );
}
