// The state of the open chat's tools: search, selection and dialogs. Opening or closing a chat resets it.
import type { Message } from '@chasqui/client';
import { batch, signal } from '@preact/signals';

import { tell } from '../results/report.js';
import { readingTexts } from './texts.js';

const selectedMax = 100;

export const chatQuery = signal<string | undefined>(undefined); // undefined while the search bar is closed
export const currentMatch = signal<number | undefined>(undefined); // the number of the search result in view
export const selection = signal<Message[] | undefined>(undefined); // oldest first; undefined unless selecting
export const chatDialog = signal<'gallery' | 'date' | 'forward' | 'delete' | undefined>(undefined);

export function resetTools(): void {
  batch(() => {
    chatQuery.value = currentMatch.value = selection.value = chatDialog.value = undefined;
  });
}

export function closeDialog(): void {
  chatDialog.value = undefined;
}

export function endSelection(): void {
  selection.value = chatDialog.value = undefined;
}

export function isSelectable({ number, content }: Message): boolean {
  return number !== undefined && content.kind !== 'change' && content.kind !== 'timer';
}

// Adds messages to the selection, and enters selection mode if necessary.
export function select(...messages: Message[]): void {
  const all = [...(selection.peek() ?? []), ...messages.filter(isSelectable)];
  const distinct = [...new Map(all.map((message) => [message.number, message])).values()];
  if (distinct.length > selectedMax) tell(readingTexts().selectionLimit(selectedMax));
  selection.value = distinct.slice(0, selectedMax).sort((a, b) => (a.number ?? 0) - (b.number ?? 0));
}

export function deselect(...messages: Message[]): void {
  selection.value = selection.peek()?.filter(({ number }) => !messages.some((one) => one.number === number));
}
