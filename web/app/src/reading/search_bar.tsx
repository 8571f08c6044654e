// Search within the open chat. It starts at the newest match and steps through the older ones.
import { folded, type Message, type Person } from '@chasqui/client';
import type { JSX } from 'preact';
import { useLayoutEffect, useMemo, useState } from 'preact/hooks';

import { topModal } from '../covers.js';
import { PartialNotice } from '../find/partial_notice.js';
import { hasFilter, optionsOf, SearchFilters, type Filters } from '../find/search_filters.js';
import { findTexts } from '../find/texts.js';
import { SenderButton, SenderChip } from '../find/sender_filter.js';
import { region, texts } from '../i18n.js';
import { mediaTexts } from '../media/texts.js';
import { attempt } from '../results/report.js';
import { typingDelayMs } from '../search.js';
import type { Timeline } from '../timeline.js';
import { Icon, IconButton } from '../views/icon.js';
import { useMode } from './mode.js';
import { Results } from './results.js';
import { chatDialog, chatQuery, currentMatch } from './state.js';
import { readingTexts } from './texts.js';

// The results are not rendered, and load only as the user steps through them, so nobody reaches this bound.
const resultsMax = 100_000;

const field = (): HTMLInputElement | null => document.querySelector('.chat-search input');

export function openSearch(): void {
  chatQuery.value ??= '';
  field()?.focus();
  field()?.select();
}

function closeSearch(): void {
  chatQuery.value = undefined;
}

// Ctrl+F opens the search, because the browser's own finds only the rendered messages. A second press opens that one.
export function useSearchShortcut(): void {
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      const hasModifier = /Mac|iPhone|iPad/.test(navigator.userAgent) ? event.metaKey : event.ctrlKey;
      if (!hasModifier || event.altKey || event.shiftKey) return;
      const isF = /^[ -~]$/.test(event.key) ? event.key.toLowerCase() === 'f' : event.code === 'KeyF';
      if (!isF || event.target === field() || topModal.peek()) return;
      event.preventDefault();
      openSearch();
    };
    document.addEventListener('keydown', onKeyDown);
    return () => document.removeEventListener('keydown', onKeyDown);
  }, []);
}

function useResults({ conversation }: Timeline, words: string, from: Person | undefined, filters: Filters): Results {
  const results = useMemo(() => {
    const options = { from, ...optionsOf(filters) };
    const matches = (message: Message): boolean => message.matches(words, options);
    return new Results(conversation, { words, ...options, matches, max: resultsMax });
  }, [conversation, words, from, JSON.stringify(filters)]);
  useLayoutEffect(() => {
    if (words === '' && !from && !hasFilter(filters)) return undefined;
    const stop = results.follow();
    const timer = setTimeout(() => attempt(results.loadMore()), typingDelayMs);
    return () => {
      clearTimeout(timer);
      stop();
      currentMatch.value = undefined;
    };
  }, [results]);
  return results;
}

export function SearchBar({ timeline }: { timeline: Timeline }): JSX.Element {
  const t = readingTexts();
  useMode(closeSearch);
  const words = folded(chatQuery.value ?? '').trim();
  const [from, setFrom] = useState<Person>();
  useLayoutEffect(() => queueMicrotask(() => field()?.focus()), [from]); // after the dialog has returned the focus
  const [filters, setFilters] = useState<Filters>(); // undefined while their controls are hidden
  const results = useResults(timeline, words, from, filters ?? {});
  const found = results.messages.value;
  const current = currentMatch.value;
  const index = found.findIndex(({ number }) => number === current);
  const goTo = (message: Message | undefined): void => {
    if (message?.number === undefined) return;
    currentMatch.value = message.number;
    attempt(timeline.goTo(message.number));
  };
  useLayoutEffect(() => {
    // Either the first results have arrived, or the current one no longer matches.
    if (index < 0) goTo(found.find(({ number = 0 }) => number < (current ?? Infinity)) ?? found.at(-1));
    else if (index >= found.length - 10) attempt(results.loadMore());
  }, [found, index]);

  const status = (): string => {
    if (words === '' && !from && !hasFilter(filters ?? {})) return '';
    if (index < 0) return results.hasMore ? t.searching : texts.value.nothingFound;
    const total = found.length.toLocaleString(region.value) + (results.hasMore ? '+' : '');
    return mediaTexts().positionOf((index + 1).toLocaleString(region.value), total);
  };
  // At either end, the button keeps the keyboard focus.
  const stepButton = (step: number, icon: 'up' | 'down', label: string): JSX.Element => (
    <button
      type="button"
      class="icon-button"
      aria-label={label}
      title={label}
      aria-disabled={!found[index + step]}
      onClick={() => goTo(found[index + step])}
    >
      <Icon name={icon} />
    </button>
  );
  return (
    <div class="bar chat-search" role="search" aria-label={t.search}>
      <IconButton icon="close" label={t.closeSearch} onClick={closeSearch} />
      <div class="chat-search-field">
        <input
          type="text"
          enterKeyHint="search"
          autocomplete="off"
          dir={words === '' ? undefined : 'auto'}
          aria-label={t.search}
          placeholder={t.search}
          value={chatQuery.value}
          onInput={(event) => (chatQuery.value = event.currentTarget.value)}
          onKeyDown={(event) => {
            const step = { Enter: event.shiftKey ? -1 : 1, ArrowUp: 1, ArrowDown: -1 }[event.key];
            if (step === undefined) return;
            event.preventDefault();
            goTo(found[index + step]);
          }}
        />
        <small aria-live="polite">{status()}</small>
      </div>
      {stepButton(1, 'up', t.olderResult)}
      {stepButton(-1, 'down', t.newerResult)}
      <SenderButton conversation={timeline.conversation} choose={setFrom} />
      <IconButton icon="calendar" label={t.goToDate} onClick={() => (chatDialog.value = 'date')} />
      <IconButton icon="filter" label={findTexts().filters} onClick={() => setFilters(filters ? undefined : {})} />
      <SenderChip person={from} remove={() => setFrom(undefined)} />
      {filters && <SearchFilters value={filters} change={setFilters} />}
      {results.isPartial.value && <PartialNotice />}
    </div>
  );
}
