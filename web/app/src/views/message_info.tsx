// A message's details in full: its sender, times and file names, and for an own message its state and receipts.
import type { Message, Person } from '@chasqui/client';
import type { ComponentChildren, JSX } from 'preact';
import { Fragment } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { detailTexts } from '../message_details/texts.js';
import { isErased } from '../message_lookup.js';
import { isOwnNotes } from '../people.js';
import { reasonOf } from '../reason.js';
import { connection } from '../session.js';
import { fullTime } from '../times.js';
import { useMessage } from '../watch.js';
import { Face, Name } from './avatar.js';
import { Dialog } from './dialog.js';

type Receipt = { person: Person; delivered?: Date; read?: Date };

export function MessageInfo({ message }: { message: Message }): JSX.Element {
  const t = detailTexts();
  useMessage(message);
  const { from, isMine, state, conversation } = message;
  const timeOf = (time: Date | undefined): string[] => (time && !isErased(message) ? [fullTime(time)] : []);
  const facts: [string, ComponentChildren[]][] = [
    [t.from, isMine ? [] : [<Name person={from} />]],
    [t.sent, [fullTime(message.time)]],
    [t.edited, timeOf(message.editTime)],
    [t.disappears, timeOf(message.disappears)],
    [t.status, isMine ? [texts.value.states[state]] : []],
    [t.files, message.files.map(({ name }) => <bdi>{name}</bdi>)],
  ];
  return (
    <Dialog title={texts.value.messageInfo}>
      <dl class="message-facts">
        {facts
          .filter(([, values]) => values.length > 0)
          .map(([label, values]) => (
            <Fragment key={label}>
              <dt>{label}</dt>
              {values.map((value, i) => (
                <dd key={i}>{value}</dd>
              ))}
            </Fragment>
          ))}
      </dl>
      {isMine && !isOwnNotes(conversation) && <Receipts message={message} />}
    </Dialog>
  );
}

function Receipts({ message }: { message: Message }): JSX.Element {
  const t = texts.value;
  const [receipts, setReceipts] = useState<Receipt[]>();
  const [trouble, setTrouble] = useState('');
  const { isOnline } = connection.value;
  useMessage(message);
  useEffect(() => {
    setTrouble('');
    if (isOnline) message.receipts().then(setReceipts, (error: unknown) => setTrouble(reasonOf(error)));
  }, [message, message.state, isOnline]);
  const describe = (time: Date | undefined, state: string): string =>
    time ? `${state} ${time.getTime() > 0 ? fullTime(time) : ''}` : '';
  return (
    <>
      <h3>{detailTexts().recipients}</h3>
      {trouble && <p class="trouble">{trouble}</p>}
      {!isOnline && !receipts && <small>{detailTexts().receiptsOffline}</small>}
      <ul class="people receipts" aria-busy={isOnline && !receipts && !trouble}>
        {receipts?.map(({ person, delivered, read }) => (
          <li key={person.id}>
            <Face person={person} size="small" />
            <span class="row-text">
              <span>
                <Name person={person} />
              </span>
              <small>{describe(read, t.states.read) || describe(delivered, t.states.delivered) || t.notThereYet}</small>
            </span>
          </li>
        ))}
      </ul>
    </>
  );
}
