// Runs the changes that the user makes to a group, and shows that they are pending.
import type { Group, GroupIntent, Person } from '@chasqui/client';
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';

import { isRefusal } from '../reason.js';
import { attempt } from '../results/report.js';
import { acknowledge, pending } from '../results/state.js';
import { connection, raiseList } from '../session.js';
import { groupTexts } from './texts.js';

const mayBeRedundant = ['FAILED_PRECONDITION', 'NOT_FOUND', 'PERMISSION_DENIED'];

// Resolves once the stored description includes the change, so that no control shows its old value in between. That
// includes a change that the server has refused because it was already made.
async function applied(group: Group, change: Promise<unknown>): Promise<void> {
  const refusal = await change.then(
    () => undefined,
    (error: unknown) => {
      const found = isRefusal(error) && group.account.refusals.find(({ id }) => id === error.refusalId);
      if (!found || !mayBeRedundant.includes(found.error.code)) throw error;
      return found;
    },
  );
  // If this fails, the SDK fetches the description by itself.
  if (group.isMember && group.account.isOnline) await Promise.allSettled([group.info()]);
  raiseList();
  if (refusal && !refusal.isRedundant) throw refusal.error;
  acknowledge(refusal?.error);
}

// The changes that wait for the server, including those of other tabs and of earlier visits.
export function pendingChanges(group: Group): GroupIntent[] {
  return pending.value.flatMap(({ conversation, change }) => (conversation === group && change ? [change] : []));
}

export function isPendingFor(group: Group, { id }: Person, what: string): boolean {
  return pendingChanges(group).some((one) => one.users.includes(id) && one.what === what);
}

export function runChange(group: Group, change: Promise<unknown>): void {
  attempt(applied(group, change));
}

// For a form, which shows the refusal. Offline, it resolves at once, because the change is queued.
export async function submitChange(group: Group, change: Promise<unknown>): Promise<void> {
  if (connection.peek().isOnline) await applied(group, change);
  else runChange(group, change);
}

interface ButtonProps {
  group: Group;
  change: () => Promise<unknown>;
  isPending?: boolean; // The change is already queued, for example since before a reload.
  kind?: string;
  label?: string;
  tabIndex?: number;
  children: ComponentChildren;
}

// Ignores further presses while its change is pending. It is not `disabled`, because that would drop the focus.
export function ChangeButton(props: ButtonProps): JSX.Element {
  const { group, change, isPending = false, kind = 'button', label, tabIndex, children } = props;
  const [isRunning, setRunning] = useState(false);
  const isBusy = isRunning || isPending;
  const run = (): void => {
    if (isBusy) return;
    setRunning(true);
    attempt(applied(group, change()).finally(() => setRunning(false)));
  };
  return (
    <button
      type="button"
      class={kind}
      aria-label={label}
      title={kind === 'button' ? undefined : label}
      tabIndex={tabIndex}
      aria-disabled={isBusy}
      onClick={run}
    >
      {children}
    </button>
  );
}

export function WaitingChanges({ group }: { group: Group }): JSX.Element | null {
  if (connection.value.isOnline) return null;
  const { length } = pendingChanges(group);
  if (length === 0) return null;
  return (
    <p class="group-note waiting-changes" role="status">
      {groupTexts().waitingChanges(length)}
    </p>
  );
}
