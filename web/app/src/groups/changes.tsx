// Runs the changes that the user makes to a group, and shows that they are pending.
import type { Group } from '@chasqui/client';
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';

import { attempt } from '../place.js';
import { pending } from '../results/state.js';
import { connection, raiseList } from '../session.js';
import { groupTexts } from './texts.js';

// Resolves once the stored description includes the change, so that no control shows its old value in between.
async function applied(group: Group, change: Promise<unknown>): Promise<void> {
  await change;
  // If this fails, the SDK fetches the description by itself.
  if (group.isMember && group.account.isOnline) await Promise.allSettled([group.info()]);
  raiseList();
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
  kind?: string;
  label?: string;
  tabIndex?: number;
  children: ComponentChildren;
}

// Ignores further presses while its change is pending. It is not `disabled`, because that would drop the focus.
export function ChangeButton({ group, change, kind = 'button', label, tabIndex, children }: ButtonProps): JSX.Element {
  const [isBusy, setBusy] = useState(false);
  const run = (): void => {
    if (isBusy) return;
    setBusy(true);
    attempt(applied(group, change()).finally(() => setBusy(false)));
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
  const { length } = pending.value.filter(
    ({ conversation, action }) => conversation === group && action.startsWith('group '),
  );
  if (length === 0) return null;
  return (
    <p class="group-note" role="status">
      {groupTexts().waitingChanges(length)}
    </p>
  );
}
