// Replaces the chats while the account cannot be opened. The data stays unless the user confirms its deletion.
//
// The confirmation is inline, because this view must also work when no further code can be loaded.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { LoginForm } from '../login/login_form.js';
import { loginSettings } from '../login/server_settings.js';
import type { LockCause } from '../session.js';
import { erase, retrySession } from '../session_lifecycle.js';

interface Props {
  cause: LockCause;
  detail: string;
  handle: string | undefined;
}

export function Locked({ cause, detail, handle }: Props): JSX.Element {
  const { locked: t, cancel, welcomeBack } = texts.value;
  const isExpired = cause === 'expired';
  const [isConfirming, setConfirming] = useState(false);
  // A browser does not load a module again after a failure, unless the page is reloaded.
  const retry = (): void => (cause === 'other' ? location.reload() : void retrySession());
  return (
    <main class="welcome">
      <div class="card">
        <img src="/icon.svg" alt="" width="56" height="56" />
        <h1>{isExpired ? welcomeBack : t.title}</h1>
        <p role="alert">{isConfirming ? t.eraseWarning : `${t.causes[cause]} ${t.dataIsKept}`}</p>
        {detail && <small dir="auto">{detail}</small>}
        {isConfirming ? (
          <button key="erase" type="button" class="button grave" onClick={() => void erase()}>
            {t.erase}
          </button>
        ) : isExpired ? (
          loginSettings.value && <LoginForm settings={loginSettings.value} owner={handle} />
        ) : (
          <button key="retry" type="button" class="button main" onClick={retry}>
            {t.retry}
          </button>
        )}
        <button type="button" class="button plain" onClick={() => setConfirming(!isConfirming)}>
          {isConfirming ? cancel : isExpired ? t.otherAccount : t.logInAgain}
        </button>
      </div>
    </main>
  );
}
