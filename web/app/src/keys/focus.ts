// Keeps the keyboard's focus in the page when the focused element disappears.
//
// The browser returns the focus from a dialog only to an opener that still exists, and drops it when a menu, a button or
// a message is removed. This module then focuses the most recently focused element that remains.
const trailMax = 4; // for the page, and for each open dialog

let trail: HTMLElement[] = []; // newest first
let usesKeyboard = false;

// Does nothing after a click or tap, where focusing a field would open an on-screen keyboard.
export function restoreFocus(): void {
  if (!usesKeyboard) return;
  const fallbacks = document.querySelectorAll<HTMLElement>('.chat .head, .sidebar input');
  for (const element of [...trail, ...[...fallbacks].reverse()]) {
    if (document.activeElement !== document.body) return;
    element.focus({ preventScroll: true });
  }
}

function onFocusIn({ target }: FocusEvent): void {
  if (!(target instanceof HTMLElement)) return;
  const earlier = trail.filter((one) => one.isConnected && one !== target);
  const dropped = earlier.filter((one) => one.closest('dialog') === target.closest('dialog')).slice(trailMax - 1);
  trail = [target, ...earlier.filter((one) => !dropped.includes(one))];
}

// Returns the function that stops this.
export function followFocus(): () => void {
  const listening = new AbortController();
  const options = { capture: true, signal: listening.signal };
  let hadFocus = false;
  const onKeyDown = (): void => {
    usesKeyboard = true;
    hadFocus = document.activeElement !== document.body;
  };
  const onKeyUp = ({ key }: KeyboardEvent): void => {
    // Space presses a button only after this event.
    if (hadFocus && ['Enter', ' ', 'Escape'].includes(key)) setTimeout(restoreFocus);
  };
  addEventListener('keydown', onKeyDown, options);
  addEventListener('keyup', onKeyUp, options);
  addEventListener('pointerdown', () => (usesKeyboard = false), options);
  addEventListener('focusin', onFocusIn, options);
  return () => {
    listening.abort();
    trail = [];
  };
}
