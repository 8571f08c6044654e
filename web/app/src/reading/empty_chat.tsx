// Explains a chat that has no messages, and offers a first one.
import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';

import { submit } from '../composer/outbox.js';
import { texts } from '../i18n.js';
import { isOwnNotes } from '../people.js';
import { Avatar } from '../views/avatar.js';
import { readingTexts } from './texts.js';

const wave = '👋';

export function EmptyChat({ conversation, canSend }: { conversation: Conversation; canSend: boolean }): JSX.Element {
  const t = readingTexts();
  const kind = conversation.isGroup ? 'emptyGroup' : isOwnNotes(conversation) ? 'emptyNotes' : 'emptyDirect';
  return (
    <div class="empty-chat">
      <Avatar conversation={conversation} size="large" />
      <h2>{texts.value.nothingYet}</h2>
      {canSend && <p>{t[kind]}</p>}
      {canSend && kind === 'emptyDirect' && (
        <button type="button" class="button main" onClick={() => submit(conversation, { text: wave })}>
          <span aria-hidden="true">{wave}</span> {t.wave}
        </button>
      )}
    </div>
  );
}
