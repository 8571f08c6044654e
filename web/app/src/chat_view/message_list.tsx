// The messages of a conversation, in a frame that keeps what is read in its place: when others come above or below, when
// a picture arrives, when the window changes.
import type { Message, Person } from '@chasqui/client';
import type { ReadonlySignal } from '@preact/signals';
import type { ComponentChildren, JSX, RefObject } from 'preact';
import { useCallback, useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { useMessageFocus } from '../keys/message_focus.js';
import { streamed } from '../streamed.js';
import { dayName, isSameDay } from '../times.js';
import type { Timeline } from '../timeline.js';

const nearPx = 900; // so far before an end is reached, more is loaded
const endPx = 60;
const clippedPx = 16; // a message counts as seen even if this much of its bottom edge is cut off
const soughtMs = 2_500; // that a message which was looked for stands out
const togetherMs = 300_000;

const keys = new WeakMap<Message, string>();
let lastKey = 0;
function keyOf(message: Message): string {
  const key = keys.get(message) ?? String(++lastKey);
  keys.set(message, key);
  return key;
}

export function belongTogether(a: Message | undefined, b: { from: Person; time: Date }): boolean {
  if (!a || ['change', 'timer', 'call'].includes(a.content.kind) || a.from !== b.from) return false;
  return b.time.getTime() - a.time.getTime() < togetherMs && isSameDay(a.time, b.time);
}

// Puts the row's lower edge where it was. A row that has become shorter, such as a collapsed text, stays on the screen.
function scrollBack(frame: HTMLElement | null, row: Element, bottomPx: number): void {
  if (!frame) return;
  const { top, bottom } = row.getBoundingClientRect();
  frame.scrollTop += Math.max(bottom - bottomPx, top - frame.getBoundingClientRect().top - frame.clientHeight / 2);
}

// Unlike scrollIntoView(), this leaves the page around an embedded chat where it is.
function scrollTo(frame: HTMLElement | null, element: Element, block: 'start' | 'center'): void {
  if (!frame) return;
  const { top, height } = element.getBoundingClientRect();
  const abovePx = block === 'start' ? 0 : (frame.clientHeight - height) / 2;
  frame.scrollTop += top - frame.getBoundingClientRect().top - abovePx;
}

// What the controls on top of the list can know of it.
export interface ListState {
  frame: RefObject<HTMLDivElement | null>;
  list: RefObject<HTMLOListElement | null>;
  settledTop: { current: number };
  showsEnd: boolean; // It needs a button that jumps to the end.
}

// These must stay the same for a timeline.
export interface ListHost {
  isSeen: (timeline: Timeline) => boolean; // Only then are messages marked as read.
  changes: ReadonlySignal<unknown>[]; // after which more may have to be marked
  attempt: (action: Promise<unknown>) => void; // shows a failure
}

interface Props {
  timeline: Timeline;
  host: ListHost;
  renderMessage: (message: Message, isFirst: boolean, tabIndex: number) => ComponentChildren;
  currentMatch?: number | undefined; // the number of the message that a search has selected
  lastRows?: ComponentChildren;
  empty: ComponentChildren;
  overlay: (state: ListState) => ComponentChildren;
}

export function MessageList({ timeline, host, ...props }: Props): JSX.Element {
  const { attempt } = host;
  const t = texts.value;
  const frame = useRef<HTMLDivElement>(null);
  const list = useRef<HTMLOListElement>(null);
  const settledTop = useRef(Infinity); // where the page itself has scrolled to, or the user has reached the end
  const held = useRef<{ row: Element; top: number } | undefined>(undefined);
  const [showsEnd, setShowsEnd] = useState(false);
  const { read, conversation } = timeline;
  const messages = timeline.messages.value;
  const rendered = useRef(messages); // one for each row of the list
  rendered.current = messages;
  const rowOf = (message: Message | undefined): Element | undefined =>
    message && list.current?.children[rendered.current.indexOf(message)];

  // What is at the top of the frame, and where.
  const hold = useCallback((): void => {
    const top = frame.current?.getBoundingClientRect().top ?? 0;
    const rows = [...(list.current?.children ?? [])];
    const index = rows.findIndex((one) => one.getBoundingClientRect().bottom > top);
    const [row, message] = [rows[index], rendered.current[index]];
    const box = row?.getBoundingClientRect();
    held.current = row && box && { row, top: box.top };
    if (message?.number && box) timeline.topRow = { message, bottomPx: box.bottom };
  }, [timeline]);
  const markRead = useCallback((): void => {
    if (!frame.current || timeline.isLoading.peek() || !host.isSeen(timeline)) return;
    if (conversation.unread === 0 && !read.firstUnseen(rendered.current)) return;
    const { top, bottom } = frame.current.getBoundingClientRect();
    const visible = rendered.current.filter((_, i) => {
      const end = list.current?.children[i]?.getBoundingClientRect().bottom ?? Infinity;
      return end > top && end <= bottom + clippedPx;
    });
    const isEnd = !timeline.hasNewer.peek() && visible.at(-1) === rendered.current.at(-1);
    inBackground(read.see(visible, isEnd)); // repeated on the next scroll, message or reconnect
  }, [timeline]);

  const settle = useCallback((): void => {
    const box = frame.current;
    if (!box) return;
    const unseen = timeline.isLoading.peek() ? undefined : read.firstUnseen(rendered.current);
    if (timeline.isAtEnd) {
      box.scrollTop = box.scrollHeight;
      // Following new messages stops before an unseen one would leave the screen.
      const wasFollowed = unseen && unseen === rendered.current.at(-1) && streamed.has(unseen);
      const row = wasFollowed ? undefined : rowOf(unseen);
      const abovePx = box.getBoundingClientRect().top - (row?.getBoundingClientRect().top ?? Infinity);
      if (abovePx > 0) {
        box.scrollTop -= abovePx;
        timeline.isAtEnd = false;
      }
      if (unseen?.number && (abovePx > 0 || !host.isSeen(timeline))) read.divider.value = unseen.number;
    } else if (held.current?.row.isConnected) {
      box.scrollTop += held.current.row.getBoundingClientRect().top - held.current.top;
    }
    settledTop.current = box.scrollTop;
    if (unseen && !timeline.isAtEnd) setShowsEnd(true);
    hold();
  }, [timeline, hold]);

  const trackPosition = useCallback((): void => {
    const box = frame.current;
    if (!box) return;
    const below = box.scrollHeight - box.scrollTop - box.clientHeight;
    // Our own scrolling fires its event a frame later, when a picture may have loaded. The user has not scrolled up.
    const stays = timeline.isAtEnd && box.scrollTop >= settledTop.current;
    // Only the user's scrolling snaps to the end. Otherwise the first unread message could slip off the top.
    const snapPx = box.scrollTop === settledTop.current ? 1 : endPx;
    timeline.isAtEnd = (stays || below < snapPx) && !timeline.hasNewer.value;
    if (timeline.isAtEnd) settledTop.current = box.scrollTop; // Scrolling up from here leaves the end.
    setShowsEnd(below > (read.firstUnseen(rendered.current) ? clippedPx : box.clientHeight) || timeline.hasNewer.value);
    hold();
    const unread = timeline.unreadBelow.peek();
    const unreadRow = unread ? rowOf(rendered.current.find(({ number = Infinity }) => number >= unread)) : undefined;
    if (unreadRow && unreadRow.getBoundingClientRect().top < box.getBoundingClientRect().bottom)
      timeline.unreadBelow.value = undefined;
    if (box.scrollTop < nearPx) attempt(timeline.older());
    if (below < nearPx) attempt(timeline.newer());
  }, [timeline, hold]);
  const onScroll = (): void => {
    trackPosition();
    markRead();
  };

  const target = timeline.target.value;
  useLayoutEffect(() => {
    const message = target.kind === 'end' ? undefined : messages.find(({ number = 0 }) => number >= target.number);
    const row = rowOf(message);
    timeline.isAtEnd = !row;
    if (!row) return undefined;
    if (target.kind === 'message') scrollTo(frame.current, row.querySelector('mark') ?? row, 'center');
    else if (target.kind === 'place' && target.number === message?.number)
      scrollBack(frame.current, row, target.bottomPx);
    else scrollTo(frame.current, row, 'start');
    settledTop.current = frame.current?.scrollTop ?? 0;
    trackPosition();
    if (target.kind !== 'message') return undefined;
    const unmark = (): void => row.classList.remove('is-sought');
    row.classList.add('is-sought');
    const timer = setTimeout(unmark, soughtMs);
    return () => {
      clearTimeout(timer);
      unmark();
    };
  }, [target]);
  useLayoutEffect(settle, [messages, target, settle]);
  useEffect(markRead, [messages, target, markRead]);
  // Scrolling loads more messages, but one page of short ones may be too little to scroll in a tall window.
  useEffect(() => {
    const box = frame.current;
    if (box && box.scrollHeight <= box.clientHeight) attempt(timeline.extend());
  }, [messages, target]);
  useEffect(() => {
    const watcher = new ResizeObserver(() => {
      settle();
      markRead();
    });
    if (list.current) watcher.observe(list.current);
    if (frame.current) watcher.observe(frame.current);
    // Deferred, so that a burst of messages is rendered first and measured once.
    let request = 0;
    const markSoon = (): void => {
      cancelAnimationFrame(request);
      request = requestAnimationFrame(markRead);
    };
    const stops = [
      ...host.changes.map((changing) => changing.subscribe(markSoon)),
      conversation.account.on('unread', (changed) => {
        if (changed === conversation && changed.unread === 0) read.skip(rendered.current); // read on any device
      }),
    ];
    return () => {
      watcher.disconnect();
      cancelAnimationFrame(request);
      for (const stop of stops) stop();
    };
  }, [timeline, settle, markRead]);

  const { tabStop, handlers } = useMessageFocus(timeline, list, messages);
  return (
    <div class="messages-frame">
      <div class="messages" ref={frame} onScroll={onScroll} aria-busy={timeline.isLoading.value}>
        {timeline.offlineAt.value === 'older' && <p class="history-notice">{t.olderNeedConnection}</p>}
        <ol ref={list} aria-label={t.messages} {...handlers}>
          {messages.map((message, i) => {
            const before = messages[i - 1];
            const isNewDay = !before || !isSameDay(before.time, message.time);
            const isFirstUnread = message.number !== undefined && message.number === read.divider.value;
            return (
              <li
                key={keyOf(message)}
                data-number={message.number}
                data-current-match={message.number === (props.currentMatch ?? 0) ? '' : undefined}
              >
                {isNewDay && <h2 class="day">{dayName(message.time)}</h2>}
                {isFirstUnread && <p class="unread-from">{t.newMessages}</p>}
                {props.renderMessage(
                  message,
                  isFirstUnread || !belongTogether(before, message),
                  i === tabStop ? 0 : -1,
                )}
              </li>
            );
          })}
          {props.lastRows}
        </ol>
        {timeline.offlineAt.value === 'newer' && <p class="history-notice">{t.newerNeedConnection}</p>}
        {!timeline.isLoading.value && messages.length === 0 && !timeline.offlineAt.value && props.empty}
      </div>
      {(read.bypassed.value ?? timeline.unreadBelow.value) !== undefined && (
        <button type="button" class="button to-unread" onClick={() => attempt(timeline.goTo('unread'))}>
          {t.toFirstUnread}
        </button>
      )}
      {props.overlay({ frame, list, settledTop, showsEnd })}
    </div>
  );
}
