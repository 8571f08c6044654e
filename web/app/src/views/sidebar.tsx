// The conversations, and the one field by which people, groups and words are found.
import type { JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';

import { conversations } from '../chat_list.js';
import { texts } from '../i18n.js';
import { useLayer } from '../layers.js';
import { Folders } from '../organize/folders.js';
import { Found, goTo } from '../organize/found.js';
import { organizeTexts } from '../organize/texts.js';
import { sheet } from '../place.js';
import { NotificationOffer } from '../push/offer.js';
import { searchWords } from '../search.js';
import { connection } from '../session.js';
import { Icon, IconButton } from './icon.js';
import { StorageHint } from './storage_hint.js';

export function Sidebar(): JSX.Element {
  const t = texts.value;
  const words = searchWords.value;
  const setWords = (typed: string): void => void (searchWords.value = typed);
  useLayoutEffect(() => () => setWords(''), []);
  useLayer(words !== '', () => setWords(''));
  return (
    <nav class="sidebar" aria-label={t.conversations}>
      <header class="bar">
        <h1>
          Chasqui
          {!connection.value.isOnline && <small role="status">{t.offline}</small>}
        </h1>
        <button type="button" class="button main" onClick={() => (sheet.value = { kind: 'newChat' })}>
          <Icon name="newChat" /> {organizeTexts().newChat}
        </button>
        <IconButton
          icon="group"
          label={t.newGroup}
          onClick={() => {
            sheet.value = { kind: 'newGroup' };
          }}
        />
        <IconButton icon="gear" label={t.settings} onClick={() => (sheet.value = { kind: 'settings' })} />
      </header>
      <div class="find">
        <Icon name="search" />
        <input
          type="search"
          aria-label={t.findLabel}
          placeholder={t.find}
          value={words}
          autocomplete="off"
          autocapitalize="none"
          onInput={(event) => {
            setWords(event.currentTarget.value);
          }}
          onKeyDown={(event) => {
            if (event.key === 'Escape') setWords('');
            if (event.key !== 'Enter') return;
            event.preventDefault(); // otherwise this key also presses a button of the dialog that it opens
            if (goTo(words, conversations('known'))) setWords('');
          }}
        />
      </div>
      {words.trim() ? (
        <Found
          words={words}
          done={() => {
            setWords('');
          }}
        />
      ) : (
        <Folders />
      )}
      {words === '' && <NotificationOffer otherwise={<StorageHint />} />}
    </nav>
  );
}
