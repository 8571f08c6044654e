// The data saver, with which only small files are downloaded before the user asks for them.
import { signal } from '@preact/signals';

const storageKey = 'chasqui data saver';
export const smallBytesMax = 100_000; // enough for a photo's rendition, and for a short voice message

const choice = signal(localStorage.getItem(storageKey));
addEventListener('storage', ({ key, newValue }) => {
  if (key === storageKey) choice.value = newValue;
});

// Follows the browser's own setting until the user has chosen.
export function isSavingData(): boolean {
  const { connection } = navigator as { connection?: { saveData?: boolean } };
  return choice.value === null ? connection?.saveData === true : choice.value === 'true';
}

export function setSavingData(isOn: boolean): void {
  choice.value = String(isOn);
  localStorage.setItem(storageKey, choice.value);
}

export function unaskedBytesMax(): number {
  return isSavingData() ? smallBytesMax : Infinity;
}
