// One message.
import type { Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';

import { isMergedCall } from '../calls/entry.js';
import { beginReply } from '../composer/draft.js';
import { isTouched } from '../composer/field.js';
import { maySendHere } from '../groups/rights.js';
import { texts } from '../i18n.js';
import { attachmentsIn, isVisual } from '../media/kinds.js';
import { Thumbnail } from '../media/thumbnail.js';
import { queuedChoice } from '../message_details/queued_choices.js';
import { reactionsByEmoji } from '../message_details/reactions.js';
import { selectedTextIn } from '../message_details/selected_text.js';
import { contextMenuHandlers } from '../organize/long_press.js';
import { nameOf } from '../people.js';
import { sheet, showContact } from '../place.js';
import { plainText } from '../plain_text.js';
import { MessageCheckbox } from '../reading/selection.js';
import { isSelectable, selection } from '../reading/state.js';
import { readingTexts } from '../reading/texts.js';
import { reasonOf } from '../reason.js';
import { attempt, tell } from '../results/report.js';
import { acknowledge } from '../results/state.js';
import { PendingMark } from '../results/change.js';
import { clock } from '../times.js';
import { showSent, type Timeline } from '../timeline.js';
import { useMessage, useMessageAt, watch } from '../watch.js';
import { Face, Name, senderClass } from './avatar.js';
import { ContentOf } from './contents.js';
import { Icon, IconButton } from './icon.js';
import { Tick } from './tick.js';

// One to three emoji and nothing else: shown large. What belongs to one of them are its marks and joiners.
const signs =
  /^(\p{RI}{2}|[\d#*]\ufe0f?\u20e3|\p{Extended_Pictographic}(\p{M}|\p{Emoji_Modifier}|[\u{e0020}-\u{e007f}]|\u200d\p{Extended_Pictographic})*){1,3}$/u;
// These characters can move the end of a line to its other side, where no space is reserved for the time.
const directionOverrides = /[\u202a-\u202e\u2066-\u2068]/;

// `pressed` is the bubble or a button beside it. The menu keeps clear of both.
function openMenu(message: Message, pressed: Element, isForReaction = false): void {
  const line = pressed.closest('.line') ?? pressed;
  const { left, right, top, height } = (line.querySelector('.bubble') ?? line).getBoundingClientRect();
  const button = pressed.getBoundingClientRect();
  const x = Math.min(left, button.left);
  const at = new DOMRect(x, top, Math.max(right, button.right) - x, height);
  sheet.value = { kind: 'message', message, at, selectedText: selectedTextIn(line), isForReaction };
}

interface Props {
  message: Message;
  timeline: Timeline;
  isFirst: boolean; // of several by the same person
  tabIndex: number;
}

export function Bubble({ message, timeline, isFirst, tabIndex }: Props): JSX.Element {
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
  const isWhole = content.kind !== 'deleted' && content.kind !== 'expired';
  const isSign = content.kind === 'text' && signs.test(content.text);
  const isSelecting = selection.value !== undefined;
  const isStarred = isWhole && message.isStarred;
  const edited = message.isEdited && isWhole ? t.edited : '';
  const time = clock(message.time);
  const label = `${isMine ? t.you : nameOf(from)}, ${time}: ${plainText(message, t)}`;
  const layout = isSign ? 'is-sign' : directionOverrides.test(message.text) ? '' : 'has-inline-time';
  return (
    <div class={`line ${isMine ? 'is-mine' : ''} ${isFirst ? 'is-first' : ''}`}>
      {isSelecting && isSelectable(message) && (
        <MessageCheckbox message={message} timeline={timeline} label={label} tabIndex={tabIndex} />
      )}
      {showsFace && (
        <span class="line-face" onClick={isFirst && !isSelecting ? () => showContact(from) : undefined}>
          {isFirst && <Face person={from} size="small" />}
        </span>
      )}
      <article
        class={`bubble is-${content.kind} ${layout}`}
        style={{
          '--foot-text': JSON.stringify(`${edited} ${time}`),
          '--foot-icons': String(Number(isMine) + Number(isStarred)),
        }}
        inert={isSelecting}
        tabIndex={tabIndex}
        aria-label={label}
        onClick={(event) => {
          const isOther = (event.target as Element).closest('a, button, input, label, audio, video');
          if (isTouched.matches && !isOther && !getSelection()?.toString()) openMenu(message, event.currentTarget);
        }}
        {...contextMenuHandlers((bubble) => openMenu(message, bubble), 'a:not(.link-card)')}
        onKeyDown={(event) => {
          if (event.target !== event.currentTarget || !['Enter', ' '].includes(event.key)) return;
          event.preventDefault();
          openMenu(message, event.currentTarget);
        }}
      >
        {showsFace && isFirst && (
          <header class={`bubble-from ${senderClass(from)}`}>
            <button type="button" tabIndex={tabIndex} aria-haspopup="dialog" onClick={() => showContact(from)}>
              <Name person={from} />
            </button>
          </header>
        )}
        {message.forwards > 0 && isWhole && (
          <p class="forwarded">
            <Icon name="forward" /> {t.forwarded}
          </p>
        )}
        {message.replyTo !== undefined && isWhole && <Quote timeline={timeline} number={message.replyTo} />}
        <ContentOf message={message} />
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
        {message.state === 'failed' && <Failed message={message} timeline={timeline} />}
        {isWhole && <Reactions message={message} />}
      </article>
      {isWhole && message.number !== undefined && !isSelecting && (
        <span class="line-actions">
          {maySendHere.value && (
            <IconButton
              icon="smile"
              tabIndex={-1}
              label={t.react}
              onClick={({ currentTarget }) => openMenu(message, currentTarget, true)}
            />
          )}
          {maySendHere.value && (
            <IconButton
              icon="reply"
              tabIndex={-1}
              label={t.reply}
              onClick={() => {
                beginReply(message);
              }}
            />
          )}
          <IconButton
            icon="more"
            tabIndex={-1}
            label={t.more}
            onClick={(event) => {
              openMenu(message, event.currentTarget);
            }}
          />
        </span>
      )}
    </div>
  );
}

function Quote({ timeline, number }: { timeline: Timeline; number: number }): JSX.Element {
  const t = texts.value;
  const { conversation } = timeline;
  const quoted = useMessageAt(conversation, number);
  const isHidden = conversation.isHidden(number);
  const placeholder = isHidden ? t.wasDeleted : quoted === null ? t.messageUnavailable : '';
  const visual = quoted && attachmentsIn(quoted).find(isVisual);
  return (
    <button
      type="button"
      class={`quote ${quoted && !quoted.isMine ? senderClass(quoted.from) : ''}`}
      onClick={() => {
        if (isHidden || quoted === null) tell(t.messageUnavailable);
        else attempt(timeline.goTo(number));
      }}
    >
      <bdi class="name">{quoted ? (quoted.isMine ? t.you : nameOf(quoted.from)) : '…'}</bdi>
      <span dir="auto">{quoted ? plainText(quoted, t).slice(0, 200) : placeholder}</span>
      {visual && <Thumbnail {...visual} />}
    </button>
  );
}

function Failed({ message, timeline }: { message: Message; timeline: Timeline }): JSX.Element {
  const t = texts.value;
  const { text, conversation } = message;
  useEffect(() => acknowledge(message.failure), [message]);
  return (
    <div class="failed" role="alert">
      <p>{reasonOf(message.failure)}</p>
      {text && message.content.kind === 'text' && (
        <button
          type="button"
          class="button"
          onClick={() => {
            timeline.remove(message);
            showSent(conversation.send(text, { linkPreview: message.linkPreview }));
          }}
        >
          {t.sendAgain}
        </button>
      )}
      <button
        type="button"
        class="button"
        onClick={() => {
          timeline.remove(message);
        }}
      >
        {t.remove}
      </button>
    </div>
  );
}

function Reactions({ message }: { message: Message }): JSX.Element | null {
  watch(message);
  const { me } = message.conversation.account;
  const groups = reactionsByEmoji(message);
  if (groups.size === 0) return null;
  return (
    <div class="reactions">
      {[...groups].map(([emoji, people]) => (
        <button
          key={emoji}
          type="button"
          class={people.includes(me) ? 'is-own' : undefined}
          aria-haspopup="dialog"
          aria-label={`${emoji} ${people.map(nameOf).join(', ')}`}
          onClick={() => (sheet.value = { kind: 'reactions', message, first: emoji })}
        >
          {emoji} {people.length > 1 && people.length}
          {people.includes(me) && queuedChoice(message, 'reaction') && <PendingMark />}
        </button>
      ))}
    </div>
  );
}
