// Asks how long to mute a chat.
import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';

import { closeSheet, Dialog } from '../views/dialog.js';
import { Form } from '../views/form.js';
import { organizeTexts } from './texts.js';

const hourSeconds = 3_600;

export function Mute({ conversation }: { conversation: Conversation }): JSX.Element {
  const t = organizeTexts();
  const durations = [
    [t.eightHours, 8 * hourSeconds],
    [t.oneWeek, 7 * 24 * hourSeconds],
    [t.always, Infinity],
  ] as const;
  const mute = async (form: FormData): Promise<void> => {
    await conversation.muteNotifications({
      seconds: Number(form.get('seconds')),
      exceptMentions: form.has('mentions'),
    });
    closeSheet();
  };
  return (
    <Dialog title={t.mute} kind="mute">
      <Form action={t.confirmMute} submit={mute}>
        <small>{t.muteIsPrivate}</small>
        <fieldset aria-label={t.duration}>
          {durations.map(([label, seconds], i) => (
            <label key={seconds} class="switch">
              <input type="radio" name="seconds" value={seconds} defaultChecked={i === 0} autofocus={i === 0} /> {label}
            </label>
          ))}
        </fieldset>
        {conversation.isGroup && (
          <label class="switch">
            <input type="checkbox" name="mentions" defaultChecked /> {t.exceptMentions}
          </label>
        )}
      </Form>
    </Dialog>
  );
}
