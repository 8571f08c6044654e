// Keeps the keyboard's focus in the page when the focused element disappears.
//
// The browser returns the focus from a dialog only to an opener that still exists, and drops it when a menu, a button
// or a message is removed. This module then focuses the most recently focused element that remains.
import { isTouched } from '../composer/field.js';

const trailMax = 4; // for the page, and for each open dialog

let trail: HTMLElement[] = []; // newest first
let usesKeyboard = false;

// Does nothing after a click or tap, where focusing a field would open an on-screen keyboard.
function restoreFocus(): void {
  if (!usesKeyboard) return;
  const fallbacks = document.querySelectorAll<HTMLElement>('.chat .head, .sidebar input');
  for (const element of [...trail, ...[...fallbacks].reverse()]) {
    if (document.activeElement !== document.body) return;
    element.focus({ preventScroll: true });
  }
}

function addToTrail(target: HTMLElement): void {
  const earlier = trail.filter((one) => one.isConnected && one !== target);
  const dropped = earlier.filter((one) => one.closest('dialog') === target.closest('dialog')).slice(trailMax - 1);
  trail = [target, ...earlier.filter((one) => !dropped.includes(one))];
}

// Returns the function that stops this.
export function followFocus(): () => void {
  const listening = new AbortController();
  const options = { capture: true, signal: listening.signal };
  // No event reports that the focused element was removed or hidden, but its size then becomes zero.
  const observer = new ResizeObserver(() => setTimeout(restoreFocus));
  const onFocusIn = ({ target }: FocusEvent): void => {
    if (!(target instanceof HTMLElement)) return;
    addToTrail(target);
    observer.disconnect();
    observer.observe(target);
  };
  const onKeyDown = ({ key, target }: KeyboardEvent): void => {
    const mayBeOnScreen = isTouched.matches && target instanceof Element && target.matches('input, textarea');
    usesKeyboard ||= !mayBeOnScreen || key === 'Escape' || key === 'Tab';
  };
  addEventListener('keydown', onKeyDown, options);
  addEventListener('pointerdown', () => (usesKeyboard = false), options);
  addEventListener('focusin', onFocusIn, options);
  return () => {
    listening.abort();
    observer.disconnect();
    usesKeyboard = false;
    trail = [];
  };
}
