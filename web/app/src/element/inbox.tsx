// The list of a guest's conversations, beside or instead of the open one.
import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';

import { hueOf, initials } from '../chat_view/initials.js';
import { nameOf } from '../contacts/labels.js';
import { texts } from '../i18n.js';
import { plainText } from '../plain_text.js';
import { shortTime } from '../times.js';
import { IconButton } from '../views/icon.js';
import { ConversationView } from './conversation.js';
import { titleOf, type ChatState } from './state.js';
import { elementTexts } from './texts.js';

const pageSize = 50;

interface RowProps {
  state: ChatState;
  conversation: Conversation;
  isOpen: boolean;
  onOpen: () => void;
}

function Row({ state, conversation, isOpen, onOpen }: RowProps): JSX.Element {
  const t = texts.value;
  const { id, last, lastActivity, unread } = conversation;
  const title = titleOf(conversation);
  const hasSender = last && last.content.kind !== 'change' && (conversation.isGroup || last.isMine);
  const prefix = hasSender ? `${last.isMine ? t.you : nameOf(last.from)}: ` : '';
  return (
    <button type="button" class={unread > 0 ? 'row is-unread' : 'row'} aria-current={isOpen} onClick={onOpen}>
      <span class={`avatar hue-${String(hueOf(id))}`} aria-hidden="true">
        {initials(title)}
      </span>
      <span class="row-text">
        <span class="row-line">
          <bdi class="row-title">{title}</bdi>
          {lastActivity && <time dateTime={lastActivity.toISOString()}>{shortTime(lastActivity)}</time>}
        </span>
        <span class="row-line">
          <bdi class="row-last">{state.typingLine(conversation) || (last && prefix + plainText(last, t))}</bdi>
          {unread > 0 && (
            <span class="badge">
              {unread}
              <span class="unseen"> {t.unread}</span>
            </span>
          )}
        </span>
      </span>
    </button>
  );
}

export function Inbox({ state }: { state: ChatState }): JSX.Element {
  const t = texts.value;
  const list = useMemo(() => state.account.chatList({ pageSize }), [state]);
  const [{ conversations, hasMore, isLoading }, setSnapshot] = useState(list.snapshot);
  const [open, setOpen] = useState<Conversation>();
  const frame = useRef<HTMLDivElement>(null);
  const left = useRef<HTMLElement | null>(null); // the row of the conversation that was open
  useEffect(() => {
    list.subscribe(setSnapshot);
    return () => list.close();
  }, [list]);
  // In a narrow element, the pressed button disappears.
  useLayoutEffect(() => {
    if (open) left.current = frame.current?.querySelector('[aria-current="true"]') ?? null;
    (open ? frame.current?.querySelector<HTMLElement>('.back') : left.current)?.focus({ preventScroll: true });
  }, [open]);
  const back = <IconButton icon="back" class="back" label={t.back} onClick={() => setOpen(undefined)} />;
  return (
    <div ref={frame} class={open ? 'inbox has-open' : 'inbox'}>
      <div class="inbox-list" aria-busy={isLoading}>
        <ul aria-label={t.conversations}>
          {conversations.map((one) => (
            <li key={one.id}>
              <Row state={state} conversation={one} isOpen={one === open} onOpen={() => setOpen(one)} />
            </li>
          ))}
        </ul>
        {conversations.length === 0 && <p class="status">{elementTexts()[isLoading ? 'connecting' : 'noChats']}</p>}
        {hasMore && (
          <button type="button" class="button plain" onClick={() => list.loadMore()}>
            {elementTexts().moreChats}
          </button>
        )}
      </div>
      {open && <ConversationView key={open.id} state={state} conversation={open} back={back} />}
    </div>
  );
}
