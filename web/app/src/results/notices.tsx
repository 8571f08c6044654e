// The notices above the chats that list the refused actions, and those that still wait for the server.
import type { Refusal } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { language, region, texts } from '../i18n.js';
import { titleOf } from '../people.js';
import { show } from '../place.js';
import { reasonOf } from '../reason.js';
import { connection } from '../session.js';
import { Icon, IconButton } from '../views/icon.js';
import { watchNames } from '../watch.js';
import { acknowledge, hasUnstoredAction, pending, refusals } from './state.js';
import { actionName, resultTexts } from './texts.js';

const collapsedMax = 2;
const slowMs = 5_000; // While the page is online, a response normally arrives sooner.
// The timeline and the list of unsent messages mark these as pending themselves.
const shownInChat = ['send', 'reply', 'edit', 'timer'];

export function Refusals(): JSX.Element | null {
  const all = refusals.value;
  return all.length > 0 ? <RefusalList all={all} /> : null;
}

function RefusalList({ all }: { all: readonly Refusal[] }): JSX.Element {
  const t = resultTexts();
  const [isExpanded, setExpanded] = useState(false);
  const shown = (isExpanded ? [...all] : all.slice(-collapsedMax)).reverse();
  return (
    <section class="refusals" aria-label={t.refusals}>
      <div role="alert">
        {shown.map((refusal) => (
          <RefusalRow key={refusal.id} refusal={refusal} />
        ))}
      </div>
      {all.length > collapsedMax && (
        <p class="buttons">
          <button type="button" class="button plain" onClick={() => setExpanded(!isExpanded)}>
            {isExpanded ? t.showFewer : t.showAll(all.length.toLocaleString(region.value))}
          </button>
          <button type="button" class="button plain" onClick={() => all.forEach(({ error }) => acknowledge(error))}>
            {t.dismissAll}
          </button>
        </p>
      )}
    </section>
  );
}

function RefusalRow({ refusal: { action, conversation, number, error } }: { refusal: Refusal }): JSX.Element {
  const t = resultTexts();
  watchNames();
  return (
    <div class="refusal">
      <Icon name="failed" />
      <p>
        <strong>{t.failed(actionName(action))}</strong>
        {conversation && (
          <>
            {' · '}
            <button type="button" class="refusal-chat" onClick={() => show(conversation, number || undefined)}>
              <span class="unseen">{t.openChat} </span>
              <bdi>{titleOf(conversation)}</bdi>
            </button>
          </>
        )}
        <br />
        {reasonOf(error)}
      </p>
      <IconButton icon="close" label={texts.value.dismiss} onClick={() => acknowledge(error)} />
    </div>
  );
}

export function PendingActions(): JSX.Element | null {
  const names = new Set(
    pending.value.filter(({ action }) => !shownInChat.includes(action)).map(({ action }) => actionName(action)),
  );
  return names.size > 0 ? <PendingNotice names={[...names]} /> : null;
}

function PendingNotice({ names }: { names: string[] }): JSX.Element | null {
  const t = resultTexts();
  const [isSlow, setSlow] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setSlow(true), slowMs);
    return () => clearTimeout(timer);
  }, []);
  if (connection.value.isOnline && !isSlow) return null;
  return (
    <section class="pending-actions" aria-label={t.pendingActions}>
      <Icon name="clock" />
      <p role="status">
        {t.waitingFor(new Intl.ListFormat(language.value).format(names))} {hasUnstoredAction() && t.keepOpen}
      </p>
    </section>
  );
}
