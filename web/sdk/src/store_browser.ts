// A store in a page: a database of IndexedDB.
//
// Each write asks for the disk ("strict": browsers otherwise report it done before), and looks first whether the store
// is still this tab's: each opening raises the epoch, and a tab that was displaced, e.g. since it was frozen, writes
// nothing.
import { Archive, createArchive } from './archive.js';
import { alone } from './bytes.js';
import { result } from './database.js';
import { ChasquiError } from './error.js';
import { sourceOf, type FileSource, type Login, type Said, type Store } from './platform.js';

const prefix = 'chasqui/';
const saidLastsMs = 86_400_000;
const rowBytes = 32 * 1024; // of the journal: larger values are kept apart, and read more slowly

interface SaidRow extends Said {
  atMs: number;
}

function openDatabase(name: string): Promise<IDBDatabase> {
  const request = indexedDB.open(prefix + name, 2);
  request.onupgradeneeded = ({ oldVersion }) => {
    const database = request.result;
    if (oldVersion < 1) {
      database.createObjectStore('journal', { autoIncrement: true });
      database.createObjectStore('said', { keyPath: 'key' });
      database.createObjectStore('notes');
      database.createObjectStore('files');
    }
    createArchive(database);
  };
  return result(request);
}

// Many in a row: a device with 5,000 conversations has 25,000, and a browser takes as long for a small row as for a
// large one.
function addRecords(transaction: IDBTransaction, records: Uint8Array[]): void {
  const journal = transaction.objectStore('journal');
  let row: Uint8Array[] = [];
  let bytes = 0;
  for (const record of records) {
    row.push(alone(record));
    bytes += record.length;
    if (bytes < rowBytes) continue;
    journal.add(row);
    row = [];
    bytes = 0;
  }
  if (row.length > 0) journal.add(row);
}

export class StoreBrowser implements Store {
  readonly #database: IDBDatabase;
  readonly #epoch: number;
  #sizeBytes: number;
  archive: Archive | undefined;

  private constructor(
    database: IDBDatabase,
    epoch: number,
    readonly records: Uint8Array[],
    readonly said: Said[],
  ) {
    this.#database = database;
    this.#epoch = epoch;
    this.#sizeBytes = records.reduce((sum, { length }) => sum + length, 0);
    database.onversionchange = () => {
      database.close();
    }; // it is to be deleted
  }

  static async open(name: string): Promise<StoreBrowser> {
    const database = await openDatabase(name);
    const transaction = database.transaction(['journal', 'said', 'notes'], 'readwrite', { durability: 'strict' });
    const notes = transaction.objectStore('notes');
    const epoch = Number((await result<unknown>(notes.get('epoch'))) ?? 0) + 1;
    notes.put(epoch, 'epoch');
    const [records, said] = await Promise.all([
      result(transaction.objectStore('journal').getAll() as IDBRequest<Uint8Array[][]>),
      result(transaction.objectStore('said').getAll() as IDBRequest<SaidRow[]>),
    ]);
    for (const { key, atMs } of said) {
      if (atMs < Date.now() - saidLastsMs) transaction.objectStore('said').delete(key);
    }
    await new Promise<void>((resolve, reject) => {
      transaction.oncomplete = () => {
        resolve();
      };
      transaction.onabort = () => {
        reject(transaction.error ?? new Error('cannot write to IndexedDB'));
      };
    });
    const store = new StoreBrowser(database, epoch, records.flat(), said);
    store.archive = await Archive.open(database, (stores, act) => store.#write(stores, act));
    return store;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  // `act` runs only if the store is still this tab's. ABORTED: it is another one's. Resolves once it is on disk.
  #write(stores: string[], act: (transaction: IDBTransaction) => void): Promise<void> {
    return new Promise((resolve, reject) => {
      const transaction = this.#database.transaction([...new Set([...stores, 'notes'])], 'readwrite', {
        durability: 'strict',
      });
      let isOurs = true;
      const epoch = transaction.objectStore('notes').get('epoch');
      epoch.onsuccess = () => {
        isOurs = epoch.result === this.#epoch;
        if (isOurs) act(transaction);
        else transaction.abort();
      };
      transaction.oncomplete = () => {
        resolve();
      };
      transaction.onabort = () => {
        if (isOurs) reject(transaction.error ?? new Error('cannot write to IndexedDB'));
        else reject(new ChasquiError('ABORTED', 'another tab has taken over this account'));
      };
    });
  }

  async append(records: Uint8Array[], said: Said[]): Promise<void> {
    await this.#write(['journal', 'said'], (transaction) => {
      addRecords(transaction, records);
      for (const one of said) transaction.objectStore('said').put({ ...one, atMs: Date.now() } satisfies SaidRow);
    });
    for (const { length } of records) this.#sizeBytes += length;
  }
  async replace(records: Uint8Array[]): Promise<void> {
    await this.#write(['journal'], (transaction) => {
      transaction.objectStore('journal').clear();
      addRecords(transaction, records);
    });
    this.#sizeBytes = records.reduce((sum, { length }) => sum + length, 0);
  }

  async #read(store: string, key: string): Promise<unknown> {
    return result<unknown>(this.#database.transaction(store).objectStore(store).get(key));
  }
  async login(): Promise<Login | undefined> {
    return (await this.#read('notes', 'login')) as Login | undefined;
  }
  saveLogin(login: Login): Promise<void> {
    return this.#write([], (transaction) => transaction.objectStore('notes').put(login, 'login'));
  }
  async note(name: string): Promise<string | undefined> {
    return (await this.#read('notes', `note ${name}`)) as string | undefined;
  }
  saveNote(name: string, text: string): Promise<void> {
    return this.#write([], (transaction) => transaction.objectStore('notes').put(text, `note ${name}`));
  }

  async keepFile(file: Blob | string): Promise<string> {
    if (typeof file === 'string')
      throw new ChasquiError('INVALID_ARGUMENT', 'file paths are not supported in a browser: pass a File or a Blob');
    const reference = crypto.randomUUID();
    await this.#write(['files'], (transaction) => transaction.objectStore('files').put(file, reference));
    return reference;
  }
  async openFile(reference: string): Promise<FileSource> {
    const file = await this.#read('files', reference);
    if (!(file instanceof Blob))
      throw new ChasquiError('NOT_FOUND', 'the browser has deleted this file: attach it again');
    return sourceOf(file);
  }
  async forgetFiles(isNeeded: (reference: string) => boolean): Promise<void> {
    const keys = await result(this.#database.transaction('files').objectStore('files').getAllKeys());
    const gone = keys.filter((key) => typeof key === 'string' && !isNeeded(key));
    if (gone.length === 0) return;
    await this.#write(['files'], (transaction) => {
      for (const key of gone) transaction.objectStore('files').delete(key);
    });
  }

  close(): Promise<void> {
    this.#database.close();
    return Promise.resolve();
  }
  static async forget(name: string): Promise<void> {
    await result(indexedDB.deleteDatabase(prefix + name));
  }
}
