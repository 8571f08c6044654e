// The messages of a conversation, in a frame that keeps what is read in its place: when others come above or below, when
// a picture arrives, when the window changes.
import type { Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useCallback, useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { dayName, isSameDay } from '../times.js';
import type { Timeline } from '../timeline.js';
import { Bubble } from './bubble.js';
import { IconButton } from './icon.js';

const nearPx = 900; // so far before an end is reached, more is loaded
const endPx = 60;
const soughtMs = 2_500; // that a message which was looked for stands out
const togetherMs = 300_000;

const keys = new WeakMap<Message, string>();
let lastKey = 0;
function keyOf(message: Message): string {
  const key = keys.get(message) ?? String(++lastKey);
  keys.set(message, key);
  return key;
}

function belongTogether(a: Message | undefined, b: Message): boolean {
  if (!a || a.content.kind === 'change' || a.from !== b.from) return false;
  return b.time.getTime() - a.time.getTime() < togetherMs && isSameDay(a.time, b.time);
}

export function Messages({ timeline, at }: { timeline: Timeline; at?: number }): JSX.Element {
  const t = texts.value;
  const frame = useRef<HTMLDivElement>(null);
  const list = useRef<HTMLOListElement>(null);
  const isAtEnd = useRef(at === undefined);
  const settledTop = useRef(Infinity); // where the page itself has scrolled to
  const held = useRef<{ row: Element; top: number } | undefined>(undefined);
  const [showsEnd, setShowsEnd] = useState(false);
  const messages = timeline.messages.value;

  // What is at the top of the frame, and where.
  const hold = useCallback((): void => {
    const top = frame.current?.getBoundingClientRect().top ?? 0;
    const row = [...(list.current?.children ?? [])].find((one) => one.getBoundingClientRect().bottom > top);
    held.current = row && { row, top: row.getBoundingClientRect().top };
  }, []);
  const settle = useCallback((): void => {
    const box = frame.current;
    if (!box) return;
    if (isAtEnd.current) box.scrollTop = box.scrollHeight;
    else if (held.current?.row.isConnected)
      box.scrollTop += held.current.row.getBoundingClientRect().top - held.current.top;
    settledTop.current = box.scrollTop;
    hold();
  }, [hold]);

  // Read is what has been in sight of somebody who looks.
  const markRead = useCallback((): void => {
    const box = frame.current;
    if (!box || !document.hasFocus() || timeline.conversation.unread === 0 || timeline.conversation.isRequest) return;
    if (isAtEnd.current) return void timeline.conversation.markRead();
    const end = box.getBoundingClientRect().bottom;
    const rows = [...(list.current?.children ?? [])];
    const seen = rows.findLast((row) => row.getBoundingClientRect().bottom <= end + endPx);
    const number = Number((seen as HTMLElement | undefined)?.dataset['number'] ?? 0);
    const message = timeline.messages.value.find((one) => one.number === number);
    if (message) void message.markRead();
  }, [timeline]);

  const onScroll = useCallback((): void => {
    const box = frame.current;
    if (!box) return;
    const below = box.scrollHeight - box.scrollTop - box.clientHeight;
    // The page's own scrolling is told a frame later, when a picture may have come: nobody has left the end then.
    const stays = isAtEnd.current && box.scrollTop >= settledTop.current;
    isAtEnd.current = (stays || below < endPx) && !timeline.hasNewer.value;
    setShowsEnd(below > box.clientHeight || timeline.hasNewer.value);
    hold();
    markRead();
    if (box.scrollTop < nearPx) void timeline.older();
    if (below < nearPx) void timeline.newer();
  }, [timeline, hold, markRead]);

  const sentHere = timeline.sentHere.value;
  useLayoutEffect(() => {
    if (sentHere > 0) isAtEnd.current = true;
  }, [sentHere]);
  useLayoutEffect(settle, [messages, settle]);
  useEffect(markRead, [messages, markRead]);
  useEffect(() => {
    const watcher = new ResizeObserver(settle);
    if (list.current) watcher.observe(list.current);
    if (frame.current) watcher.observe(frame.current);
    window.addEventListener('focus', markRead);
    const stop = timeline.conversation.account.on('unread', markRead);
    return () => {
      watcher.disconnect();
      stop();
      window.removeEventListener('focus', markRead);
    };
  }, [timeline, settle, markRead]);
  // Where one begins to read: the message that was asked for, or the first that is new.
  useLayoutEffect(() => {
    if (timeline.isLoading.value || sentHere > 0) return undefined;
    const number = at ?? timeline.firstUnread;
    const row = number ? list.current?.querySelector(`[data-number="${String(number)}"]`) : undefined;
    if (!row) return undefined;
    isAtEnd.current = false;
    row.scrollIntoView({ block: at === undefined ? 'start' : 'center' });
    onScroll();
    if (at === undefined) return undefined;
    row.classList.add('is-sought');
    const timer = setTimeout(() => {
      row.classList.remove('is-sought');
    }, soughtMs);
    return () => {
      clearTimeout(timer);
    };
  }, [timeline, timeline.isLoading.value, at, onScroll]);

  // The arrow keys go from message to message.
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    const all = [...(list.current?.querySelectorAll<HTMLElement>('.bubble') ?? [])];
    const now = all.indexOf(event.target as HTMLElement);
    if (step === undefined || now < 0) return;
    event.preventDefault();
    const next = all[now + step];
    next?.focus({ preventScroll: true });
    next?.scrollIntoView({ block: 'nearest' });
  };

  return (
    <div class="messages-frame">
      <div class="messages" ref={frame} onScroll={onScroll} aria-busy={timeline.isLoading.value}>
        <ol ref={list} aria-label={t.messages} onKeyDown={onKeyDown}>
          {messages.map((message, i) => {
            const before = messages[i - 1];
            const isNewDay = !before || !isSameDay(before.time, message.time);
            const isFirstUnread = message.number !== undefined && message.number === timeline.firstUnread;
            return (
              <li key={keyOf(message)} data-number={message.number}>
                {isNewDay && <h2 class="day">{dayName(message.time)}</h2>}
                {isFirstUnread && <p class="unread-from">{t.newMessages}</p>}
                <Bubble
                  message={message}
                  timeline={timeline}
                  isFirst={isFirstUnread || !belongTogether(before, message)}
                  tabIndex={i === messages.length - 1 ? 0 : -1}
                />
              </li>
            );
          })}
        </ol>
        {!timeline.isLoading.value && messages.length === 0 && <p class="nothing">{t.nothingYet}</p>}
      </div>
      {showsEnd && (
        <IconButton
          icon="down"
          class="to-end"
          label={t.toNewest}
          onClick={() => {
            isAtEnd.current = true;
            if (timeline.hasNewer.value) void timeline.start();
            else settle();
          }}
        />
      )}
    </div>
  );
}
