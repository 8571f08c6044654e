// Sends forwarded messages, and shows for each chat what has become of them.
import type { Conversation, Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { keepForward, removeEntry, type Entry } from '../composer/outbox.js';
import { texts } from '../i18n.js';
import { isErased } from '../message_lookup.js';
import { titleOf } from '../people.js';
import { open } from '../place.js';
import { reasonOf } from '../reason.js';
import { tell } from '../results/report.js';
import { acknowledge } from '../results/state.js';
import { connection } from '../session.js';
import { showSent } from '../timeline.js';
import { Avatar } from '../views/avatar.js';
import { isRepeatedClick } from '../views/dialog.js';
import { watch } from '../watch.js';
import { findTexts } from './texts.js';

export interface Copy {
  original: Message;
  sent: Message;
  entry: Entry;
}

export function forward(original: Message, target: Conversation): Copy {
  const sent = target.forward(original);
  if (open.peek()?.conversation === target) showSent(sent);
  return { original, sent, entry: keepForward(sent, original) };
}

const isAccepted = ({ sent }: Copy): boolean => sent.state !== 'sending' && sent.state !== 'failed';

// Calls `done` once the server has accepted all copies. After this has closed, a refused copy stays in its chat.
export function ForwardStatus({ first, done }: { first: Copy[]; done: () => void }): JSX.Element {
  const t = findTexts();
  const [copies, setCopies] = useState(first);
  for (const { sent } of copies) watch(sent);
  const targets = [...new Set(copies.map(({ sent }) => sent.conversation))];
  const isDone = copies.every(isAccepted);
  useEffect(() => {
    if (!isDone) return;
    done();
    tell(t.forwardedTo(targets.length));
  }, [isDone]);
  const failures = copies.flatMap(({ sent }) => sent.failure ?? []);
  useEffect(() => failures.forEach(acknowledge), [failures.length]);
  const retry = (failed: Copy[]): void => {
    if (failed.some(({ original }) => isErased(original))) return tell(texts.value.messageUnavailable);
    for (const { entry } of failed) removeEntry(entry);
    setCopies(copies.map((copy) => (failed.includes(copy) ? forward(copy.original, copy.sent.conversation) : copy)));
  };
  const status = (own: Copy[]): JSX.Element => {
    const failure = own.find(({ sent }) => sent.failure)?.sent.failure;
    const sentCount = own.filter(isAccepted).length;
    if (failure) {
      const outcome = sentCount > 0 ? t.partlySent(sentCount, own.length) : texts.value.notSent;
      return <small class="trouble">{`${outcome}: ${reasonOf(failure)}`}</small>;
    }
    return <small>{sentCount === own.length ? t.sent : connection.value.isOnline ? t.forwarding : t.waiting}</small>;
  };
  return (
    <>
      <ul class="forward-status" aria-live="polite">
        {targets.map((target) => {
          const own = copies.filter(({ sent }) => sent.conversation === target);
          const failed = own.filter(({ sent }) => sent.state === 'failed');
          return (
            <li key={target.id} class="row-line">
              <Avatar conversation={target} size="small" />
              <span class="row-text">
                <span class="row-title">
                  <bdi>{titleOf(target)}</bdi>
                </span>
                {status(own)}
              </span>
              {failed.length > 0 && (
                <button type="button" class="button" onClick={() => retry(failed)}>
                  {texts.value.sendAgain}
                </button>
              )}
            </li>
          );
        })}
      </ul>
      {copies.some(({ sent }) => sent.state === 'sending') && <small>{t.continuesLater}</small>}
      <button type="button" class="button main" ref={focus} onClick={(event) => isRepeatedClick(event) || done()}>
        {t.done}
      </button>
    </>
  );
}

// The button that had the focus is gone.
function focus(button: HTMLElement | null): void {
  button?.focus();
}
