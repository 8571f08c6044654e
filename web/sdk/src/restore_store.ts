// The device's restore log. It is stored, so that the application learns of a restore even after a crash.
import type { Restore } from './news.js';
import type { Store } from './platform.js';
import { RestoreLog } from './restore_log.js';

export class StoredRestoreLog extends RestoreLog {
  readonly #store: Store;
  #saving = Promise.resolve();
  #isSaveQueued = false;

  constructor(store: Store) {
    super();
    this.#store = store;
  }

  async load(): Promise<void> {
    for (const one of JSON.parse((await this.#store.note('restores')) ?? '[]') as Restore[]) this.add(one);
  }
  record(conversation: string, lastNumber: number, lostCount: number): Restore {
    // A counter could repeat a generation that a crashed tab announced but did not store.
    const generation = Math.max(Date.now(), this.generation + 1);
    const restore = { conversation, lastNumber, lostCount, generation, isHandled: false };
    this.add(restore);
    return restore;
  }
  markHandled(generation: number): Promise<void> {
    for (const one of this.entries) one.isHandled ||= one.generation === generation;
    return this.save();
  }
  // Calls that are made during a write share the next write.
  save(): Promise<void> {
    if (this.#isSaveQueued) return this.#saving;
    this.#isSaveQueued = true;
    return (this.#saving = this.settled().then(() => {
      this.#isSaveQueued = false;
      return this.#store.saveNote('restores', JSON.stringify(this.entries));
    }));
  }
  settled(): Promise<void> {
    return this.#saving.catch(() => undefined);
  }
}
