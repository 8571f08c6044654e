// Remembers group titles across restarts, for a store that has no archive.
import type { Store } from '../platform.js';

const titlesMax = 10_000; // Beyond this, the title that changed least recently is dropped.

export class GroupTitles {
  readonly #store: Store;
  #titles = new Map<string, string>();
  #saving = Promise.resolve();
  #isSaveQueued = false;

  constructor(store: Store) {
    this.#store = store;
  }

  async load(): Promise<void> {
    try {
      this.#titles = new Map(JSON.parse((await this.#store.note('group_titles')) ?? '[]') as [string, string][]);
    } catch {
      // This is only a cache. Group.info() fetches a missing title.
    }
  }
  get(group: string): string | undefined {
    return this.#titles.get(group);
  }
  set(group: string, title: string): void {
    if (this.#titles.get(group) === title) return;
    this.#titles.delete(group);
    this.#titles.set(group, title);
    const [oldest = ''] = this.#titles.keys();
    if (this.#titles.size > titlesMax) this.#titles.delete(oldest);
    if (this.#isSaveQueued) return;
    this.#isSaveQueued = true;
    this.#saving = this.#saving.then(async () => {
      this.#isSaveQueued = false;
      await this.#store.saveNote('group_titles', JSON.stringify([...this.#titles])).catch(() => undefined);
    });
  }
  saved(): Promise<void> {
    return this.#saving;
  }
}
