// The pages of the settings, and the list that opens them.
import './pages.css';

import type { FunctionComponent, JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

import { Devices } from '../account/devices.js';
import { PauseSettings } from '../alerts/pause_settings.js';
import { NotificationSettings } from '../push/settings.js';
import { Icon, type IconName } from '../views/icon.js';
import { OwnAccount } from '../views/own_account.js';
import { Blocked, PrivacyChoices } from '../views/settings_privacy.js';
import { Appearance } from './appearance.js';
import { StorageSettings } from './storage.js';
import { settingsTexts, type SettingsPage } from './texts.js';

function Notifications(): JSX.Element {
  return (
    <>
      <div class="settings-group">
        <NotificationSettings />
      </div>
      <PauseSettings />
    </>
  );
}

function Privacy(): JSX.Element {
  return (
    <>
      <PrivacyChoices />
      <Blocked />
    </>
  );
}

export const pages: Record<SettingsPage, { icon: IconName; View: FunctionComponent }> = {
  notifications: { icon: 'bell', View: Notifications },
  privacy: { icon: 'lock', View: Privacy },
  appearance: { icon: 'image', View: Appearance },
  storage: { icon: 'download', View: StorageSettings },
  devices: { icon: 'device', View: Devices },
  account: { icon: 'key', View: OwnAccount },
};

interface Props {
  focused: SettingsPage | undefined; // the page from which the user has returned
  open: (page: SettingsPage) => void;
}

export function PageList({ focused, open }: Props): JSX.Element {
  const { titles, summaries } = settingsTexts();
  const focusedRow = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => focusedRow.current?.focus(), []);
  return (
    <div class="settings-group">
      {(Object.keys(pages) as SettingsPage[]).map((page) => (
        <button
          key={page}
          ref={page === focused ? focusedRow : null}
          type="button"
          class="button opens"
          data-page={page}
          onClick={() => open(page)}
        >
          <Icon name={pages[page].icon} />
          <span>
            {titles[page]} <small>{summaries[page]}</small>
          </span>
          <Icon name="back" />
        </button>
      ))}
    </div>
  );
}
