// Offers notifications once the user has a chat, until they decide. The browser's own prompt appears only on a click.
import { effect } from '@preact/signals';
import type { JSX } from 'preact';

import { attempt, tell } from '../results/report.js';
import { listVersion, session } from '../session.js';
import { choice, notifies, permission, setNotifies } from './preferences.js';
import { pushState } from './subscription.js';
import { pushTexts } from './texts.js';

let wasOffered = false; // since the page was loaded

function hasChat(): boolean {
  void listVersion.value;
  return session.value.state === 'in' && session.value.account.conversations.some((one) => one.lastActivity);
}

// The offer is gone by then, and the user would otherwise rely on pushes that never arrive.
function reportSetupFailure(): void {
  effect(function (this: { dispose: () => void }) {
    const { kind } = pushState.value;
    if (notifies.value && ['off', 'pending', 'offline'].includes(kind)) return;
    this.dispose();
    if (notifies.value && kind !== 'active') tell(pushTexts().states[kind]);
  });
}

async function turnOn(): Promise<void> {
  await setNotifies(true);
  if (permission.value === 'denied') tell(pushTexts().denied);
  else reportSetupFailure();
}

// Shows `otherwise` if there is nothing to offer. After an offer it waits for the next visit, so that it does not look
// like a consequence of the answer.
export function NotificationOffer({ otherwise }: { otherwise: JSX.Element }): JSX.Element | null {
  const t = pushTexts();
  const canAsk = permission.value === 'default' || permission.value === 'granted';
  const isIosTab = permission.value === 'unsupported' && 'standalone' in navigator && navigator.standalone === false;
  if (!hasChat()) return null;
  if (choice.value !== null || !(canAsk || isIosTab)) return wasOffered ? null : otherwise;
  wasOffered = true;
  return (
    <div class="push-offer">
      <p>{canAsk ? t.offer : t.install}</p>
      <div class="buttons">
        {canAsk && (
          <button type="button" class="button main" onClick={() => attempt(turnOn())}>
            {t.turnOn}
          </button>
        )}
        <button type="button" class="button" onClick={() => attempt(setNotifies(false))}>
          {t.notNow}
        </button>
      </div>
    </div>
  );
}
