// The banner that announces a message in a chat that the user does not see.
//
// A modal dialog covers the page and makes it inert, so the banner is rendered inside the topmost dialog.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { question } from '../confirm.js';
import { topModal, type Cover } from '../covers.js';
import { texts } from '../i18n.js';
import { nameOf } from '../people.js';
import { showChatOrInvitation } from '../place.js';
import { showsPreviews } from '../push/preferences.js';
import { Avatar, Name } from '../views/avatar.js';
import { Icon, IconButton } from '../views/icon.js';
import { useMessage, watchNames } from '../watch.js';
import { senderOf, type Subject } from './arrival.js';
import { useAvoidField } from './avoid_field.js';
import { describe } from './describe.js';
import { banner } from './follow.js';
import { ReactionLine } from './reaction_line.js';

const shownMs = 6_000;

function hide(): void {
  banner.value = undefined;
}

function openSubject(subject: Subject): void {
  hide();
  question.peek()?.answer(false);
  showChatOrInvitation(subject.conversation, subject.kind === 'reaction' ? subject.message.number : undefined);
}

function Card({ subject }: { subject: Subject }): JSX.Element {
  watchNames();
  useMessage('message' in subject ? subject.message : undefined);
  const frame = useAvoidField();
  const [isHeld, setHeld] = useState(false); // while the user points at it or has focused it
  useEffect(() => {
    const timer = isHeld ? undefined : setTimeout(hide, shownMs);
    return () => clearTimeout(timer);
  }, [subject, isHeld]);
  const { title, body } = describe(subject);
  // The sender and the text can run in different directions, so each is truncated by itself.
  const person = senderOf(subject);
  const sender = person && subject.conversation.isGroup ? nameOf(person) : '';
  const hasSender = sender !== '' && body.startsWith(`${sender}: `);
  const text = hasSender ? body.slice(sender.length + 2) : body;
  return (
    <div
      ref={frame}
      class="alert-banner"
      onPointerMove={() => setHeld(true)}
      onPointerLeave={() => setHeld(false)}
      onFocusIn={() => setHeld(true)}
      onFocusOut={() => setHeld(false)}
    >
      <button type="button" class="alert-open" onClick={() => openSubject(subject)}>
        {showsPreviews.value ? (
          <Avatar conversation={subject.conversation} size="small" />
        ) : (
          <span class="avatar small">
            <Icon name="chat" />
          </span>
        )}
        <span class="alert-text">
          <bdi class="alert-title">{title}</bdi>{' '}
          <span class="alert-body">
            {person && hasSender && (
              <span class="row-prefix">
                <Name person={person} isPlain />
                {': '}
              </span>
            )}
            {subject.kind === 'reaction' ? <ReactionLine text={text} /> : <bdi>{text}</bdi>}
          </span>
        </span>
      </button>
      <IconButton icon="close" label={texts.value.dismiss} onClick={hide} />
    </div>
  );
}

// The region always exists, because screen readers announce only changes within an existing one.
function Region({ host }: { host?: Cover }): JSX.Element {
  const subject = topModal.value === host ? banner.value : undefined;
  return (
    <div class="alert-region" aria-live="polite" aria-atomic="true">
      {subject && <Card subject={subject} />}
    </div>
  );
}

export function PageBanner(): JSX.Element {
  return <Region />;
}

export function DialogBanner({ host }: { host: Cover }): JSX.Element {
  return <Region host={host} />;
}
