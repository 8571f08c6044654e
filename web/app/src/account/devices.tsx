// The settings page that lists the account's devices, and renames, logs out and links them.
import type { OwnDevice } from '@chasqui/client';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { ifConfirmed } from '../confirm.js';
import { useFact } from '../facts.js';
import { texts } from '../i18n.js';
import { ActionStatus } from '../results/action.js';
import { PendingMark, useChange } from '../results/change.js';
import { Unknown } from '../results/unknown.js';
import { account, connection } from '../session.js';
import { clock, dayName, fullTime } from '../times.js';
import { textOf } from '../views/fields.js';
import { IconButton } from '../views/icon.js';
import { accessTexts, defaultLinkName } from './access_texts.js';
import { LinkDevice } from './link_device.js';

export function Devices(): JSX.Element {
  const t = texts.value;
  const { facts, serverTimeMs } = account();
  const devices = useFact(facts.devices)?.filter(({ linkExpires }) => Number(linkExpires ?? Infinity) > serverTimeMs);
  const ownNetwork = devices?.find(({ isThis }) => isThis)?.network;
  return (
    <div class="settings-group">
      {devices ? (
        <ul class="devices" aria-label={t.devices}>
          {devices.map((device) => (
            <DeviceRow key={device.number} device={device} ownNetwork={ownNetwork} />
          ))}
        </ul>
      ) : (
        <Unknown error={facts.devices.error} />
      )}
      <LinkDevice />
    </div>
  );
}

function statusOf({ linkExpires, isThis, isOnline, lastSeen, since }: OwnDevice): string {
  const t = texts.value;
  if (linkExpires) return accessTexts().unusedLink(clock(linkExpires));
  if (isThis) return t.thisDevice;
  // An offline page cannot know whether another device is still online.
  if (isOnline && connection.value.isOnline) return t.isOnline;
  // The server rounds this time down to the hour, so it is not shown as a time of day, and can precede the login.
  return accessTexts().lastActive(dayName(lastSeen > since ? lastSeen : since));
}

function DeviceRow({ device, ownNetwork }: { device: OwnDevice; ownNetwork: string | undefined }): JSX.Element {
  const t = texts.value;
  const { number, linkExpires, network } = device;
  const [isRenaming, setRenaming] = useState(false);
  const change = useChange<string>(`device ${String(number)}`);
  const name = change.wanted ?? device.name;
  const title = linkExpires && name === defaultLinkName ? accessTexts().deviceLink : name;
  // The change stays pending until the list shows it.
  const start = (wanted: string, request: Promise<void>, done: string): void => {
    const { devices } = account().facts;
    change.start(
      wanted,
      request.then(() => Promise.allSettled([devices.refresh()])),
      done,
    );
  };
  const rename = (typed: string): void => {
    setRenaming(false);
    if (typed && typed !== name) start(typed, account().nameDevice(number, typed), t.saved);
  };
  const end = (): void => start(name, account().endDevice(number), t.deviceEnded);
  return (
    <li class="setting">
      {isRenaming ? (
        <NameField name={name} save={rename} />
      ) : (
        <span>
          <bdi>{title}</bdi> {change.isPending && <PendingMark />}
          <small>{statusOf(device)}</small>
          {network && network !== ownNetwork && (
            <small>
              {accessTexts().otherNetwork} <bdi dir="ltr">{network.replace(/[0:]\/\d+$/, '*')}</bdi>
            </small>
          )}
          {!linkExpires && <small>{accessTexts().added(fullTime(device.since))}</small>}
          <ActionStatus action={change} />
        </span>
      )}
      <span>
        <IconButton icon="edit" label={t.renameDevice(title)} onClick={() => setRenaming(!isRenaming)} />
        {!device.isThis && (
          <IconButton
            icon="logout"
            label={t.endNamedDevice(title)}
            onClick={() => ifConfirmed(t.endDevice, t.confirm.endDevice(title), end)}
          />
        )}
      </span>
    </li>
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
