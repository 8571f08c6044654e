// A store in memory. Like a folder, it keeps no history.
import type { Storage } from '../native/host.js';
import { blobOfAttachment, missingCopyError, newFileReference } from '../native/host_files.js';
import { totalBytes, type FileSource, type Login, type Store } from '../platform.js';

interface Contents {
  journal: Uint8Array[];
  login?: string; // as JSON
  notes: Map<string, string>;
  files: Map<string, Uint8Array>;
}

/**
 * Keeps the stores until the app exits, which loses the login and all unsent messages. It suits tests, and guests who
 * get a new login at each start.
 */
export function memoryStorage(): Storage {
  const stores = new Map<string, Contents>();
  return {
    kind: 'memory',
    open(name) {
      const contents = stores.get(name) ?? { journal: [], notes: new Map(), files: new Map() };
      stores.set(name, contents);
      return Promise.resolve(new StoreMemory(contents));
    },
    forget: (name) => Promise.resolve(void stores.delete(name)),
  };
}

class StoreMemory implements Store {
  readonly records: Uint8Array[];
  readonly said = [];
  sizeBytes: number;
  readonly #contents: Contents;

  constructor(contents: Contents) {
    this.#contents = contents;
    this.records = [...contents.journal];
    this.sizeBytes = totalBytes(this.records);
  }
  reopen(): Promise<Store> {
    return Promise.resolve(new StoreMemory(this.#contents));
  }
  close(): Promise<void> {
    return Promise.resolve();
  }

  append(records: Uint8Array[]): Promise<void> {
    for (const record of records) {
      this.#contents.journal.push(record.slice());
      this.sizeBytes += record.length;
    }
    return Promise.resolve();
  }
  replace(records: Uint8Array[]): Promise<void> {
    this.#contents.journal = [];
    this.sizeBytes = 0;
    return this.append(records);
  }

  login(): Promise<Login | undefined> {
    const { login } = this.#contents;
    return Promise.resolve(login === undefined ? undefined : (JSON.parse(login) as Login));
  }
  saveLogin(login: Login): Promise<void> {
    this.#contents.login = JSON.stringify(login);
    return Promise.resolve();
  }
  note(name: string): Promise<string | undefined> {
    return Promise.resolve(this.#contents.notes.get(name));
  }
  saveNote(name: string, text: string): Promise<void> {
    this.#contents.notes.set(name, text);
    return Promise.resolve();
  }

  async keepFile(file: Blob | string): Promise<string> {
    const reference = newFileReference();
    const blob = await blobOfAttachment(file);
    this.#contents.files.set(reference, new Uint8Array(await blob.arrayBuffer()));
    return reference;
  }
  openFile(reference: string): Promise<FileSource> {
    const bytes = this.#contents.files.get(reference);
    if (!bytes) return Promise.reject(missingCopyError());
    return Promise.resolve({
      id: reference,
      sizeBytes: bytes.length,
      read: (from, to) => Promise.resolve(bytes.slice(from, to)),
      close: () => Promise.resolve(),
    });
  }
  forgetFiles(isNeeded: (reference: string) => boolean): Promise<void> {
    for (const reference of this.#contents.files.keys())
      if (!isNeeded(reference)) this.#contents.files.delete(reference);
    return Promise.resolve();
  }
}
