// A list of any length: only the rows in sight exist. All are of one height, given in rem, so that they grow with the
// text. The arrow keys go from row to row; one of them is reached by Tab.
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { listOffsets } from '../scroll_memory.js';
import { account } from '../session.js';

const spare = 12; // rows beyond what is seen: the browser scrolls on while others are drawn
const few = 3; // that are drawn at once

interface Props<Item> {
  items: Item[];
  keyOf: (item: Item) => string;
  rem: number;
  label: string;
  rememberAs?: string; // A list with this name returns to its place when it is shown again.
  render: (item: Item, tabIndex: number) => ComponentChildren;
}

export function Rows<Item>({ items, keyOf, rem, label, rememberAs, render }: Props<Item>): JSX.Element {
  const frame = useRef<HTMLDivElement>(null);
  const [offsets] = useState(() => listOffsets(account()));
  const [view, setView] = useState({ top: offsets.get(rememberAs ?? '') ?? 0, height: 800 });
  const [active, setActive] = useState(0);
  const toFocus = useRef(-1);
  const unit = rem * parseFloat(getComputedStyle(document.documentElement).fontSize);

  useLayoutEffect(() => {
    if (frame.current && view.top > 0) frame.current.scrollTop = view.top;
  }, []);
  useEffect(() => {
    const look = (): void => {
      const { scrollTop = 0, clientHeight = 0 } = frame.current ?? {};
      setView({ top: scrollTop, height: clientHeight });
    };
    const watcher = new ResizeObserver(look);
    if (frame.current) watcher.observe(frame.current);
    return () => {
      watcher.disconnect();
    };
  }, []);
  useLayoutEffect(() => {
    if (toFocus.current < 0) return;
    frame.current?.querySelector<HTMLElement>(`[aria-posinset="${String(toFocus.current + 1)}"] button`)?.focus();
    toFocus.current = -1;
  });

  const onKeyDown = (event: KeyboardEvent): void => {
    const steps: Record<string, number> = { ArrowDown: 1, ArrowUp: -1, Home: -items.length, End: items.length };
    const step = steps[event.key];
    const box = frame.current;
    if (step === undefined || !box) return;
    event.preventDefault();
    const next = Math.min(Math.max(0, active + step), items.length - 1);
    toFocus.current = next;
    setActive(next);
    if (next * unit < box.scrollTop) box.scrollTop = next * unit;
    else if ((next + 1) * unit > box.scrollTop + box.clientHeight) box.scrollTop = (next + 1) * unit - box.clientHeight;
    setView({ top: box.scrollTop, height: box.clientHeight }); // The row must exist before it gets the focus.
  };

  const first = Math.max(0, Math.floor(view.top / unit) - spare);
  const last = Math.min(items.length, Math.ceil((view.top + view.height) / unit) + spare);
  const reached = Math.min(Math.max(active, first), last - 1);
  // If the focused row is removed, its neighbour gets the focus.
  const hadFocus = frame.current?.contains(document.activeElement);
  useLayoutEffect(() => {
    if (hadFocus && document.activeElement === document.body)
      frame.current?.querySelector<HTMLElement>('[tabindex="0"]')?.focus({ preventScroll: true });
  }, [items.length]);
  return (
    <div
      class="rows"
      ref={frame}
      onScroll={(event) => {
        const { scrollTop, clientHeight } = event.currentTarget;
        if (rememberAs) offsets.set(rememberAs, scrollTop);
        if (Math.abs(scrollTop - view.top) > unit * few) setView({ top: scrollTop, height: clientHeight });
      }}
      onKeyDown={onKeyDown}
    >
      <ul aria-label={label} style={{ height: `${String(items.length * rem)}rem` }}>
        {items.slice(first, last).map((item, i) => (
          <li
            key={keyOf(item)}
            aria-setsize={items.length}
            aria-posinset={first + i + 1}
            style={{ top: `${String((first + i) * rem)}rem`, height: `${String(rem)}rem` }}
            onFocusCapture={() => {
              setActive(first + i);
            }}
          >
            {render(item, first + i === reached ? 0 : -1)}
          </li>
        ))}
      </ul>
    </div>
  );
}
