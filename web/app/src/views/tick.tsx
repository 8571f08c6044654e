// How far a message of one's own has come.
import type { Message } from '@chasqui/client';
import type { JSX } from 'preact';

import { watch } from '../chat_view/watch_message.js';
import { texts } from '../i18n.js';
import { detailTexts } from '../message_details/texts.js';
import { Icon, type IconName } from './icon.js';

const icons: Record<Message['state'], IconName> = {
  sending: 'clock',
  accepted: 'check',
  delivered: 'checks',
  read: 'checks',
  failed: 'failed',
};

export function Tick({ message }: { message: Message }): JSX.Element | null {
  watch(message);
  if (message.content.kind === 'call') return null;
  if (message.isBeingWithdrawn)
    return (
      <span class="tick is-withdrawn">
        <Icon name="trash" />
        <span class="unseen">{detailTexts().deleting}</span>
      </span>
    );
  const { state } = message;
  return (
    <span class={`tick is-${state}`}>
      <Icon name={icons[state]} />
      <span class="unseen">{texts.value.states[state]}</span>
    </span>
  );
}
