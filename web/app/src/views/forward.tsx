// Chooses the chats to which messages are forwarded, and sends them.
import type { Conversation, Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { forward, ForwardStatus, type Copy } from '../find/forward_status.js';
import { Chip } from '../find/person_row.js';
import { findTexts } from '../find/texts.js';
import { texts } from '../i18n.js';
import { isErased } from '../message_lookup.js';
import { titleOf } from '../people.js';
import { open, show } from '../place.js';
import { endSelection } from '../reading/state.js';
import { tell } from '../results/report.js';
import { showSent } from '../timeline.js';
import { watchNames } from '../watch.js';
import { Title } from './avatar.js';
import { ChatPicker } from './chat_picker.js';
import { closeSheet, Dialog } from './dialog.js';
import { Icon } from './icon.js';

// These follow the server's default limits `forward_device_burst` and `forwards_viral`.
const targetsMax = 5;
const viralForwards = 5;

// Several messages are sent in the given order.
export function Forward({ message, close }: { message: Message | Message[]; close?: () => void }): JSX.Element {
  watchNames();
  const messages = [message].flat();
  const t = texts.value;
  const [chosen, setChosen] = useState<Conversation[]>([]);
  const [copies, setCopies] = useState<Copy[]>();
  const isViral = messages.some(({ forwards }) => forwards >= viralForwards);
  const limit = isViral ? findTexts().forwardOnce : findTexts().forwardLimit(targetsMax);
  const fileCount = messages.length === 1 ? (messages[0]?.files.length ?? 0) : 0; // The viewer shows only one.

  const toggle = (chat: Conversation): void => {
    if (chosen.includes(chat)) return setChosen(chosen.filter((one) => one !== chat));
    if (chosen.length >= (isViral ? 1 : targetsMax)) return tell(limit);
    setChosen([...chosen, chat]);
  };
  const send = (): void => {
    if (messages.some(isErased)) return tell(t.messageUnavailable);
    const all = chosen.flatMap((chat) => messages.map((original) => forward(original, chat)));
    if (chosen.length > 1) return setCopies(all);
    // A single chat opens, and its messages show their state.
    if (open.peek()?.conversation !== chosen[0]) for (const { sent } of all) showSent(sent);
    endSelection();
    show(chosen[0]);
  };
  const finish = (): void => {
    endSelection();
    closeSheet();
  };

  if (copies) {
    return (
      <Dialog title={t.forwardTo} close={finish}>
        <ForwardStatus first={copies} done={finish} />
      </Dialog>
    );
  }
  return (
    <Dialog title={t.forwardTo} kind="picker" close={close}>
      <ChatPicker chosen={chosen} choose={toggle} />
      <div class="forward-bar">
        {chosen.length > 0 && (
          <ul class="chips" aria-label={findTexts().chosenChats}>
            {chosen.map((one) => (
              <Chip key={one.id} removal={`${t.remove}: ${titleOf(one)}`} remove={() => toggle(one)}>
                <Title conversation={one} />
              </Chip>
            ))}
          </ul>
        )}
        <p class="setting">
          <small>
            {fileCount > 1 && `${findTexts().forwardsAll(fileCount)} `}
            {limit}
          </small>
          <button type="button" class="button main" disabled={chosen.length === 0} onClick={send}>
            <Icon name="send" /> {t.send}
          </button>
        </p>
      </div>
    </Dialog>
  );
}
