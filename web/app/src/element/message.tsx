// One message of the embedded chat, with its actions.
import type { Message, Person, Poll as PollContent } from '@chasqui/client';
import type { ArticleHTMLAttributes, JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { BubbleFrame, Failure, hasContent, Quote, reactionLabel } from '../chat_view/bubble_frame.js';
import { FormattedText, type TextParts } from '../chat_view/formatted_text.js';
import { watch } from '../chat_view/watch_message.js';
import { nameOf } from '../contacts/labels.js';
import { mentionName } from '../formatting/mention_names.js';
import { contentTexts } from '../formatting/texts.js';
import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { MessagePreview } from '../link_preview/card.js';
import { LocationCard } from '../media/location_card.js';
import { plainText } from '../plain_text.js';
import type { Timeline } from '../timeline.js';
import { IconButton } from '../views/icon.js';
import { Attachment, Face } from './pictures.js';
import type { ChatState } from './state.js';
import { elementTexts } from './texts.js';

const usualReactions = ['👍', '❤️', '😂', '😮', '😢', '🙏'];

const parts: TextParts = {
  Mention: ({ person, conversation, children }) => (
    <span class={`mention ${person === conversation.account.me ? 'is-me' : ''}`} data-name={mentionName(person)}>
      <span>{children}</span>
    </span>
  ),
  CodeBlock: ({ language, children }) => (
    <div class="code-block" dir="ltr" data-language={language}>
      <pre role="group" aria-label={contentTexts().code} tabIndex={0}>
        <code>{children}</code>
      </pre>
    </div>
  ),
};

export function Text({ text, message }: { text: string; message?: Message }): JSX.Element {
  const mentioned = message?.mentions.map((id) => message.conversation.account.person(BigInt(id))) ?? [];
  for (const person of mentioned) nameOf(person); // A username may arrive later.
  return <FormattedText key={message && text} text={text} message={message} mentioned={mentioned} parts={parts} />;
}

interface Props {
  state: ChatState;
  message: Message;
}

// The user's queued reaction applies at once, so that the next press builds on it.
function reactionsOf({ state, message }: Props): Map<string, Person[]> {
  void state.version.value;
  watch(message);
  const { me, pending } = state.account;
  const queued = pending.findLast(
    ({ action, conversation, number }) =>
      action === 'reaction' && conversation === message.conversation && number === message.number,
  );
  const others = message.reactions.filter(({ from }) => !queued || from !== me);
  const groups = new Map<string, Person[]>();
  for (const { from, text } of queued?.emoji ? [...others, { from: me, text: queued.emoji }] : others)
    groups.set(text, [...(groups.get(text) ?? []), from]);
  return groups;
}

function ReactionButton({
  state,
  message,
  emoji,
  people = [],
}: Props & { emoji: string; people?: Person[] }): JSX.Element {
  const isOwn = people.includes(state.account.me);
  const toggle = (): void => {
    state.selected.value = undefined;
    state.attempt(message.react(isOwn ? '' : emoji));
  };
  const label = reactionLabel(emoji, people).trim();
  return (
    <button
      type="button"
      class={isOwn ? 'is-own' : ''}
      aria-pressed={isOwn}
      aria-label={label}
      title={label}
      onClick={toggle}
    >
      {emoji} {people.length > 1 && people.length}
    </button>
  );
}

function Reactions(props: Props): JSX.Element | null {
  const groups = [...reactionsOf(props)];
  if (groups.length === 0) return null;
  return (
    <div class="reactions">
      {groups.map(([emoji, people]) => (
        <ReactionButton key={emoji} {...props} emoji={emoji} people={people} />
      ))}
    </div>
  );
}

function Poll({ state, message, poll }: Props & { poll: PollContent }): JSX.Element {
  watch(message);
  const { votes } = message;
  const own = votes.find(({ from }) => from === state.account.me)?.options ?? [];
  const choose = (option: number): void => {
    const others = (poll.choicesMax ?? 1) === 1 ? [] : own.filter((one) => one !== option);
    state.attempt(message.vote(...(own.includes(option) ? others : [...others, option])));
  };
  return (
    <fieldset class="poll" disabled={message.number === undefined}>
      <legend dir="auto">{poll.question}</legend>
      {poll.options.map((option, i) => (
        <label key={i}>
          <input type="checkbox" checked={own.includes(i)} onChange={() => choose(i)} />
          <span dir="auto">{option}</span>
          <span class="count">{votes.filter(({ options }) => options.includes(i)).length}</span>
        </label>
      ))}
    </fieldset>
  );
}

function Content({ state, message }: Props): JSX.Element {
  watch(message);
  const t = texts.value;
  const { content } = message;
  if (content.kind === 'poll') return <Poll state={state} message={message} poll={content} />;
  if (content.kind === 'place') return <LocationCard place={content} />;
  if (content.kind !== 'text' && content.kind !== 'files') return <p class="text is-faint">{plainText(message, t)}</p>;
  return (
    <>
      {message.linkPreview && <MessagePreview message={message} />}
      {content.kind === 'files' && (
        <div class="files">
          {content.files.map((file, i) => (
            <Attachment key={i} state={state} file={file} />
          ))}
        </div>
      )}
      {content.kind === 'files' && message.state === 'sending' && (
        <div class="sending">
          <progress aria-label={t.sendingFile} />
          <IconButton icon="close" label={t.cancel} onClick={() => state.attempt(message.cancel())} />
        </div>
      )}
      {content.text && <Text text={content.text} message={message} />}
    </>
  );
}

// It is a row of the list instead of a menu, so nothing of the host page can clip or cover it.
function Actions({ state, message, onReply }: Props & { onReply: (message: Message) => void }): JSX.Element {
  const t = texts.value;
  const row = useRef<HTMLDivElement>(null);
  const [isDeleting, setDeleting] = useState(false);
  useLayoutEffect(() => {
    const bubble = row.current?.parentElement?.querySelector<HTMLElement>('.bubble');
    const own = row.current;
    own?.querySelector('button')?.focus();
    return () => (own?.matches(':focus-within') ? bubble?.focus({ preventScroll: true }) : undefined);
  }, [isDeleting]);
  const close = (): void => void (state.selected.value = undefined);
  const closeAnd = (action: () => void) => (): void => {
    close();
    queueMicrotask(action); // after the focus has returned to the bubble
  };
  const reactions = reactionsOf({ state, message });
  return (
    <div
      ref={row}
      class={`message-actions ${message.isMine ? 'is-mine' : ''}`}
      role="group"
      aria-label={elementTexts().actions}
      onKeyDown={({ key }) => key === 'Escape' && close()}
    >
      {isDeleting ? (
        <>
          <button type="button" class="button" onClick={close}>
            {t.cancel}
          </button>
          <button type="button" class="button grave" onClick={closeAnd(() => state.attempt(message.delete()))}>
            {t.deleteForAll}
          </button>
        </>
      ) : (
        <>
          {usualReactions.map((emoji) => (
            <ReactionButton key={emoji} state={state} message={message} emoji={emoji} people={reactions.get(emoji)} />
          ))}
          <IconButton icon="reply" label={t.reply} onClick={closeAnd(() => onReply(message))} />
          {message.isMine && <IconButton icon="trash" label={t.deleteForAll} onClick={() => setDeleting(true)} />}
        </>
      )}
    </div>
  );
}

interface RowProps extends Props {
  timeline: Timeline;
  isFirst: boolean;
  tabIndex: number;
  onReply: ((message: Message) => void) | undefined; // undefined if the user cannot send
}

export function MessageRow({ state, message, timeline, isFirst, tabIndex, onReply }: RowProps): JSX.Element {
  watch(message);
  const t = texts.value;
  const { from, replyTo, failure } = message;
  const reply = hasContent(message) && message.number !== undefined ? onReply : undefined;
  const isSelected = state.selected.value === message;
  const toggle = (): void => void (state.selected.value = isSelected || !reply ? undefined : message);
  const attributes: ArticleHTMLAttributes<HTMLElement> = {
    tabIndex,
    onClick({ target }) {
      const isControl = (target as Element).closest('a, button, input, label, audio, video');
      if (!isControl && matchMedia('(pointer: coarse)').matches) toggle();
    },
    onKeyDown(event) {
      if (event.target !== event.currentTarget || !['Enter', ' '].includes(event.key)) return;
      event.preventDefault();
      toggle();
    },
  };
  const remove = (): void => {
    timeline.remove(message);
    if (failure?.refusalId) inBackground(state.account.dismissRefusal(failure.refusalId));
  };
  const jump = (isAvailable: boolean): void => {
    if (isAvailable && replyTo !== undefined) state.attempt(timeline.goTo(replyTo));
    else state.notice.value = t.messageUnavailable;
  };
  return (
    <>
      <BubbleFrame
        message={message}
        isFirst={isFirst}
        attributes={attributes}
        face={<Face account={state.account} person={from} size="small" />}
        sender={<bdi class="name">{nameOf(from)}</bdi>}
        below={
          <>
            {failure && <Failure message={message} onRemove={remove} onResent={() => timeline.followSent()} />}
            {hasContent(message) && <Reactions state={state} message={message} />}
          </>
        }
        after={
          reply && (
            <span class="line-actions">
              <IconButton icon="smile" tabIndex={-1} label={t.react} onClick={toggle} />
              <IconButton icon="reply" tabIndex={-1} label={t.reply} onClick={() => reply(message)} />
            </span>
          )
        }
      >
        {replyTo !== undefined && hasContent(message) && <Quote timeline={timeline} number={replyTo} onClick={jump} />}
        <Content state={state} message={message} />
      </BubbleFrame>
      {isSelected && reply && <Actions state={state} message={message} onReply={reply} />}
    </>
  );
}
