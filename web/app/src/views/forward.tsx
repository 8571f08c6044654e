// Chooses the chats to which messages are forwarded, and sends them.
import type { Conversation, Group, Message, Person } from '@chasqui/client';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { isCalled } from '../called.js';
import { conversations } from '../chat_list.js';
import { forward, ForwardStatus, type Copy } from '../find/forward_status.js';
import { Chip } from '../find/person_row.js';
import { findTexts } from '../find/texts.js';
import { texts } from '../i18n.js';
import { isErased } from '../message_lookup.js';
import { isOwnNotes, titleOf } from '../people.js';
import { attempt, show, tell } from '../place.js';
import { endSelection } from '../reading/state.js';
import { account } from '../session.js';
import { showSent } from '../timeline.js';
import { watchNames } from '../watch.js';
import { Avatar, Name } from './avatar.js';
import { closeSheet, Dialog } from './dialog.js';
import { DirectoryResults, usePeople } from './directory.js';
import { Icon } from './icon.js';
import { Rows } from './rows.js';

// These follow the server's default limits `forward_device_burst` and `forwards_viral`.
const targetsMax = 5;
const viralForwards = 5;

// While a group's permissions are unknown, the server decides.
function maySend(chat: Conversation): boolean {
  return chat.isGroup ? (chat as Group).may('send') !== false : chat.other?.status !== 'deleted' && !chat.isBlocked;
}

function Title({ chat }: { chat: Conversation }): JSX.Element {
  return chat.other && !isOwnNotes(chat) ? <Name person={chat.other} /> : <bdi class="name">{titleOf(chat)}</bdi>;
}

// Several messages are sent in the given order.
export function Forward({ message, close }: { message: Message | Message[]; close?: () => void }): JSX.Element {
  watchNames();
  const messages = [message].flat();
  const t = texts.value;
  const [words, setWords] = useState('');
  const [chosen, setChosen] = useState<Conversation[]>([]);
  const [copies, setCopies] = useState<Copy[]>();
  const isViral = messages.some(({ forwards }) => forwards >= viralForwards);
  const limit = isViral ? findTexts().forwardOnce : findTexts().forwardLimit(targetsMax);

  const known = conversations('known');
  const chats = [...new Set([...chosen.filter((one) => !known.includes(one)), ...known])]
    .filter(isCalled(words))
    .filter(maySend);
  const isNew = (person: Person): boolean =>
    ![...chats, ...account().conversations.filter((one) => !maySend(one))].some(({ other }) => other === person);
  const found = usePeople(words, isNew);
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
    for (const { sent } of all) showSent(sent);
    attempt(Promise.all(all.map(({ sent }) => sent.until('accepted'))));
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
      <input
        type="search"
        aria-label={t.findConversation}
        placeholder={t.findConversation}
        value={words}
        onInput={({ currentTarget }) => setWords(currentTarget.value)}
      />
      {chats.length > 0 && (
        <Rows
          items={chats}
          keyOf={({ id }) => id}
          rem={3.75}
          label={t.conversations}
          render={(one, tabIndex) => (
            <button
              type="button"
              class="row"
              tabIndex={tabIndex}
              aria-pressed={chosen.includes(one)}
              onClick={() => toggle(one)}
            >
              <Avatar conversation={one} size="small" />
              <span class="identity">
                <Title chat={one} />
              </span>
              <span class="chosen-mark">
                <Icon name="check" />
              </span>
            </button>
          )}
        />
      )}
      <DirectoryResults found={found} choose={(person) => attempt(account().conversation(person).then(toggle))} />
      {chats.length + found.people.length === 0 && found.isComplete && <p class="nothing">{t.nothingFound}</p>}
      <div class="forward-bar">
        {chosen.length > 0 && (
          <ul class="chips" aria-label={findTexts().chosenChats}>
            {chosen.map((one) => (
              <Chip key={one.id} removal={`${t.remove}: ${titleOf(one)}`} remove={() => toggle(one)}>
                <Title chat={one} />
              </Chip>
            ))}
          </ul>
        )}
        <p class="setting">
          <small>{limit}</small>
          <button type="button" class="button main" disabled={chosen.length === 0} onClick={send}>
            <Icon name="send" /> {t.send}
          </button>
        </p>
      </div>
    </Dialog>
  );
}
