// The dialog that reports a message or a person to the server's administrators.
import type { Message, Person } from '@chasqui/client';
import type { JSX } from 'preact';

import { onErase } from '../local_data.js';
import { shownHandle } from '../people.js';
import { sheet, tell } from '../place.js';
import { account } from '../session.js';
import { closeSheet, Dialog } from '../views/dialog.js';
import { textOf } from '../views/fields.js';
import { Form } from '../views/form.js';
import { accountTexts } from './texts.js';

const reasonBytesMax = 2_000;

// The reason that the user was last typing, so that closing the dialog does not lose it.
let draft: { about: Person | Message; reason: string } | undefined;
onErase(() => (draft = undefined));

export function Report({ person, message }: { person: Person; message?: Message }): JSX.Element {
  const t = accountTexts();
  const about = message ?? person;
  const submit = async (data: FormData): Promise<void> => {
    const reason = textOf(data, 'reason').trim();
    if (new Blob([reason]).size > reasonBytesMax) throw new Error(t.reasonTooLong);
    const { api } = account();
    const shown = sheet.peek();
    await (message ? api.reportMessage(message, reason) : api.reportUser(person, reason));
    if (draft?.about === about) draft = undefined;
    if (sheet.peek() === shown) closeSheet();
    tell(t.reportSent);
  };
  return (
    <Dialog title={message ? t.reportMessage : t.reportPerson(shownHandle(person))}>
      <Form action={t.sendReport} submit={submit}>
        <p>{message ? t.messageReportShows : t.personReportShows}</p>
        <label>
          {t.reportReason}
          <textarea
            name="reason"
            dir="auto"
            rows={4}
            autofocus
            defaultValue={draft?.about === about ? draft.reason : ''}
            onInput={({ currentTarget }) => (draft = { about, reason: currentTarget.value })}
          />
        </label>
      </Form>
    </Dialog>
  );
}
