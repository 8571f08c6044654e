// An IndexedDB database that survives the loss of its connection, which WebKit drops in background pages.
import { asError, ChasquiError, closedError } from '../base/error.js';
import type { FreeSpace } from '../platform.js';

const retryDelaysMs = [0, 100, 500, 2_000];
const evictionsMax = 8; // per transaction

// What IndexedDB answers, as a promise.
export function result<Value>(request: IDBRequest<Value>): Promise<Value> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => {
      resolve(request.result);
    };
    request.onerror = () => {
      reject(request.error ?? new Error('an IndexedDB request failed'));
    };
  });
}

export class Database {
  readonly #name: string;
  readonly #version: number;
  readonly #upgrade: (database: IDBDatabase, oldVersion: number) => void;
  readonly #freeSpace: FreeSpace | undefined;
  #connection: Promise<IDBDatabase> | undefined;
  #wasOpen = false;
  #closed: ChasquiError | undefined;

  // The first transaction opens the database, and creates or upgrades it if necessary.
  constructor(
    name: string,
    version: number,
    upgrade: (database: IDBDatabase, oldVersion: number) => void,
    freeSpace?: FreeSpace,
  ) {
    this.#freeSpace = freeSpace;
    this.#name = name;
    this.#version = version;
    this.#upgrade = upgrade;
  }

  // Runs `body` in a transaction, and resolves once that is on disk. `body` may await only its own requests.
  //
  // A failed transaction is retried on a new connection, so `body` must be idempotent. There is no retry if the
  // storage stays full (RESOURCE_EXHAUSTED), the database was deleted (DATA_LOSS), or `body` throws a ChasquiError.
  async run<Value>(
    stores: string[],
    mode: IDBTransactionMode,
    body: (transaction: IDBTransaction) => Promise<Value>,
    retriesMax = retryDelaysMs.length,
  ): Promise<Value> {
    for (let retries = 0, evictionsLeft = evictionsMax; ;) {
      if (this.#closed) throw this.#closed;
      const connection = (this.#connection ??= this.#connect());
      try {
        return await commit((await connection).transaction(stores, mode, { durability: 'strict' }), body);
      } catch (thrown) {
        const error = asError(thrown);
        if (error.code === 'RESOURCE_EXHAUSTED' && this.#freeSpace && evictionsLeft > 0) {
          // If nothing was left to delete, another write may just have made room, so there is one more attempt.
          evictionsLeft = (await this.#freeSpace().catch(() => false)) ? evictionsLeft - 1 : 0;
          continue;
        }
        if (error.code !== 'INTERNAL') throw error;
        if (this.#connection === connection) this.#disconnect();
        if (retries === retriesMax) {
          const message = `cannot access IndexedDB (${error.message}): reload the page`;
          throw new ChasquiError('UNAVAILABLE', message).during('storage');
        }
      }
      await new Promise((resolve) => setTimeout(resolve, retryDelaysMs[retries++]));
    }
  }

  close(): void {
    this.#closed ??= closedError();
    this.#disconnect();
  }

  async #connect(): Promise<IDBDatabase> {
    const request = indexedDB.open(this.#name, this.#version);
    request.onupgradeneeded = ({ oldVersion }) => {
      if (!this.#wasOpen) return this.#upgrade(request.result, oldVersion);
      request.transaction?.abort(); // A reconnect must not recreate a deleted database.
      this.#onDeleted();
    };
    const database = await result(request);
    database.onversionchange = () => this.#onDeleted();
    this.#wasOpen = true;
    return database;
  }
  #disconnect(): void {
    this.#connection?.then((database) => database.close()).catch(() => undefined);
    this.#connection = undefined;
  }
  #onDeleted(): void {
    const message = `the database "${this.#name}" was deleted or upgraded: reload the page`;
    this.#closed ??= new ChasquiError('DATA_LOSS', message).during('storage');
    this.#disconnect();
  }
}

function commit<Value>(
  transaction: IDBTransaction,
  body: (transaction: IDBTransaction) => Promise<Value>,
): Promise<Value> {
  return new Promise((resolve, reject) => {
    const value = body(transaction);
    transaction.oncomplete = () => resolve(value);
    transaction.onabort = () => reject(transaction.error ?? new Error('the transaction was aborted'));
    value
      .catch((error: unknown) => {
        reject(transaction.error ?? asError(error));
        transaction.abort();
      })
      .catch(() => undefined); // The transaction had already finished.
  });
}
