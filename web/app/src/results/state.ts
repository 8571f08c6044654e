// The actions that wait for the server, and the refusals that the user has not seen.
//
// The SDK stores every refusal, and results/notices.tsx shows it until it is dismissed. Code that shows an error
// somewhere else calls acknowledge(), so that each failure is reported exactly once.
import type { Account, PendingAction, Refusal } from '@chasqui/client';
import { signal } from '@preact/signals';

import { inBackground } from '../in_background.js';
import { isRefusal } from '../reason.js';

// The caller of a refused action, which may be in another tab, has this long to show the error itself.
const graceMs = 1_000;

export const pending = signal<readonly PendingAction[]>([]);
export const refusals = signal<readonly Refusal[]>([]);

let followed: Account | undefined;

// Call this for an error that is now on the screen.
export function acknowledge(error: unknown): void {
  if (isRefusal(error)) dismissRefusal(error.refusalId);
}
export function dismissRefusal(id: string | undefined): void {
  if (id === undefined || !followed) return;
  refusals.value = refusals.peek().filter((refusal) => refusal.id !== id);
  inBackground(followed.dismissRefusal(id)); // If this fails, the refusal is listed again.
}

// True if closing this page would cancel an action.
export function hasUnstoredAction(): boolean {
  return pending.value.some(({ survivesRestart }) => !survivesRestart);
}

// Returns the function that stops following.
export function followResults(account: Account): () => void {
  followed = account;
  let timer: ReturnType<typeof setTimeout> | undefined;
  // A change that the server has refused because it was already made has not failed.
  const list = (due: readonly Refusal[]): void => {
    const redundant = due.filter(({ isRedundant }) => isRedundant);
    refusals.value = due.filter((refusal) => !redundant.includes(refusal));
    for (const { id } of redundant) dismissRefusal(id);
  };
  const listAfterGrace = (): void => {
    const due = new Set(account.refusals.map(({ id }) => id));
    timer = setTimeout(() => {
      const all = account.refusals;
      timer = undefined;
      const listed = all.filter(({ id }) => due.has(id));
      if (listed.length < all.length) listAfterGrace();
      list(listed);
    }, graceMs);
  };
  const onRefusals = (all: Refusal[]): void => {
    const listed = new Set(refusals.peek().map(({ id }) => id));
    refusals.value = all.filter(({ id }) => listed.has(id));
    if (timer === undefined) listAfterGrace();
  };
  const askBeforeClosing = (event: Event): void => {
    if (hasUnstoredAction()) event.preventDefault();
  };
  pending.value = account.pending;
  listAfterGrace();
  const stops = [
    account.on('pending', (all) => (pending.value = all)),
    account.on('refusals', onRefusals),
    account.on('groupInfo', () => list(refusals.peek())),
  ];
  addEventListener('beforeunload', askBeforeClosing);
  return () => {
    for (const stop of stops) stop();
    removeEventListener('beforeunload', askBeforeClosing);
    clearTimeout(timer);
    followed = undefined;
    pending.value = [];
    refusals.value = [];
  };
}
