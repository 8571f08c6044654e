// Asks for a date, and jumps to the first message of that day in the user's time zone.
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';

import { attempt } from '../results/report.js';
import type { Timeline } from '../timeline.js';
import { Dialog } from '../views/dialog.js';
import { firstMessageSince } from './find_date.js';
import { closeDialog } from './state.js';
import { readingTexts } from './texts.js';

// The local date as YYYY-MM-DD.
function fieldValue(time: Date): string {
  return new Date(time.getTime() - time.getTimezoneOffset() * 60_000).toISOString().slice(0, 10);
}

export function DateDialog({ timeline }: { timeline: Timeline }): JSX.Element {
  const t = readingTexts();
  const field = useRef<HTMLInputElement>(null);
  const [initial] = useState(() => fieldValue(timeline.messages.peek().at(-1)?.time ?? new Date()));
  const [isTooLate, setTooLate] = useState(false);
  const jump = async (): Promise<void> => {
    // Without a time of day, the date would be parsed as UTC.
    const message = await firstMessageSince(timeline.conversation, new Date(`${field.current?.value ?? ''}T00:00`));
    if (!field.current) return; // The user has closed the dialog.
    if (message?.number === undefined) return setTooLate(true);
    closeDialog();
    await timeline.goTo(message.number, 'day');
  };
  return (
    <Dialog title={t.goToDate} kind="date-dialog" close={closeDialog}>
      <form
        class="form"
        onSubmit={(event) => {
          event.preventDefault();
          attempt(jump());
        }}
      >
        <label>
          {t.date}
          <input
            ref={field}
            type="date"
            required
            autofocus
            max="9999-12-31"
            defaultValue={initial}
            onInput={() => setTooLate(false)}
          />
        </label>
        {isTooLate && (
          <p class="trouble" role="alert">
            {t.nothingSince}
          </p>
        )}
        <button class="button main">{t.go}</button>
      </form>
    </Dialog>
  );
}
