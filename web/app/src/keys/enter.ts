// Decides which Enter sends a message.
//
// A page cannot reliably tell a hardware keyboard from an on-screen one, which has no Shift+Enter for a new line. On a
// touch screen, Enter therefore sends only if the user has chosen that.
import { signal } from '@preact/signals';

import { isTouched } from '../composer/field.js';

const storageKey = 'chasqui enter sends';
const choice = signal(localStorage.getItem(storageKey));

export function enterSends(): boolean {
  return choice.value === null ? !isTouched.matches : choice.value === 'true';
}
export function setEnterSends(isOn: boolean): void {
  choice.value = String(isOn);
  localStorage.setItem(storageKey, choice.value);
}

export function isSendKey({ key, ctrlKey, metaKey, shiftKey }: KeyboardEvent): boolean {
  return key === 'Enter' && (ctrlKey || metaKey || (!shiftKey && enterSends()));
}
