// The settings section that turns two-factor authentication on and off.
import type { AccountDetails, HttpApi, TotpSetup } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { attempt, tell } from '../results/report.js';
import { saveText } from '../save_text.js';
import { account } from '../session.js';
import { Field, textOf, TotpField } from '../views/fields.js';
import { Form } from '../views/form.js';
import { Icon } from '../views/icon.js';
import { QrCode } from '../views/qr_code.js';
import { refreshDetails } from './details.js';
import { accountTexts } from './texts.js';
import { setUnsavedCodes, watchUnsavedCodes } from './unsaved_codes.js';

function PasswordField(): JSX.Element {
  return (
    <Field name="password" isPassword autocomplete="current-password" label={accountTexts().confirmWithPassword} />
  );
}

export function Totp({ details }: { details: AccountDetails }): JSX.Element {
  const t = { ...texts.value, ...accountTexts() };
  const { api } = account();
  const codes = watchUnsavedCodes();
  const confirm = async (code: string): Promise<void> => {
    setUnsavedCodes(await api.confirmTotp(code));
    await refreshDetails();
  };
  const disable = async (data: FormData): Promise<void> => {
    await api.disableTotp(textOf(data, 'password'), textOf(data, 'totp'));
    await refreshDetails();
    tell(t.totpIsOff);
  };

  if (codes) return <RecoveryCodes codes={codes} handle={account().me.handle} />;
  return details.hasTotp ? (
    <Form action={t.turnOff} isDestructive submit={disable}>
      <p>{t.totpIsOn(String(details.recoveryCodesLeft))}</p>
      <PasswordField />
      <TotpField />
    </Form>
  ) : (
    <TotpSetupForm api={api} purpose={t.totpPurpose} confirm={confirm} />
  );
}

interface SetupProps {
  api: HttpApi;
  purpose: string;
  confirm: (code: string) => Promise<void>;
}

// Asks for the password, shows the key, and passes the app's first code to `confirm`.
export function TotpSetupForm({ api, purpose, confirm }: SetupProps): JSX.Element {
  const t = accountTexts();
  const [setup, setSetup] = useState<TotpSetup>();
  const begin = async (data: FormData): Promise<void> => setSetup(await api.beginTotp(textOf(data, 'password')));
  return setup ? (
    <Form key="confirm" action={t.turnOn} submit={(data) => confirm(textOf(data, 'totp'))}>
      <figure class="code">
        <figcaption>{t.scanTotp}</figcaption>
        <QrCode text={setup.uri} label={t.totpQrCode} />
        <code dir="ltr">{setup.secret.replace(/.{4}(?=.)/g, '$& ')}</code>
        <div class="buttons">
          <a class="button" href={setup.uri}>
            <Icon name="device" /> {t.openAuthenticator}
          </a>
          <button
            type="button"
            class="button"
            onClick={() => attempt(navigator.clipboard.writeText(setup.secret), texts.value.copied)}
          >
            <Icon name="copy" /> {t.copyKey}
          </button>
        </div>
      </figure>
      <TotpField hint={false} inputMode="numeric" takesFocus />
    </Form>
  ) : (
    <Form key="begin" action={t.setUp} submit={begin}>
      <p>{purpose}</p>
      <PasswordField />
    </Form>
  );
}

interface CodesProps {
  codes: string[];
  handle: string;
  onSaved?: () => void;
}

export function RecoveryCodes({ codes, handle, onSaved }: CodesProps): JSX.Element {
  const t = { ...texts.value, ...accountTexts() };
  const frame = useRef<HTMLDivElement>(null);
  useEffect(() => {
    frame.current?.closest('details')?.setAttribute('open', '');
    frame.current?.scrollIntoView({ block: 'center' });
  }, []);
  const download = (): void => {
    const lines = [t.recoveryCodesOf(handle, location.host), '', ...codes].map((line) => `${line}\n`);
    saveText(lines, `chasqui-${handle}-recovery-codes.txt`);
  };
  const finish = (): void => {
    setUnsavedCodes(undefined);
    onSaved?.();
  };
  return (
    <div class="form" ref={frame}>
      <p role="alert">{t.saveRecoveryCodes}</p>
      <ul class="recovery-codes" dir="ltr">
        {codes.map((code) => (
          <li key={code}>
            <code>{code}</code>
          </li>
        ))}
      </ul>
      <div class="buttons">
        <button
          type="button"
          class="button"
          onClick={() => attempt(navigator.clipboard.writeText(codes.join('\n')), t.copied)}
        >
          <Icon name="copy" /> {t.copy}
        </button>
        <button type="button" class="button" onClick={download}>
          <Icon name="download" /> {t.saveFile}
        </button>
        <button type="button" class="button main" onClick={finish}>
          {t.done}
        </button>
      </div>
    </div>
  );
}
