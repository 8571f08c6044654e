// Before somebody is logged in: a new account or an old one, in one form.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { language, languages, speak, texts } from '../i18n.js';
import { progress } from '../login/attempt.js';
import { cameByDeviceLink, invitationLink, resetHandle } from '../login/link.js';
import { LoginForm } from '../login/login_form.js';
import type { Settings } from '../login/server_settings.js';
import { wasHere } from '../session_lifecycle.js';
import { pendingShare } from '../share/pending.js';

export function Welcome({ settings, reason }: { settings: Settings; reason: string }): JSX.Element {
  const t = texts.value;
  const { registration, password_login: hasPasswords } = settings;
  const [isReturning] = useState(wasHere() || cameByDeviceLink || location.hash === '#admin');
  const [choseNew, setChoseNew] = useState(resetHandle.peek() ? false : invitationLink.peek() ? true : undefined);
  const canSignUp = hasPasswords && registration !== 'closed';
  const isNew = canSignUp && (choseNew ?? (registration === 'open' && !isReturning));
  const signUp = registration === 'invite' ? t.haveInvitation : t.noAccount;
  return (
    <main class="welcome">
      <div class="card">
        <img src="/icon.svg" alt="" width="56" height="56" />
        <h1>{isNew || (choseNew !== false && !isReturning) ? t.welcome : t.welcomeBack}</h1>
        {isNew && invitationLink.value && <p>{t.invitedToServer}</p>}
        {pendingShare.value && !pendingShare.value.problem && <p>{t.logInToShare}</p>}
        <LoginForm
          settings={settings}
          isNew={isNew}
          reason={choseNew === undefined || !isSecureContext ? reason : ''}
        />
        {canSignUp && (
          <button
            type="button"
            class="button plain"
            disabled={progress.value.isBusy}
            onClick={() => {
              setChoseNew(!isNew);
              progress.value = {};
            }}
          >
            {isNew ? t.haveAccount : signUp}
          </button>
        )}
        {!canSignUp && settings.sso_name === undefined && (
          <small>{hasPasswords ? t.reasons.REGISTRATION_CLOSED : t.reasons.PASSWORD_LOGIN_DISABLED}</small>
        )}
      </div>
      <label class="language">
        <span class="unseen">{t.language}</span>
        <select value={language.value} onChange={(event) => void speak(event.currentTarget.value)}>
          {languages.map(([code, name]) => (
            <option key={code} value={code}>
              {name}
            </option>
          ))}
        </select>
      </label>
    </main>
  );
}
