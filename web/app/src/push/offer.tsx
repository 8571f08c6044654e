// Offers notifications once the user has a chat, until they decide. The browser's own prompt appears only on a click.
import type { JSX } from 'preact';

import { attempt, tell } from '../place.js';
import { listVersion, session } from '../session.js';
import { choice, permission, setNotifies } from './preferences.js';
import { pushTexts } from './texts.js';

function hasChat(): boolean {
  void listVersion.value;
  return session.value.state === 'in' && session.value.account.conversations.some((one) => one.lastActivity);
}

async function turnOn(): Promise<void> {
  await setNotifies(true);
  if (permission.value === 'denied') tell(pushTexts().denied);
}

export function NotificationOffer(): JSX.Element | null {
  const t = pushTexts();
  const canAsk = permission.value === 'default' || permission.value === 'granted';
  const isIosTab = permission.value === 'unsupported' && 'standalone' in navigator && navigator.standalone === false;
  if (choice.value !== null || !(canAsk || isIosTab) || !hasChat()) return null;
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
