// Starts a chat with a contact, a username, a pasted link or a user from the directory.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { isCalled } from '../called.js';
import { conversations } from '../chat_list.js';
import { language, texts } from '../i18n.js';
import { hasLeft, isOwnNotes, titleOf } from '../people.js';
import { attempt, parseAddress, sheet, show, showPerson } from '../place.js';
import { account } from '../session.js';
import { Avatar, Name } from '../views/avatar.js';
import { Dialog } from '../views/dialog.js';
import { DirectoryResults, useDirectory } from '../views/directory.js';
import { Icon } from '../views/icon.js';
import { Rows } from '../views/rows.js';
import { watchNames } from '../watch.js';
import { AddressRow, goTo } from './found.js';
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
  const people = useDirectory(words)?.filter(({ id }) => !known.some(({ other }) => other?.id === id));
  return (
    <Dialog title={t.newChat} kind="new-chat">
      <form
        class="form"
        onSubmit={(event) => {
          event.preventDefault();
          goTo(words, known, people ?? []);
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
          <button type="button" class="button" onClick={() => attempt(showPerson(account().me.handle))}>
            <Icon name="edit" /> {texts.value.notesToSelf}
          </button>
        </div>
      )}
      <AddressRow words={words} known={known} />
      {known.length > 0 && (
        <Rows
          items={known}
          keyOf={({ id }) => id}
          rem={3.75}
          label={texts.value.conversations}
          render={(one, tabIndex) => (
            <button type="button" class="row" tabIndex={tabIndex} onClick={() => show(one)}>
              <Avatar conversation={one} size="small" />
              <span>{one.other ? <Name person={one.other} /> : <bdi class="name">{titleOf(one)}</bdi>}</span>
            </button>
          )}
        />
      )}
      <DirectoryResults people={people} choose={({ handle }) => attempt(showPerson(handle))} />
      {known.length === 0 && people?.length === 0 && !parseAddress(words) && <p class="nothing">{t.howToFind}</p>}
    </Dialog>
  );
}
