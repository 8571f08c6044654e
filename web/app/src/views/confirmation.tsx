// Shows the open question of confirm.ts. Cancel has the focus, so that a repeated Enter confirms nothing.
import type { JSX } from 'preact';

import { question } from '../confirm.js';
import { texts } from '../i18n.js';
import { Dialog } from './dialog.js';

export function Confirmation(): JSX.Element | null {
  if (!question.value) return null;
  const { action, text, answer } = question.value;
  return (
    <Dialog title={action} kind="confirmation" close={() => answer(false)} describedBy="consequence">
      <p id="consequence">{text}</p>
      <p class="buttons">
        <button type="button" class="button" autofocus onClick={() => answer(false)}>
          {texts.value.cancel}
        </button>
        <button type="button" class="button grave" onClick={() => answer(true)}>
          {action}
        </button>
      </p>
    </Dialog>
  );
}
