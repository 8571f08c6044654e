// A map of JSON records in localStorage that views can watch and all tabs share.
//
// localStorage writes synchronously, so a record survives a reload right after a keystroke. If the browser refuses a
// write, the record stays in memory, the user is warned, and the browser asks before it closes the page.
import { signal } from '@preact/signals';

import { texts } from '../i18n.js';
import { onErase, storedKeys } from '../local_data.js';
import { tell } from '../results/report.js';

// Keys of the records and files that exist only in memory.
export const unsaved = new Set<string>();
onErase(() => unsaved.clear());
addEventListener('beforeunload', (event) => {
  if (unsaved.size > 0) event.preventDefault();
});

export class Records<Value> {
  readonly all = signal<ReadonlyMap<string, Value>>(new Map());
  readonly #prefix: string;

  constructor(prefix: string) {
    this.#prefix = prefix;
    for (const key of storedKeys(prefix)) this.#load(key);
    addEventListener('storage', ({ key }) => {
      if (key?.startsWith(prefix)) this.#load(key);
    });
    onErase(() => (this.all.value = new Map()));
  }

  // Unlike `all.value`, this does not subscribe the calling view.
  get(id: string): Value | undefined {
    return this.all.peek().get(id);
  }
  // Removes the record if `value` is undefined. Returns false if the value could only be kept in memory.
  set(id: string, value: Value | undefined): boolean {
    const key = this.#prefix + id;
    try {
      if (value === undefined) localStorage.removeItem(key);
      else localStorage.setItem(key, JSON.stringify(value));
      unsaved.delete(key);
    } catch {
      unsaved.add(key);
      tell(texts.value.draftNotSaved);
    }
    this.#publish(id, value);
    return !unsaved.has(key);
  }

  #load(key: string): void {
    try {
      const value = JSON.parse(localStorage.getItem(key) ?? 'null') as Value | null;
      this.#publish(key.slice(this.#prefix.length), value ?? undefined);
    } catch (error) {
      console.warn(`ignoring the unreadable localStorage entry "${key}"`, error);
    }
  }
  #publish(id: string, value: Value | undefined): void {
    const all = new Map(this.all.peek());
    if (value === undefined) all.delete(id);
    else all.set(id, value);
    this.all.value = all;
  }
}
