// One message.
import type { Message } from '@chasqui/client';
import type { ArticleHTMLAttributes, JSX } from 'preact';
import { useEffect } from 'preact/hooks';

import { BubbleFrame, bubbleLabel, Failure, hasContent, Quote, reactionLabel } from '../chat_view/bubble_frame.js';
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
import { sheet, showContact } from '../place.js';
import { MessageCheckbox } from '../reading/selection.js';
import { isSelectable, selection } from '../reading/state.js';
import { attempt, tell } from '../results/report.js';
import { acknowledge } from '../results/state.js';
import { PendingMark } from '../results/change.js';
import { showSent, type Timeline } from '../timeline.js';
import { watch } from '../watch.js';
import { Face, Name } from './avatar.js';
import { ContentOf } from './contents.js';
import { IconButton } from './icon.js';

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
  watch(message);
  const isShown = !['change', 'timer'].includes(message.content.kind);
  useEffect(() => (isShown ? acknowledge(message.failure) : undefined), [message.failure]);
  const { from, replyTo } = message;
  const isWhole = hasContent(message);
  const isSelecting = selection.value !== undefined;
  const attributes: ArticleHTMLAttributes<HTMLElement> = {
    inert: isSelecting,
    tabIndex,
    onClick(event) {
      const isOther = (event.target as Element).closest('a, button, input, label, audio, video');
      if (isTouched.matches && !isOther && !getSelection()?.toString()) openMenu(message, event.currentTarget);
    },
    ...contextMenuHandlers((bubble) => openMenu(message, bubble), 'a:not(.link-card)'),
    onKeyDown(event) {
      if (event.target !== event.currentTarget || !['Enter', ' '].includes(event.key)) return;
      event.preventDefault();
      openMenu(message, event.currentTarget);
    },
  };
  return (
    <BubbleFrame
      message={message}
      isFirst={isFirst}
      attributes={attributes}
      before={
        isSelecting &&
        isSelectable(message) && (
          <MessageCheckbox message={message} timeline={timeline} label={bubbleLabel(message)} tabIndex={tabIndex} />
        )
      }
      face={<Face person={from} size="small" />}
      onFaceClick={isSelecting ? undefined : () => showContact(from)}
      sender={
        <button type="button" tabIndex={tabIndex} aria-haspopup="dialog" onClick={() => showContact(from)}>
          <Name person={from} />
        </button>
      }
      below={
        <>
          {message.state === 'failed' && (
            <Failure message={message} onRemove={() => timeline.remove(message)} onResent={showSent} />
          )}
          {isWhole && <Reactions message={message} />}
        </>
      }
      after={
        isWhole &&
        message.number !== undefined &&
        !isSelecting && (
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
        )
      }
    >
      {replyTo !== undefined && isWhole && (
        <Quote
          timeline={timeline}
          number={replyTo}
          thumbnail={thumbnailOf}
          onClick={(isAvailable) => (isAvailable ? attempt(timeline.goTo(replyTo)) : tell(t.messageUnavailable))}
        />
      )}
      <ContentOf message={message} />
    </BubbleFrame>
  );
}

function thumbnailOf(quoted: Message): JSX.Element | undefined {
  const visual = attachmentsIn(quoted).find(isVisual);
  return visual && <Thumbnail {...visual} />;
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
          aria-label={reactionLabel(emoji, people)}
          onClick={() => (sheet.value = { kind: 'reactions', message, first: emoji })}
        >
          {emoji} {people.length > 1 && people.length}
          {people.includes(me) && queuedChoice(message, 'reaction') && <PendingMark />}
        </button>
      ))}
    </div>
  );
}
