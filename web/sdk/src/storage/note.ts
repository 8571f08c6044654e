// Writes one note of a store. Writes never overlap, and calls that are made during a write share the next write.
import type { Store } from '../platform.js';

export class NoteWriter {
  readonly #write: () => Promise<void>;
  #saving = Promise.resolve();
  #isQueued = false;

  // `text` is called when a write begins.
  constructor(store: Store, name: string, text: () => string) {
    this.#write = () => store.saveNote(name, text());
  }

  save(): Promise<void> {
    if (this.#isQueued) return this.#saving;
    this.#isQueued = true;
    return (this.#saving = this.settled().then(() => {
      this.#isQueued = false;
      return this.#write();
    }));
  }
  settled(): Promise<void> {
    return this.#saving.catch(() => undefined);
  }
}
