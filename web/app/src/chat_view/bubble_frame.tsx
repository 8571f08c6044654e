// The layout of one message. The web client and the embedded chat each add their own content and actions.
import type { Message, Person } from '@chasqui/client';
import type { ComponentChildren, ArticleHTMLAttributes, JSX } from 'preact';

import { isMergedCall } from '../calls/entry.js';
import { nameOf } from '../contacts/labels.js';
import { texts } from '../i18n.js';
import { plainText } from '../plain_text.js';
import { readingTexts } from '../reading/texts.js';
import { reasonOf } from '../reason.js';
import type { Timeline } from '../timeline.js';
import { clock } from '../times.js';
import { Icon } from '../views/icon.js';
import { Tick } from '../views/tick.js';
import { senderClass } from './initials.js';
import { useMessage, useMessageAt } from './watch_message.js';

// One to three emoji and nothing else: shown large. What belongs to one of them are its marks and joiners.
const signs =
  /^(\p{RI}{2}|[\d#*]\ufe0f?\u20e3|\p{Extended_Pictographic}(\p{M}|\p{Emoji_Modifier}|[\u{e0020}-\u{e007f}]|\u200d\p{Extended_Pictographic})*){1,3}$/u;
// These characters can move the end of a line to its other side, where no space is reserved for the time.
const directionOverrides = /[\u202a-\u202e\u2066-\u2068]/;

// False once the message is deleted or has expired.
export function hasContent({ content }: Message): boolean {
  return content.kind !== 'deleted' && content.kind !== 'expired';
}

// What a screen reader says for the message.
export function bubbleLabel(message: Message): string {
  const t = texts.value;
  return `${message.isMine ? t.you : nameOf(message.from)}, ${clock(message.time)}: ${plainText(message, t)}`;
}

interface Props {
  message: Message;
  isFirst: boolean; // of several by the same person
  attributes: ArticleHTMLAttributes<HTMLElement>; // of the bubble itself
  before?: ComponentChildren; // This and the next are in the line, beside the bubble.
  after?: ComponentChildren;
  face: ComponentChildren; // This and the next are shown for the first message of another member of a group.
  sender: ComponentChildren;
  onFaceClick?: (() => void) | undefined;
  children: ComponentChildren; // the quote and the content
  below: ComponentChildren; // the failure and the reactions
}

export function BubbleFrame(props: Props): JSX.Element {
  const { message, isFirst } = props;
  const t = texts.value;
  useMessage(message);
  const { content, conversation, isMine, from } = message;
  if (isMergedCall(message)) return <></>;
  if (content.kind === 'change' || content.kind === 'timer') {
    const who = isMine ? t.you : nameOf(from);
    return (
      <p class="change">{content.kind === 'change' ? plainText(message, t) : `${who}: ${plainText(message, t)}`}</p>
    );
  }
  const showsFace = conversation.isGroup && !isMine;
  const isWhole = hasContent(message);
  const isSign = content.kind === 'text' && signs.test(content.text);
  const isStarred = isWhole && message.isStarred;
  const edited = message.isEdited && isWhole ? t.edited : '';
  const time = clock(message.time);
  const layout = isSign ? 'is-sign' : directionOverrides.test(message.text) ? '' : 'has-inline-time';
  return (
    <div class={`line ${isMine ? 'is-mine' : ''} ${isFirst ? 'is-first' : ''}`}>
      {props.before}
      {showsFace && (
        <span class="line-face" onClick={isFirst ? props.onFaceClick : undefined}>
          {isFirst && props.face}
        </span>
      )}
      <article
        class={`bubble is-${content.kind} ${layout}`}
        style={{
          '--foot-text': JSON.stringify(`${edited} ${time}`),
          '--foot-icons': String(Number(isMine) + Number(isStarred)),
        }}
        aria-label={bubbleLabel(message)}
        {...props.attributes}
      >
        {showsFace && isFirst && <header class={`bubble-from ${senderClass(from)}`}>{props.sender}</header>}
        {message.forwards > 0 && isWhole && (
          <p class="forwarded">
            <Icon name="forward" /> {t.forwarded}
          </p>
        )}
        {props.children}
        <footer class="bubble-foot">
          {isStarred && (
            <span class="starred" role="img" aria-label={readingTexts().starred}>
              <Icon name="star" />
            </span>
          )}
          {edited && <span>{edited}</span>}
          <time dateTime={message.time.toISOString()}>{time}</time>
          {isMine && <Tick message={message} />}
        </footer>
        {props.below}
      </article>
      {props.after}
    </div>
  );
}

interface QuoteProps {
  timeline: Timeline;
  number: number;
  onClick: (isAvailable: boolean) => void;
  thumbnail?: (quoted: Message) => ComponentChildren;
}

export function Quote({ timeline: { conversation }, number, onClick, thumbnail }: QuoteProps): JSX.Element {
  const t = texts.value;
  const quoted = useMessageAt(conversation, number);
  const isHidden = conversation.isHidden(number);
  const placeholder = isHidden ? t.wasDeleted : quoted === null ? t.messageUnavailable : '';
  return (
    <button
      type="button"
      class={`quote ${quoted && !quoted.isMine ? senderClass(quoted.from) : ''}`}
      onClick={() => onClick(!isHidden && quoted !== null)}
    >
      <bdi class="name">{quoted ? (quoted.isMine ? t.you : nameOf(quoted.from)) : '…'}</bdi>
      <span dir="auto">{quoted ? plainText(quoted, t).slice(0, 200) : placeholder}</span>
      {quoted && thumbnail?.(quoted)}
    </button>
  );
}

interface FailureProps {
  message: Message;
  onRemove: () => void;
  onResent: (copy: Message) => void;
}

export function Failure({ message, onRemove, onResent }: FailureProps): JSX.Element {
  const t = texts.value;
  const { text, conversation } = message;
  const sendAgain = (): void => {
    onRemove();
    onResent(conversation.send(text, { linkPreview: message.linkPreview }));
  };
  return (
    <div class="failed" role="alert">
      <p>{reasonOf(message.failure)}</p>
      {text && message.content.kind === 'text' && (
        <button type="button" class="button" onClick={sendAgain}>
          {t.sendAgain}
        </button>
      )}
      <button type="button" class="button" onClick={onRemove}>
        {t.remove}
      </button>
    </div>
  );
}

export function reactionLabel(emoji: string, people: Person[]): string {
  return `${emoji} ${people.map(nameOf).join(', ')}`;
}
