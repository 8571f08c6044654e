// Before somebody is logged in: a new account or an old one, in one form.
import type { ListedDevice } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { language, languages, speak, texts } from '../i18n.js';
import { isRefusal, reasonOf } from '../reason.js';
import { logIn, wasHere } from '../session.js';

function daysSince(date: Date): number {
  return Math.max(0, Math.floor((Date.now() - date.getTime()) / 86_400_000));
}

export function Welcome({ reason }: { reason: string }): JSX.Element {
  const t = texts.value;
  const [isNew, setNew] = useState(!wasHere());
  const [handle, setHandle] = useState('');
  const [password, setPassword] = useState('');
  const [trouble, setTrouble] = useState('');
  const [devices, setDevices] = useState<ListedDevice[]>([]);
  const [isBusy, setBusy] = useState(false);
  useEffect(() => {
    if (reason) setTrouble(reason);
  }, [reason]);

  const enter = async (endsDevice?: number): Promise<void> => {
    setBusy(true);
    setTrouble('');
    try {
      await logIn(isNew ? 'register' : 'login', { handle, password, ...(endsDevice ? { endsDevice } : {}) });
    } catch (error) {
      const refusal = isRefusal(error) ? error.during('login') : undefined;
      const full = refusal?.devices ?? [];
      setDevices(full);
      setTrouble(full.length > 0 ? t.tooManyDevices : reasonOf(error));
      setBusy(false);
    }
  };

  return (
    <main class="welcome">
      <form
        class="card"
        onSubmit={(event) => {
          event.preventDefault();
          void enter();
        }}
      >
        <img src="/icon.svg" alt="" width="56" height="56" />
        <h1>{isNew ? t.welcome : t.welcomeBack}</h1>
        <label>
          {t.handle}
          <input
            name="username"
            autocomplete="username"
            autocapitalize="none"
            spellcheck={false}
            required
            autofocus
            dir="ltr"
            value={handle}
            aria-describedby="handle-rule"
            onInput={(event) => {
              setHandle(event.currentTarget.value);
            }}
          />
        </label>
        {isNew && (
          <small id="handle-rule" class="rule">
            {t.handleRule}
          </small>
        )}
        <label>
          {t.password}
          <input
            type="password"
            name="password"
            autocomplete={isNew ? 'new-password' : 'current-password'}
            required
            dir="ltr"
            value={password}
            aria-describedby="password-rule"
            onInput={(event) => {
              setPassword(event.currentTarget.value);
            }}
          />
        </label>
        {isNew && (
          <small id="password-rule" class="rule">
            {t.passwordRule}
          </small>
        )}
        <p class="trouble" role="alert">
          {trouble}
        </p>
        {devices.length > 0 && (
          <ul class="devices">
            {devices.map((device) => (
              <li key={device.number}>
                <span>
                  <bdi>{device.name}</bdi> <small>{t.seenDaysAgo(daysSince(device.lastSeen))}</small>
                </span>
                <button type="button" class="button" disabled={isBusy} onClick={() => void enter(device.number)}>
                  {t.endDevice}
                </button>
              </li>
            ))}
          </ul>
        )}
        <button class="button main" disabled={isBusy || !isSecureContext} aria-busy={isBusy}>
          {isNew ? t.createAccount : t.logIn}
        </button>
        <button
          type="button"
          class="button plain"
          onClick={() => {
            setNew(!isNew);
            setTrouble('');
          }}
        >
          {isNew ? t.haveAccount : t.noAccount}
        </button>
      </form>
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
