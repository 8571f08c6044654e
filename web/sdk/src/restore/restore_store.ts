// The device's restore log. It is stored, so that the application learns of a restore even after a crash.
import type { Restore } from '../device/news.js';
import { NoteWriter } from '../storage/note.js';
import type { Store } from '../platform.js';
import { RestoreLog } from './restore_log.js';

export class StoredRestoreLog extends RestoreLog {
  readonly #store: Store;
  readonly #note: NoteWriter;

  constructor(store: Store) {
    super();
    this.#store = store;
    this.#note = new NoteWriter(store, 'restores', () => JSON.stringify(this.entries));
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
  save(): Promise<void> {
    return this.#note.save();
  }
  settled(): Promise<void> {
    return this.#note.settled();
  }
}
