// The form for signing up and logging in, with the methods that the server allows.
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { isRefusal, reasonOf } from '../reason.js';
import { Field, textOf, TotpField } from '../views/fields.js';
import { logInByPassword, progress, startSso } from './attempt.js';
import { invitationLink, resetHandle } from './link.js';
import type { Settings } from './server_settings.js';

interface Props {
  settings: Settings;
  isNew?: boolean; // The form signs up.
  owner?: string; // The only username that can log in, because the browser holds that account's data.
  reason?: string; // Why the user is logged out.
}

function daysSince(date: Date): number {
  return Math.max(0, Math.floor((Date.now() - date.getTime()) / 86_400_000));
}

export function LoginForm({ settings, isNew = false, owner, reason = '' }: Props): JSX.Element {
  const t = texts.value;
  const form = useRef<HTMLFormElement>(null);
  const [needsTotp, setNeedsTotp] = useState(false);
  const { isBusy = false, isSso, error, devices = [] } = progress.value;
  const refusal = isRefusal(error) ? error.reason : undefined;
  useLayoutEffect(() => {
    if (refusal === 'TOTP_REQUIRED') setNeedsTotp(true);
    if (refusal === 'LINK_INVALID') invitationLink.value = '';
  }, [error]);

  const submit = (endsDevice?: number): Promise<void> => {
    const data = new FormData(form.current ?? undefined);
    return logInByPassword(
      isNew ? 'register' : 'login',
      {
        handle: textOf(data, 'username'),
        password: textOf(data, 'password'),
        totp: textOf(data, 'totp'),
        invitation: invitationLink.value || textOf(data, 'invitation'),
        endsDevice,
      },
      textOf(data, 'displayName').trim(),
    );
  };
  const handle = owner ?? resetHandle.value;
  const failure = devices.length > 0 ? t.tooManyDevices : error ? reasonOf(error) : reason;
  const disabled = isBusy || !isSecureContext;
  return (
    <form
      ref={form}
      class="form"
      onInput={({ target }) => (target as HTMLInputElement).name === 'username' && setNeedsTotp(false)}
      onSubmit={(event) => {
        event.preventDefault();
        void submit();
      }}
    >
      {settings.password_login && (
        <>
          <Field
            name="username"
            autocomplete="username"
            label={t.handle}
            hint={isNew && t.handleRule}
            defaultValue={handle}
            readOnly={Boolean(owner)}
            takesFocus={!handle}
          />
          <Field
            name="password"
            isPassword
            autocomplete={isNew ? 'new-password' : 'current-password'}
            label={t.password}
            hint={isNew && t.passwordRule}
          />
          {isNew && (
            <label>
              {t.displayName}
              <input name="displayName" dir="auto" maxLength={64} autocomplete="name" />
            </label>
          )}
          {needsTotp && !isNew && <TotpField takesFocus />}
          {isNew && settings.registration === 'invite' && !invitationLink.value && (
            <Field name="invitation" autocomplete="off" label={t.invitationLink} hint={t.reasons.INVITATION_REQUIRED} />
          )}
        </>
      )}
      <p class="trouble" role="alert">
        {!isBusy && refusal !== 'TOTP_REQUIRED' && failure}
      </p>
      {devices.length > 0 && (
        <ul class="devices">
          {devices.map((device) => (
            <li key={device.number}>
              <span>
                <bdi>{device.name}</bdi> <small>{t.seenDaysAgo(daysSince(device.lastSeen))}</small>
              </span>
              <button type="button" class="button" onClick={() => void (isSso ? startSso : submit)(device.number)}>
                {t.endDevice}
              </button>
            </li>
          ))}
        </ul>
      )}
      {settings.password_login && (
        <button class="button main" disabled={disabled} aria-busy={isBusy}>
          {isNew ? t.createAccount : t.logIn}
        </button>
      )}
      {settings.sso_name !== undefined && (
        <button
          type="button"
          class={settings.password_login ? 'button' : 'button main'}
          disabled={disabled}
          onClick={() => void startSso()}
        >
          {t.continueWith(settings.sso_name)}
        </button>
      )}
      {settings.password_login && !isNew && error !== undefined && !isSso && !refusal && devices.length === 0 && (
        <small>{t.forgotPassword}</small>
      )}
    </form>
  );
}
