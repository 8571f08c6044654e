// The messages of a conversation, in a frame that keeps what is read in its place: when others come above or below, when
// a picture arrives, when the window changes.
import type { Message, Person } from '@chasqui/client';
import type { JSX } from 'preact';
import { useCallback, useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { isChatSeen, seenChat } from '../alerts/screen.js';
import { region, texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { useMessageFocus } from '../keys/message_focus.js';
import { EmptyChat } from '../reading/empty_chat.js';
import { FloatingDay } from '../reading/floating_day.js';
import { currentMatch } from '../reading/state.js';
import { SwipeToReply } from '../reading/swipe.js';
import { readingTexts } from '../reading/texts.js';
import { ToMention } from '../reading/to_mention.js';
import { attempt } from '../results/report.js';
import { connection, listVersion } from '../session.js';
import { streamed } from '../streamed.js';
import { dayName, isSameDay } from '../times.js';
import type { Timeline } from '../timeline.js';
import { Bubble } from './bubble.js';
import { IconButton } from './icon.js';
import { StreamedAnswers } from './streamed_answers.js';

const nearPx = 900; // so far before an end is reached, more is loaded
const endPx = 60;
const clippedPx = 16; // a message counts as seen even if this much of its bottom edge is cut off
const soughtMs = 2_500; // that a message which was looked for stands out
const togetherMs = 300_000;
const countShownMax = 999;

const keys = new WeakMap<Message, string>();
let lastKey = 0;
function keyOf(message: Message): string {
  const key = keys.get(message) ?? String(++lastKey);
  keys.set(message, key);
  return key;
}

function belongTogether(a: Message | undefined, b: { from: Person; time: Date }): boolean {
  if (!a || ['change', 'timer', 'call'].includes(a.content.kind) || a.from !== b.from) return false;
  return b.time.getTime() - a.time.getTime() < togetherMs && isSameDay(a.time, b.time);
}

// Puts the row's lower edge where it was. A row that has become shorter, such as a collapsed text, stays on the screen.
function scrollBack(frame: HTMLElement | null, row: Element, bottomPx: number): void {
  if (!frame) return;
  const { top, bottom } = row.getBoundingClientRect();
  frame.scrollTop += Math.max(bottom - bottomPx, top - frame.getBoundingClientRect().top - frame.clientHeight / 2);
}

export function Messages({ timeline, canSend }: { timeline: Timeline; canSend: boolean }): JSX.Element {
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
    if (!frame.current || timeline.isLoading.peek() || !isChatSeen(conversation)) return;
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
      if (unseen?.number && (abovePx > 0 || !isChatSeen(conversation))) read.divider.value = unseen.number;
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
    // The page's own scrolling is told a frame later, when a picture may have come: nobody has left the end then.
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
    if (target.kind === 'message') (row.querySelector('mark') ?? row).scrollIntoView({ block: 'center' });
    else if (target.kind === 'place' && target.number === message?.number)
      scrollBack(frame.current, row, target.bottomPx);
    else row.scrollIntoView({ block: 'start' });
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
      ...[seenChat, connection, listVersion].map((changing) => changing.subscribe(markSoon)),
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
                data-current-match={message.number === (currentMatch.value ?? 0) ? '' : undefined}
              >
                {isNewDay && <h2 class="day">{dayName(message.time)}</h2>}
                {isFirstUnread && <p class="unread-from">{t.newMessages}</p>}
                <Bubble
                  message={message}
                  timeline={timeline}
                  isFirst={isFirstUnread || !belongTogether(before, message)}
                  tabIndex={i === tabStop ? 0 : -1}
                />
              </li>
            );
          })}
          <StreamedAnswers
            timeline={timeline}
            continues={(last, from) => belongTogether(last, { from, time: new Date() })}
          />
        </ol>
        {timeline.offlineAt.value === 'newer' && <p class="history-notice">{t.newerNeedConnection}</p>}
        {!timeline.isLoading.value && messages.length === 0 && !timeline.offlineAt.value && (
          <EmptyChat conversation={conversation} canSend={canSend} />
        )}
      </div>
      {(read.bypassed.value ?? timeline.unreadBelow.value) !== undefined && (
        <button type="button" class="button to-unread" onClick={() => attempt(timeline.goTo('unread'))}>
          {t.toFirstUnread}
        </button>
      )}
      <FloatingDay timeline={timeline} frame={frame} settledTop={settledTop} />
      <ToMention timeline={timeline} isFarFromEnd={showsEnd} />
      {showsEnd && messages.length > 0 && <ToEnd timeline={timeline} />}
      {canSend && <SwipeToReply timeline={timeline} list={list} />}
    </div>
  );
}

function ToEnd({ timeline }: { timeline: Timeline }): JSX.Element {
  void listVersion.value;
  const { conversation } = timeline;
  const unread = conversation.isRequest ? 0 : conversation.unread; // A request stays unread until it is accepted.
  return (
    <>
      <IconButton
        icon="down"
        class="to-end"
        label={texts.value.toNewest}
        onClick={() => attempt(timeline.goTo('end'))}
      />
      {unread > 0 && (
        <span class="to-end-count" role="img" aria-label={readingTexts().unread(unread)}>
          {Math.min(unread, countShownMax).toLocaleString(region.value)}
          {unread > countShownMax && '+'}
        </span>
      )}
    </>
  );
}
