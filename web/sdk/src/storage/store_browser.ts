// A store in a page: a database of IndexedDB.
//
// Each write asks for the disk ("strict": browsers otherwise report it done before), and looks first whether the store
// is still this tab's: each opening raises the epoch, and a tab that was displaced, e.g. since it was frozen, writes
// nothing.
import { BrowserArchive, createArchive } from './browser_archive.js';
import { alone } from '../base/bytes.js';
import { Database, result } from './database.js';
import { asError, ChasquiError } from '../base/error.js';
import {
  sourceOf,
  totalBytes,
  type FileSource,
  type FreeSpace,
  type Login,
  type Said,
  type Store,
} from '../platform.js';
import { claimIndex } from '../search/search_index.js';

const prefix = 'chasqui/';
const saidLastsMs = 86_400_000;
const rowBytes = 32 * 1024; // of the journal: larger values are kept apart, and read more slowly

interface SaidRow extends Said {
  atMs: number;
}

function displacedError(): ChasquiError {
  return new ChasquiError('ABORTED', 'another tab has taken over this account');
}

function upgrade(database: IDBDatabase, oldVersion: number): void {
  if (oldVersion < 1) {
    database.createObjectStore('journal', { autoIncrement: true });
    database.createObjectStore('said', { keyPath: 'key' });
    database.createObjectStore('notes');
    database.createObjectStore('files');
  }
  createArchive(database);
}

// Many in a row: a device with 5,000 conversations has 25,000, and a browser takes as long for a small row as for a
// large one.
function rowsOf(records: Uint8Array[]): Uint8Array[][] {
  const rows: Uint8Array[][] = [];
  let row: Uint8Array[] = [];
  let bytes = 0;
  for (const record of records) {
    row.push(alone(record));
    bytes += record.length;
    if (bytes < rowBytes) continue;
    rows.push(row);
    row = [];
    bytes = 0;
  }
  return row.length > 0 ? [...rows, row] : rows;
}

export class StoreBrowser implements Store {
  readonly #database: Database;
  readonly #epoch: number;
  #sizeBytes: number;
  #lastKey: number; // of the journal
  archive: BrowserArchive | undefined;

  private constructor(
    database: Database,
    epoch: number,
    lastKey: number,
    readonly records: Uint8Array[],
    readonly said: Said[],
    readonly reopen: () => Promise<Store>,
  ) {
    this.#database = database;
    this.#epoch = epoch;
    this.#sizeBytes = totalBytes(records);
    this.#lastKey = lastKey;
  }

  static async open(name: string, freeSpace?: FreeSpace, ownEpoch?: number): Promise<StoreBrowser> {
    const database = new Database(prefix + name, 2, upgrade, freeSpace);
    try {
      const store = await database.run(['journal', 'said', 'notes'], 'readwrite', async (transaction) => {
        const notes = transaction.objectStore('notes');
        const epoch = Number((await result<unknown>(notes.get('epoch'))) ?? 0) + 1;
        if (ownEpoch !== undefined && epoch !== ownEpoch + 1) throw displacedError();
        notes.put(epoch, 'epoch');
        await claimIndex(notes, epoch);
        const [records, last, said] = await Promise.all([
          result(transaction.objectStore('journal').getAll() as IDBRequest<Uint8Array[][]>),
          result(transaction.objectStore('journal').openKeyCursor(null, 'prev')),
          result(transaction.objectStore('said').getAll() as IDBRequest<SaidRow[]>),
        ]);
        for (const { key, atMs } of said) {
          if (atMs < Date.now() - saidLastsMs) transaction.objectStore('said').delete(key);
        }
        return new StoreBrowser(database, epoch, Number(last?.key ?? 0), records.flat(), said, () =>
          StoreBrowser.open(name, freeSpace, epoch),
        );
      });
      store.archive = await BrowserArchive.open(database, (stores, act) => store.#write(stores, act));
      return store;
    } catch (error) {
      database.close();
      throw error;
    }
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  // `act` runs only if the store is still this tab's. ABORTED: it is another one's. Resolves once it is on disk.
  #write(stores: string[], act: (transaction: IDBTransaction) => unknown, retriesMax?: number): Promise<void> {
    const body = async (transaction: IDBTransaction): Promise<void> => {
      if ((await result<unknown>(transaction.objectStore('notes').get('epoch'))) !== this.#epoch)
        throw displacedError();
      await act(transaction);
    };
    return this.#database.run([...stores, 'notes'], 'readwrite', body, retriesMax);
  }

  // The keys are chosen in advance, so that a retried transaction cannot append a record twice.
  #keyedRows(records: Uint8Array[]): { key: number; row: Uint8Array[] }[] {
    return rowsOf(records).map((row) => ({ key: ++this.#lastKey, row }));
  }
  async append(records: Uint8Array[], said: Said[]): Promise<void> {
    const rows = this.#keyedRows(records);
    await this.#write(['journal', 'said'], (transaction) => {
      for (const { key, row } of rows) transaction.objectStore('journal').put(row, key);
      for (const one of said) transaction.objectStore('said').put({ ...one, atMs: Date.now() } satisfies SaidRow);
    });
    for (const { length } of records) this.#sizeBytes += length;
  }
  async replace(records: Uint8Array[]): Promise<void> {
    const rows = this.#keyedRows(records);
    await this.#write(['journal'], (transaction) => {
      transaction.objectStore('journal').clear();
      for (const { key, row } of rows) transaction.objectStore('journal').put(row, key);
    });
    this.#sizeBytes = totalBytes(records);
  }

  async #read(store: string, key: string): Promise<unknown> {
    return this.#database.run([store], 'readonly', (transaction) =>
      result<unknown>(transaction.objectStore(store).get(key)),
    );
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
    const put = (data: Blob | ArrayBuffer, retriesMax?: number): Promise<void> =>
      this.#write(['files'], (transaction) => transaction.objectStore('files').put(data, reference), retriesMax);
    await put(file, 1).catch(async (error: unknown) => {
      if (asError(error).code !== 'UNAVAILABLE') throw error;
      await put(await file.arrayBuffer()); // Safari's private windows cannot store a Blob.
    });
    return reference;
  }
  async openFile(reference: string): Promise<FileSource> {
    const file = await this.#read('files', reference);
    if (file instanceof ArrayBuffer) return sourceOf(new Blob([file]));
    if (!(file instanceof Blob))
      throw new ChasquiError('NOT_FOUND', 'the browser has deleted this file: attach it again');
    return sourceOf(file);
  }
  async forgetFiles(isNeeded: (reference: string) => boolean): Promise<void> {
    const keys = await this.#database.run(['files'], 'readonly', (transaction) =>
      result(transaction.objectStore('files').getAllKeys()),
    );
    const gone = keys.filter((key) => typeof key === 'string' && !isNeeded(key));
    if (gone.length === 0) return;
    await this.#write(['files'], (transaction) => {
      for (const key of gone) transaction.objectStore('files').delete(key);
    });
  }

  close(): Promise<void> {
    this.archive?.stop();
    this.#database.close();
    return Promise.resolve();
  }
  static async forget(name: string): Promise<void> {
    await result(indexedDB.deleteDatabase(prefix + name));
  }
}
