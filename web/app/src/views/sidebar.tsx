// The conversations, and the one field by which people, groups and words are found.
import type { Person } from '@chasqui/client';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { PausedIndicator } from '../alerts/paused.js';
import { hasFilter, SearchFilters, type Filters } from '../find/search_filters.js';
import { findTexts } from '../find/texts.js';
import { SenderButton, SenderChip } from '../find/sender_filter.js';
import { texts } from '../i18n.js';
import { useLayer } from '../layers.js';
import { Folders } from '../organize/folders.js';
import { Found, isExplicitAddress, openAddress } from '../organize/found.js';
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
  const [from, setFrom] = useState<Person>();
  const [filters, setFilters] = useState<Filters>(); // undefined while their controls are hidden
  const isFiltered = from !== undefined || hasFilter(filters ?? {});
  const field = useRef<HTMLInputElement>(null);
  const openFirst = useRef<() => void>(null);
  const reset = (): void => {
    searchWords.value = '';
    setFrom(undefined);
    setFilters(undefined);
  };
  useLayoutEffect(() => reset, []);
  useLayer(words !== '' || isFiltered, reset);
  // Only a link or an "@username" ends the search. A phone's Search key hides the keyboard, which covers the results.
  const onEnter = (): void => {
    if (!isFiltered && isExplicitAddress(words)) openAddress(words, () => searchWords.peek() === words && reset());
    else if (matchMedia('(pointer: coarse)').matches) field.current?.blur();
    else openFirst.current?.();
  };
  const filterBy = (person: Person | undefined): void => {
    setFrom(person);
    if (!person) field.current?.focus();
  };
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
      <PausedIndicator />
      <div class="find">
        <Icon name="search" />
        <input
          ref={field}
          type="search"
          aria-label={t.findLabel}
          placeholder={t.find}
          value={words}
          autocomplete="off"
          autocapitalize="none"
          onInput={(event) => {
            searchWords.value = event.currentTarget.value;
          }}
          onKeyDown={(event) => {
            if (event.key === 'Escape') reset();
            if (event.key !== 'Enter') return;
            event.preventDefault(); // otherwise this key also presses a button of the dialog that it opens
            onEnter();
          }}
        />
        <SenderButton choose={filterBy} />
        <IconButton icon="filter" label={findTexts().filters} onClick={() => setFilters(filters ? undefined : {})} />
      </div>
      {filters && <SearchFilters value={filters} change={setFilters} />}
      <SenderChip person={from} remove={() => filterBy(undefined)} />
      {words.trim() || isFiltered ? (
        <Found words={words} from={from} filters={filters ?? {}} openFirst={openFirst} done={reset} />
      ) : (
        <Folders />
      )}
      {words === '' && !isFiltered && <NotificationOffer otherwise={<StorageHint />} />}
    </nav>
  );
}
