// The settings: the user's name and picture, the page's appearance, and the sections that other files provide.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { details } from '../account/details.js';
import { accountTexts } from '../account/texts.js';
import { PauseSettings } from '../alerts/pause_settings.js';
import { drafts } from '../composer/draft.js';
import { allEntries } from '../composer/outbox.js';
import { ifConfirmed } from '../confirm.js';
import { showFace } from '../faces.js';
import { useFact } from '../facts.js';
import { language, languages, speak, texts } from '../i18n.js';
import { KeyboardSettings } from '../keys/settings.js';
import { personLink, show } from '../place.js';
import { NotificationSettings } from '../push/settings.js';
import { ActionStatus } from '../results/action.js';
import { PendingMark, useChange } from '../results/change.js';
import { attempt } from '../results/report.js';
import { resultTexts } from '../results/texts.js';
import { account, isStorageEvictable } from '../session.js';
import { logOut } from '../session_lifecycle.js';
import { applyTheme, theme, themes, type Theme } from '../theme.js';
import { Face } from './avatar.js';
import { Dialog } from './dialog.js';
import { Icon } from './icon.js';
import { OwnAccount } from './own_account.js';
import { PicturePicker } from './picture_picker.js';
import { Blocked, PrivacyChoices } from './settings_privacy.js';
import { Section } from './settings_section.js';

export function Settings(): JSX.Element {
  const t = texts.value;
  const confirmLogOut = (): void => {
    const hasUnsent = drafts.all.peek().size + allEntries().length + account().pending.length > 0;
    ifConfirmed(t.logOut, hasUnsent ? `${t.logOutMeans} ${t.confirm.unsentIsLost}` : t.logOutMeans, () =>
      attempt(logOut()),
    );
  };
  const { me } = account();
  return (
    <Dialog title={t.settings} kind="settings">
      <Profile />
      <div class="settings-group">
        <button
          type="button"
          class="button"
          onClick={() => {
            attempt(navigator.clipboard.writeText(personLink(me.handle)), t.copied);
          }}
        >
          <Icon name="link" /> {t.copyMyLink}
        </button>
        <button
          type="button"
          class="button"
          onClick={() => {
            attempt(
              account()
                .conversation(me.handle)
                .then((notes) => {
                  show(notes);
                }),
            );
          }}
        >
          <Icon name="pin" /> {t.notesToSelf}
        </button>
        {details.value?.isAdmin && (
          <a class="button" href="/admin">
            <Icon name="settings" /> {accountTexts().adminConsole}
          </a>
        )}
      </div>
      <Section icon="bell" title={t.sections.notifications}>
        <NotificationSettings />
      </Section>
      <PauseSettings />
      <Section icon="image" title={t.appearance}>
        <Choice
          label={t.theme}
          value={theme.value}
          options={themes.map((one) => [one, t.themes[one]])}
          choose={(one) => {
            applyTheme(one as Theme);
          }}
        />
        <Choice label={t.language} value={language.value} options={languages} choose={(one) => attempt(speak(one))} />
      </Section>
      <KeyboardSettings />
      <PrivacyChoices />
      <Blocked />
      <OwnAccount />
      <div class="settings-group">
        <button type="button" class="button grave" onClick={confirmLogOut}>
          <Icon name="logout" /> {t.logOut}
        </button>
      </div>
      {isStorageEvictable.value && <small>{t.storageEvictable}</small>}
    </Dialog>
  );
}

interface ChoiceProps {
  label: string;
  value: string;
  options: [string, string][];
  choose: (value: string) => void;
}

function Choice({ label, value, options, choose }: ChoiceProps): JSX.Element {
  return (
    <label class="setting">
      <span>{label}</span>
      <select
        value={value}
        onChange={(event) => {
          choose(event.currentTarget.value);
        }}
      >
        {options.map(([one, name]) => (
          <option key={one} value={one}>
            {name}
          </option>
        ))}
      </select>
    </label>
  );
}

function Profile(): JSX.Element {
  const t = texts.value;
  const { me, facts } = account();
  const stored = useFact(facts.profile(me));
  const change = useChange<string>('name');
  const [typed, setTyped] = useState<string>();
  const name = change.wanted ?? stored?.name;
  const isEdited = typed !== undefined && typed.trim() !== name;
  const take = async (picture: Blob): Promise<void> => {
    await account().setProfile({ picture: new Uint8Array(await picture.arrayBuffer()) });
    showFace(me, picture);
  };
  return (
    <form
      class="form profile"
      onSubmit={(event) => {
        event.preventDefault();
        if (isEdited) change.start(typed.trim(), account().setProfile({ name: typed.trim() }), t.saved);
        setTyped(undefined);
      }}
    >
      <PicturePicker label={t.changePicture} kind="face" take={take}>
        <Face person={me} size="large" />
      </PicturePicker>
      <p dir="ltr">@{me.handle}</p>
      <label>
        <span>
          {t.name} {change.isPending && <PendingMark />}
        </span>
        <input
          dir="auto"
          maxLength={64}
          autocomplete="name"
          placeholder={name === undefined ? resultTexts().unknown : ''}
          value={typed ?? name ?? ''}
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        />
      </label>
      <ActionStatus action={change} />
      {isEdited && <button class="button main">{t.save}</button>}
    </form>
  );
}
