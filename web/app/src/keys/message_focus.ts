// The keyboard in the list of messages: the arrow keys move between messages, and Tab enters where the user is reading.
import type { Message } from '@chasqui/client';
import type { DOMAttributes, RefObject } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';

import { isMergedCall } from '../calls/entry.js';
import type { Timeline } from '../timeline.js';

interface MessageFocus {
  tabStop: number; // the index of the one message that Tab reaches
  handlers: DOMAttributes<HTMLOListElement>;
}

const stopsIn = (list: Element): HTMLElement[] => [
  ...list.querySelectorAll<HTMLElement>('.bubble:not([inert]), .line-select'),
];

// The parent of `list` scrolls, and its children are the rows of `messages`.
export function useMessageFocus(
  timeline: Timeline,
  list: RefObject<HTMLOListElement | null>,
  messages: Message[],
): MessageFocus {
  const [focused, setFocused] = useState<Message>();

  // Tab would enter at the first or last control, and scroll away from the passage on the screen.
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      const [target] = event.composedPath(); // `event.target` stops at a shadow root.
      const rows = list.current;
      const frame = rows?.parentElement;
      if (event.key !== 'Tab' || !rows || !frame || timeline.isAtEnd || rows.contains(target as Node)) return;
      const { scrollTop } = frame;
      const enter = (): void => {
        frame.scrollTop = scrollTop;
        const { top, bottom } = frame.getBoundingClientRect();
        const middle = stopsIn(rows).find((one) => one.getBoundingClientRect().bottom > (top + bottom) / 2);
        middle?.focus({ preventScroll: true });
      };
      rows.addEventListener('focusin', enter, { once: true });
      setTimeout(() => rows.removeEventListener('focusin', enter));
    };
    addEventListener('keydown', onKeyDown);
    return () => removeEventListener('keydown', onKeyDown);
  }, [timeline]);

  const handlers: MessageFocus['handlers'] = {
    onKeyDown(event) {
      const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
      if (step === undefined) return;
      const stops = stopsIn(event.currentTarget);
      const at = stops.indexOf(event.target as HTMLElement);
      if (at < 0) return;
      event.preventDefault();
      stops[at + step]?.focus({ preventScroll: true });
      stops[at + step]?.scrollIntoView({ block: 'nearest' });
    },
    onFocusIn({ currentTarget, target }) {
      setFocused(messages[[...currentTarget.children].findIndex((row) => row.contains(target as Node))]);
    },
    onFocusOut({ currentTarget, relatedTarget }) {
      if (!currentTarget.contains(relatedTarget as Node | null)) setFocused(undefined);
    },
  };
  const hasBubble = (one: Message): boolean => !['change', 'timer'].includes(one.content.kind) && !isMergedCall(one);
  const index = focused && hasBubble(focused) ? messages.indexOf(focused) : -1;
  return { tabStop: index >= 0 ? index : messages.findLastIndex(hasBubble), handlers };
}
