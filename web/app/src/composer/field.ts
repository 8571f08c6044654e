// Directs typing and pasting to the composer's text field, unless another control or a dialog needs them.
import type { DOMAttributes, RefObject } from 'preact';
import { useLayoutEffect } from 'preact/hooks';

import { topModal } from '../covers.js';

export const isTouched = matchMedia('(pointer: coarse)');

const usesText = 'textarea, select, input:not([type=checkbox], [type=radio], [type=range])';
const usesSpace = 'button, input, summary, audio, video, [role=listbox], [role=slider]';

// Replaces the selection as typing would.
export function insertText(field: HTMLTextAreaElement, text: string): void {
  // Only execCommand() keeps the undo history, and it needs the focus. It is very slow with many lines.
  if (document.activeElement === field && !text.includes('\n') && document.execCommand('insertText', false, text))
    return;
  field.setRangeText(text, field.selectionStart, field.selectionEnd, 'end');
  field.dispatchEvent(new Event('input', { bubbles: true }));
}

// Also looks into the emoji picker's shadow tree.
function comesFrom(event: Event, selector: string): boolean {
  const [target] = event.composedPath();
  return target instanceof Element && target.matches(selector);
}
function isUnclaimed(event: Event): boolean {
  return !event.defaultPrevented && !comesFrom(event, usesText) && !topModal.peek();
}

function typesText(event: KeyboardEvent): boolean {
  const { key, ctrlKey, altKey, metaKey } = event;
  // AltGr, and Option on a Mac, type characters such as @ and €. With a plain letter or digit, Alt is a shortcut.
  const isShortcut = metaKey || (altKey ? /^[a-z\d ]$/i.test(key) : ctrlKey && !event.getModifierState('AltGraph'));
  const isNamedKey = /^[A-Z]\w/.test(key) && key !== 'Dead';
  return !isShortcut && !isNamedKey;
}

function pastedFiles(data: DataTransfer): File[] {
  // Office programs add a picture of the text that was copied.
  return ['text/plain', 'text/html'].every((type) => data.getData(type)) ? [] : [...data.files];
}

// `attach` receives pasted files. Only its first value is used.
export function useGlobalInput(field: RefObject<HTMLTextAreaElement | null>, attach: (files: File[]) => void): void {
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      // Space presses the focused control or, before anything is typed, scrolls.
      if (event.key === ' ' && (comesFrom(event, usesSpace) || !field.current?.value)) return;
      if (isUnclaimed(event) && typesText(event)) field.current?.focus(); // the browser then types there
    };
    const onPaste = (event: ClipboardEvent): void => {
      const { current } = field;
      const { clipboardData: data, target } = event;
      if (!current?.offsetParent || !data || (target !== current && !isUnclaimed(event))) return;
      const files = pastedFiles(data);
      if (target === current && files.length === 0) return;
      event.preventDefault();
      current.focus();
      if (files.length > 0) attach(files);
      else insertText(current, data.getData('text/plain').replace(/\r\n?/g, '\n'));
    };
    const listening = new AbortController();
    addEventListener('keydown', onKeyDown, { signal: listening.signal });
    document.addEventListener('paste', onPaste, { signal: listening.signal });
    return () => listening.abort();
  }, []);
}

// Returns handlers that leave the focus in the field when a control beside it is pressed, because a phone closes its
// keyboard with the focus. Another text field, such as the emoji search, still takes it.
export function focusKeepers(field: RefObject<HTMLTextAreaElement | null>): DOMAttributes<HTMLElement> {
  return {
    onMouseDown(event) {
      if (document.activeElement === field.current && !comesFrom(event, usesText)) event.preventDefault();
    },
    // A label would focus its checkbox.
    onClick(event) {
      const { target } = event;
      if (!(target instanceof HTMLLabelElement) || document.activeElement !== field.current) return;
      event.preventDefault();
      target.control?.click();
    },
  };
}
