// The device's refused actions. Each is stored until the application dismisses it. None has the content of a message.
import type { News, StoredRefusal } from '../device/news.js';
import { NoteWriter } from '../storage/note.js';
import type { Store } from '../platform.js';

const refusalsMax = 1_000; // Beyond this, the oldest is dropped.

export class RefusalStore {
  all: StoredRefusal[] = []; // oldest first
  readonly #store: Store;
  readonly #tell: (news: News) => void;
  readonly #note: NoteWriter;

  constructor(store: Store, tell: (news: News) => void) {
    this.#store = store;
    this.#tell = tell;
    this.#note = new NoteWriter(store, 'refusals', () => JSON.stringify(this.all));
  }

  async load(): Promise<void> {
    this.all = JSON.parse((await this.#store.note('refusals')) ?? '[]') as StoredRefusal[];
  }
  settled(): Promise<void> {
    return this.#note.settled();
  }

  // Both resolve once the change is on disk. An action that is refused again after a crash is listed once.
  add(refusal: StoredRefusal): Promise<void> {
    return this.#replace([...this.all.filter(({ id }) => id !== refusal.id), refusal].slice(-refusalsMax));
  }
  remove(id: string): Promise<void> {
    const rest = this.all.filter((one) => one.id !== id);
    return rest.length === this.all.length ? this.settled() : this.#replace(rest);
  }
  #replace(refusals: StoredRefusal[]): Promise<void> {
    this.#tell({ kind: 'refusals', refusals: (this.all = refusals) });
    return this.#note.save();
  }
}
