// In the settings: where one is logged in, another password, one's data, and the end of the account.
import type { OwnDevice } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { Access } from '../account/access.js';
import { accessTexts, defaultLinkName } from '../account/access_texts.js';
import { details, grantsVersion, refreshAccess } from '../account/details.js';
import { Identity } from '../account/identity.js';
import { LinkDevice } from '../account/link_device.js';
import { accountTexts } from '../account/texts.js';
import { Totp } from '../account/totp.js';
import { ifConfirmed } from '../confirm.js';
import { texts } from '../i18n.js';
import { serverSettings } from '../login/server_settings.js';
import { download } from '../pictures.js';
import { attempt, tell } from '../place.js';
import { account, connection } from '../session.js';
import { unregister } from '../session_lifecycle.js';
import { clock, fullTime, shortTime } from '../times.js';
import { Field, textOf, TotpField } from './fields.js';
import { Icon, IconButton } from './icon.js';
import { Section } from './settings_section.js';

const downloadMs = 60_000; // for the browser to begin with a file

export function OwnAccount(): JSX.Element {
  const t = accountTexts();
  useEffect(() => void refreshAccess(), []);
  const me = details.value;
  const usesPassword = me?.hasPassword !== false && serverSettings.value?.password_login !== false;
  const provider = serverSettings.value?.sso_name;
  const withoutPassword = me?.hasSso ? t.managedBySso : texts.value.reasons.PASSWORD_LOGIN_DISABLED;
  return (
    <>
      <Devices />
      <Access />
      <Section icon="user" title={texts.value.sections.account}>
        {usesPassword ? <ChangePassword /> : <small>{withoutPassword}</small>}
        {usesPassword && me && (
          <details>
            <summary>{t.totp}</summary>
            <Totp details={me} />
          </details>
        )}
        {usesPassword && me && (me.hasSso || provider !== undefined) && (
          <Identity details={me} provider={provider ?? 'SSO'} />
        )}
        <DownloadData />
        {usesPassword && <DeleteAccount />}
      </Section>
    </>
  );
}

function Devices(): JSX.Element {
  const t = texts.value;
  const [devices, setDevices] = useState<OwnDevice[]>([]);
  const [renamed, setRenamed] = useState<number>();
  const change = (request: Promise<void>, done: string): void =>
    attempt(
      request.then(() => void refreshAccess()),
      done,
    );
  useEffect(() => attempt(account().devices().then(setDevices)), [grantsVersion.value]);
  const nameOf = ({ name, linkExpires }: OwnDevice): string =>
    linkExpires && name === defaultLinkName ? accessTexts().deviceLink : name;
  const status = (device: OwnDevice): string => {
    if (device.linkExpires) return accessTexts().unusedLink(clock(device.linkExpires));
    return device.isThis ? t.thisDevice : device.isOnline ? t.isOnline : t.lastSeen(shortTime(device.lastSeen));
  };
  return (
    <Section icon="device" title={t.devices}>
      <ul class="devices" aria-label={t.devices}>
        {devices.map((device) => (
          <li key={device.number} class="setting">
            {renamed === device.number ? (
              <NameField
                name={device.name}
                save={(name) => {
                  setRenamed(undefined);
                  if (name && name !== device.name) change(account().nameDevice(device.number, name), t.saved);
                }}
              />
            ) : (
              <span title={fullTime(device.since)}>
                <bdi>{nameOf(device)}</bdi>
                <small>{status(device)}</small>
                {device.network && (
                  <small>
                    <bdi dir="ltr">{device.network}</bdi>
                  </small>
                )}
              </span>
            )}
            <span>
              <IconButton
                icon="edit"
                label={t.renameDevice(nameOf(device))}
                onClick={() => {
                  setRenamed(device.number);
                }}
              />
              {!device.isThis && (
                <IconButton
                  icon="logout"
                  label={t.endNamedDevice(nameOf(device))}
                  onClick={() => {
                    ifConfirmed(t.endDevice, t.confirm.endDevice(nameOf(device)), () =>
                      change(account().endDevice(device.number), t.deviceEnded),
                    );
                  }}
                />
              )}
            </span>
          </li>
        ))}
      </ul>
      <LinkDevice />
    </Section>
  );
}

function NameField({ name, save }: { name: string; save: (name: string) => void }): JSX.Element {
  const t = texts.value;
  const field = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    field.current?.focus();
    field.current?.select();
  }, []);
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        save(textOf(new FormData(event.currentTarget), 'name').trim());
      }}
    >
      <input name="name" dir="auto" maxLength={64} aria-label={t.name} defaultValue={name} ref={field} />
      <button class="button">{t.save}</button>
    </form>
  );
}

function ChangePassword(): JSX.Element {
  const t = texts.value;
  const change = async (form: HTMLFormElement): Promise<void> => {
    const said = new FormData(form);
    await account().changePassword(textOf(said, 'present'), textOf(said, 'new'), {
      endsOthers: said.has('others'),
      totp: textOf(said, 'totp'),
    });
    form.reset();
    void refreshAccess();
  };
  return (
    <details>
      <summary>{t.changePassword}</summary>
      <form
        class="form"
        onSubmit={(event) => {
          event.preventDefault();
          attempt(change(event.currentTarget), t.passwordChanged);
        }}
      >
        <input type="text" name="username" autocomplete="username" value={account().me.handle} readOnly hidden />
        <Field name="present" isPassword autocomplete="current-password" label={t.presentPassword} />
        <Field name="new" isPassword autocomplete="new-password" label={t.newPassword} />
        {details.value?.hasTotp && <TotpField />}
        <label class="switch">
          <input type="checkbox" name="others" /> {t.endOthers}
        </label>
        <button class="button main">{t.changePassword}</button>
      </form>
    </details>
  );
}

function DownloadData(): JSX.Element {
  const t = texts.value;
  const [isBusy, setBusy] = useState(false);
  const save = async (): Promise<void> => {
    if (!connection.value.isOnline) return tell(t.refusals.any.UNAVAILABLE);
    setBusy(true);
    try {
      const lines: string[] = [];
      for await (const line of account().export()) lines.push(line);
      const address = URL.createObjectURL(new Blob(lines, { type: 'application/jsonl' }));
      download(address, `chasqui-${account().me.handle}.jsonl`);
      setTimeout(() => {
        URL.revokeObjectURL(address);
      }, downloadMs);
    } finally {
      setBusy(false);
    }
  };
  return (
    <button
      type="button"
      class="button"
      disabled={isBusy}
      aria-busy={isBusy}
      onClick={() => {
        attempt(save());
      }}
    >
      <Icon name="down" /> {t.downloadData}
    </button>
  );
}

function DeleteAccount(): JSX.Element {
  const t = texts.value;
  return (
    <details>
      <summary>{t.deleteAccount}</summary>
      <form
        class="form"
        onSubmit={(event) => {
          event.preventDefault();
          const data = new FormData(event.currentTarget);
          attempt(unregister(textOf(data, 'password'), textOf(data, 'totp')));
        }}
      >
        <p>{t.deletionMeans(account().me.handle)}</p>
        <Field name="password" isPassword autocomplete="current-password" label={t.password} />
        {details.value?.hasTotp && <TotpField />}
        <button class="button grave">{t.deleteAccount}</button>
      </form>
    </details>
  );
}
