// The dialog that reports a message or a person to the server's administrators.
import type { Message, Person } from '@chasqui/client';
import type { JSX } from 'preact';

import { shownHandle } from '../people.js';
import { sheet } from '../place.js';
import { useKept } from '../results/kept.js';
import { tell } from '../results/report.js';
import { account } from '../session.js';
import { closeSheet, Dialog } from '../views/dialog.js';
import { textOf } from '../views/fields.js';
import { Form } from '../views/form.js';
import { accountTexts } from './texts.js';

const reasonBytesMax = 2_000;

export function Report({ person, message }: { person: Person; message?: Message }): JSX.Element {
  const t = accountTexts();
  const [typed, setTyped] = useKept<string>(`report ${message?.id ?? person.id}`, '');
  const submit = async (data: FormData): Promise<void> => {
    const reason = textOf(data, 'reason').trim();
    if (new Blob([reason]).size > reasonBytesMax) throw new Error(t.reasonTooLong);
    const { api } = account();
    const shown = sheet.peek();
    await (message ? api.reportMessage(message, reason) : api.reportUser(person, reason));
    setTyped('');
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
            value={typed}
            onInput={({ currentTarget }) => setTyped(currentTarget.value)}
          />
        </label>
      </Form>
    </Dialog>
  );
}
