// The media, files and links of a chat, newest first and grouped by month. Scrolling loads further pages.
import type { Conversation, Message } from '@chasqui/client';
import { Fragment, type JSX, type TargetedKeyboardEvent } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';

import { PartialNotice } from '../find/partial_notice.js';
import { texts } from '../i18n.js';
import { useWasNear } from '../media/hooks.js';
import { Unknown } from '../results/unknown.js';
import { monthName } from '../times.js';
import { Dialog } from '../views/dialog.js';
import { Icon } from '../views/icon.js';
import { GalleryItems, hasItems, tabs, type Tab } from './gallery_items.js';
import { Results } from './results.js';
import { closeDialog } from './state.js';
import { readingTexts } from './texts.js';

const icons = { media: 'image', files: 'file', links: 'link' } as const;

export function Gallery({ conversation }: { conversation: Conversation }): JSX.Element {
  const t = readingTexts();
  const [{ tab, before }, setView] = useState<{ tab: Tab; before?: number }>({ tab: 'media' });
  const onKeyDown = (event: TargetedKeyboardEvent<HTMLElement>): void => {
    const [now, right] = [tabs.indexOf(tab), texts.value.direction === 'rtl' ? -1 : 1];
    const index = { ArrowRight: now + right, ArrowLeft: now - right, Home: 0, End: -1 }[event.key];
    if (index === undefined) return;
    event.preventDefault();
    const next = [...event.currentTarget.querySelectorAll('button')].at(index % tabs.length);
    next?.focus();
    next?.click();
  };
  return (
    <Dialog title={t.gallery} kind="gallery" close={closeDialog}>
      <div class="gallery-tabs" role="tablist" onKeyDown={onKeyDown}>
        {tabs.map((one) => (
          <button
            key={one}
            type="button"
            role="tab"
            aria-selected={one === tab}
            tabIndex={one === tab ? 0 : -1}
            onClick={() => setView({ tab: one })}
          >
            {t.tabs[one]}
          </button>
        ))}
      </div>
      <Panel
        key={`${tab}/${String(before)}`}
        conversation={conversation}
        tab={tab}
        before={before}
        restart={(from) => setView({ tab, before: from })}
      />
    </Dialog>
  );
}

interface PanelProps {
  conversation: Conversation;
  tab: Tab;
  before: number | undefined;
  restart: (before?: number) => void; // A full panel is replaced, which bounds the memory that its images use.
}

function Panel({ conversation, tab, before, restart }: PanelProps): JSX.Element {
  const t = readingTexts();
  const results = useMemo(
    () => new Results(conversation, { words: '', has: tab, before, matches: (message) => hasItems(message, tab) }),
    [conversation, tab, before],
  );
  useLayoutEffect(() => results.follow(), [results]);
  const months = new Map<string, Message[]>();
  for (const message of results.messages.value) {
    const month = monthName(message.time);
    if (!months.has(month)) months.set(month, []);
    months.get(month)?.push(message);
  }
  const cursor = results.cursor.value;
  return (
    <div class="gallery-panel" role="tabpanel" aria-label={t.tabs[tab]} tabIndex={0}>
      {results.isPartial.value && <PartialNotice />}
      {before !== undefined && (
        <button type="button" class="button plain" onClick={() => restart()}>
          {t.showNewest}
        </button>
      )}
      {[...months].map(([month, messages]) => (
        <Fragment key={month}>
          <h3>{month}</h3>
          <ul class={tab === 'media' ? 'gallery-grid' : 'gallery-list'}>
            {messages.map((message) => (
              <GalleryItems key={message.number} message={message} tab={tab} />
            ))}
          </ul>
        </Fragment>
      ))}
      {results.hasMore && !results.isFull && <NextPage key={cursor} results={results} />}
      {results.hasMore && results.isFull && (
        <button type="button" class="button plain" onClick={() => restart(cursor)}>
          {t.showOlder}
        </button>
      )}
      {!results.hasMore && months.size === 0 && (
        <div class="hint">
          <Icon name={icons[tab]} />
          <p>{t.emptyTabs[tab]}</p>
        </div>
      )}
    </div>
  );
}

// Loads a page when it scrolls into view.
function NextPage({ results }: { results: Results }): JSX.Element {
  const line = useRef<HTMLParagraphElement>(null);
  const wasVisible = useWasNear(line);
  const [error, setError] = useState<unknown>();
  useEffect(() => {
    if (wasVisible && !error) results.loadMore().catch(setError);
  }, [wasVisible, error]);
  if (error) return <Unknown error={error} retry={() => setError(undefined)} />;
  return (
    <p ref={line} class="nothing">
      {readingTexts().searching}
    </p>
  );
}
