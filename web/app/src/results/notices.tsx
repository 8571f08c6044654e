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

// Groups the refusals that would read the same, the latest first.
function merged(all: readonly Refusal[]): [Refusal, ...Refusal[]][] {
  const groups = new Map<string, [Refusal, ...Refusal[]]>();
  for (const refusal of [...all].reverse()) {
    const { action, conversation, number, error } = refusal;
    const key = [actionName(action), conversation?.id, number, reasonOf(error)].join();
    const group = groups.get(key);
    if (group) group.push(refusal);
    else groups.set(key, [refusal]);
  }
  return [...groups.values()];
}

function RefusalList({ all }: { all: readonly Refusal[] }): JSX.Element {
  const t = resultTexts();
  const [isExpanded, setExpanded] = useState(false);
  const groups = merged(all);
  const shown = isExpanded ? groups : groups.slice(0, collapsedMax);
  return (
    <section class="refusals" aria-label={t.refusals}>
      <div role="alert">
        {shown.map((group) => (
          <RefusalRow key={group[0].id} group={group} />
        ))}
      </div>
      {groups.length > collapsedMax && (
        <p class="buttons">
          <button type="button" class="button plain" onClick={() => setExpanded(!isExpanded)}>
            {isExpanded ? t.showFewer : t.showAll(groups.length.toLocaleString(region.value))}
          </button>
          <button type="button" class="button plain" onClick={() => all.forEach(({ error }) => acknowledge(error))}>
            {t.dismissAll}
          </button>
        </p>
      )}
    </section>
  );
}

function RefusalRow({ group }: { group: [Refusal, ...Refusal[]] }): JSX.Element {
  const [{ action, conversation, number, error }] = group;
  const t = resultTexts();
  watchNames();
  return (
    <div class="refusal">
      <Icon name="failed" />
      <p>
        <strong>{t.failed(actionName(action))}</strong>
        {group.length > 1 && ` (${group.length.toLocaleString(region.value)})`}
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
      <IconButton
        icon="close"
        label={texts.value.dismiss}
        onClick={() => group.forEach((one) => acknowledge(one.error))}
      />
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
