// Swipe to reply: dragging a message with a finger in the reading direction starts a reply to it.
//
// The rows allow only vertical panning (touch-action), so the browser cancels the pointer if the user scrolls instead.
import type { Message } from '@chasqui/client';
import type { JSX, RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

import { beginReply } from '../composer/draft.js';
import { texts } from '../i18n.js';
import { isErased } from '../message_lookup.js';
import type { Timeline } from '../timeline.js';
import { Icon } from '../views/icon.js';
import { selection } from './state.js';

const slopPx = 12; // A tap or the start of a scroll may move this far.
const replyPx = 52;
const offsetPxMax = 72;

// Follows one finger until it lifts. `hint` is the arrow that appears beside `line`.
function drag(start: PointerEvent, line: HTMLElement, hint: HTMLElement, message: Message): void {
  const sign = texts.peek().direction === 'rtl' ? -1 : 1;
  const listening = new AbortController();
  let offsetPx = 0;
  const onPointer = ({ type, pointerId, clientX }: PointerEvent): void => {
    if (pointerId !== start.pointerId) return;
    if (type === 'pointerup' && offsetPx >= replyPx && !isErased(message)) beginReply(message);
    const isMoving = type === 'pointermove';
    if (!isMoving) listening.abort();
    offsetPx = isMoving ? Math.min(Math.max((clientX - start.clientX) * sign - slopPx, 0), offsetPxMax) : 0;
    line.style.transition = offsetPx > 0 ? 'none' : '';
    line.style.translate = offsetPx > 0 ? `${String(offsetPx * sign)}px` : '';
    hint.style.opacity = String(offsetPx / replyPx);
    hint.classList.toggle('is-ready', offsetPx >= replyPx);
  };
  hint.style.top = `${String(start.clientY - (hint.parentElement?.getBoundingClientRect().top ?? 0))}px`;
  for (const type of ['pointermove', 'pointerup', 'pointercancel'] as const)
    document.addEventListener(type, onPointer, { signal: listening.signal });
}

export function SwipeToReply({
  timeline,
  list,
}: {
  timeline: Timeline;
  list: RefObject<HTMLElement | null>;
}): JSX.Element {
  const hint = useRef<HTMLSpanElement>(null);
  useLayoutEffect(() => {
    const onPointerDown = (event: PointerEvent): void => {
      const target = event.target as Element;
      if (event.pointerType !== 'touch' || !event.isPrimary || selection.peek()) return;
      if (target.closest('input[type=range], video[controls]')) return; // Dragging these seeks.
      const line = target.closest<HTMLElement>('.line');
      const number = Number(line?.parentElement?.dataset['number']);
      const message = timeline.messages.peek().find((one) => one.number === number);
      if (line && hint.current && message && !isErased(message)) drag(event, line, hint.current, message);
    };
    const rows = list.current;
    rows?.addEventListener('pointerdown', onPointerDown);
    return () => rows?.removeEventListener('pointerdown', onPointerDown);
  }, [timeline]);
  return (
    <span ref={hint} class="swipe-hint">
      <Icon name="reply" />
    </span>
  );
}
