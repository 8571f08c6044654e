// To whom a message goes on.
import type { Conversation, Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { isCalled } from '../called.js';
import { conversations } from '../chat_list.js';
import { ifConfirmed } from '../confirm.js';
import { texts } from '../i18n.js';
import { isErased } from '../message_lookup.js';
import { hasLeft, titleOf } from '../people.js';
import { rememberOriginal } from '../pictures.js';
import { attempt, show, tell } from '../place.js';
import { readingTexts } from '../reading/texts.js';
import { account } from '../session.js';
import { showSent } from '../timeline.js';
import { Avatar } from './avatar.js';
import { Dialog } from './dialog.js';
import { DirectoryResults, useDirectory } from './directory.js';
import { Rows } from './rows.js';

// Several messages are sent in the given order.
export function Forward({ message, close }: { message: Message | Message[]; close?: () => void }): JSX.Element {
  const messages = [message].flat();
  const t = texts.value;
  const [words, setWords] = useState('');
  const found = conversations('known')
    .filter(isCalled(words))
    .filter((one) => !hasLeft(one));
  const people = useDirectory(words)?.filter(({ id }) => !found.some(({ other }) => other?.id === id));
  const consequence = (name: string): string =>
    messages.length > 1 ? readingTexts().forwardSeveral(messages.length, name) : t.confirm.forward(name);
  const forwardTo = (one: Conversation): void =>
    ifConfirmed(t.forward, consequence(titleOf(one)), () => {
      if (messages.some(isErased)) return tell(t.messageUnavailable);
      for (const original of messages) {
        const sent = one.forward(original);
        rememberOriginal(sent, original);
        showSent(sent);
      }
      show(one);
    });
  return (
    <Dialog title={t.forwardTo} close={close}>
      <input
        type="search"
        aria-label={t.findConversation}
        placeholder={t.findConversation}
        value={words}
        onInput={(event) => {
          setWords(event.currentTarget.value);
        }}
      />
      {found.length === 0 && people?.length === 0 && <p class="nothing">{t.nothingFound}</p>}
      <Rows
        items={found}
        keyOf={(one) => one.id}
        rem={3.75}
        label={t.conversations}
        render={(one, tabIndex) => (
          <button type="button" class="row" tabIndex={tabIndex} onClick={() => forwardTo(one)}>
            <Avatar conversation={one} size="small" />
            <bdi>{titleOf(one)}</bdi>
          </button>
        )}
      />
      <DirectoryResults
        people={people}
        choose={({ handle }) => attempt(account().conversation(handle).then(forwardTo))}
      />
    </Dialog>
  );
}
