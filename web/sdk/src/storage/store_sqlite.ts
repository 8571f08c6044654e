// A store in one SQLite database, with an archive.
//
// Each opening raises an epoch, which every write checks first. If a second process opens the database, the first one
// therefore stops writing. Unlike a lock, this survives a kill, and lets iOS freeze the app.
import { callback } from '../base/checks.js';
import { ChasquiError } from '../base/error.js';
import type { Storage } from '../native/host.js';
import { blobOfAttachment, missingCopyError, newFileReference } from '../native/host_files.js';
import { totalBytes, type FileSource, type Login, type Store } from '../platform.js';
import type { RowArchive } from './row_archive.js';
import { archiveIndex, archiveTables, openSqliteArchive } from './sqlite_archive.js';
import { bytesOf, SqliteConnection, type SqliteDatabase, type Transaction } from './sqlite_connection.js';

const applicationId = 0x43_48_51_49; // "CHQI" in the file's header
const schemaVersion = 1;
const chunkBytes = 256 * 1024; // of an attachment, in one row
const chunksPerWrite = 16;

const tables = {
  journal: 'position INTEGER PRIMARY KEY, record BLOB',
  notes: 'name TEXT PRIMARY KEY, text TEXT',
  files: 'reference TEXT PRIMARY KEY, size INTEGER',
  chunks: 'reference TEXT, start INTEGER, bytes BLOB, PRIMARY KEY (reference, start)',
  ...archiveTables,
};

type Connect = () => Promise<SqliteDatabase>;

/**
 * Keeps each account's login, unsent messages and history in SQLite. `open` gets the name of a store, and must return a
 * new connection to a database that only this store uses.
 */
export function sqliteStorage(open: (store: string) => Promise<SqliteDatabase>): Storage {
  callback(open, 'sqliteStorage(): open');
  return {
    kind: 'sqlite',
    open: (name) => StoreSqlite.open(() => open(name)),
    async forget(name) {
      const connection = await SqliteConnection.open(() => open(name));
      const erase = async (transaction: Transaction): Promise<void> => {
        await claim(transaction);
        for (const table of Object.keys(tables)) transaction.run(`DELETE FROM ${table}`);
      };
      await connection.transact('write', erase).finally(() => connection.close());
    },
  };
}

function displacedError(): ChasquiError {
  return new ChasquiError(
    'ABORTED',
    'this SQLite file was opened again: use it for one store, in one process at a time',
  );
}

async function epochOf(transaction: Transaction): Promise<number | undefined> {
  return (await transaction.query<{ epoch: number }>('SELECT epoch FROM holder'))[0]?.epoch;
}

// Creates the tables if the database is new. Returns the new epoch.
async function claim(transaction: Transaction): Promise<number> {
  const rows = await transaction.query<{ id: number; version: number; objects: number }>(
    `SELECT application_id AS id, user_version AS version, (SELECT count(*) FROM sqlite_master) AS objects
     FROM pragma_application_id, pragma_user_version`,
  );
  const header = Array.isArray(rows) ? rows[0] : undefined;
  if (typeof header?.objects !== 'number') {
    const message = 'sqliteStorage(): query() must return an array of rows, each an object with numbers for integers';
    throw new ChasquiError('INVALID_ARGUMENT', message);
  }
  if (header.objects === 0) {
    for (const [name, columns] of Object.entries(tables)) transaction.run(`CREATE TABLE ${name} (${columns})`);
    transaction.run(archiveIndex);
    transaction.run('CREATE TABLE holder AS SELECT 0 AS epoch');
    transaction.run(`PRAGMA application_id = ${String(applicationId)}`);
    transaction.run(`PRAGMA user_version = ${String(schemaVersion)}`);
  } else if (header.id !== applicationId) {
    throw new ChasquiError('FAILED_PRECONDITION', 'this SQLite database has other data: give each store its own file');
  } else if (header.version > schemaVersion) {
    const message = `this store has format ${String(header.version)}, which is too new: upgrade @chasqui/client`;
    throw new ChasquiError('FAILED_PRECONDITION', message);
  }
  transaction.run('UPDATE holder SET epoch = epoch + 1');
  return Number(await epochOf(transaction));
}

class StoreSqlite implements Store {
  readonly records: Uint8Array[];
  readonly said = [];
  sizeBytes: number;
  archive: RowArchive | undefined;
  readonly #connect: Connect;
  readonly #connection: SqliteConnection;
  readonly #epoch: number;

  private constructor(connect: Connect, connection: SqliteConnection, epoch: number, records: Uint8Array[]) {
    this.#connect = connect;
    this.#connection = connection;
    this.#epoch = epoch;
    this.records = records;
    this.sizeBytes = totalBytes(records);
  }

  static async open(connect: Connect, previousEpoch?: number): Promise<StoreSqlite> {
    const connection = await SqliteConnection.open(connect);
    try {
      const store = await connection.transact('write', async (transaction) => {
        const epoch = await claim(transaction);
        if (previousEpoch !== undefined && epoch !== previousEpoch + 1) throw displacedError();
        const rows = await transaction.query<{ record: Uint8Array }>('SELECT record FROM journal ORDER BY position');
        const records = rows.map(({ record }) => bytesOf(record));
        return new StoreSqlite(connect, connection, epoch, records);
      });
      store.archive = await openSqliteArchive(
        (body) => connection.transact('read', body),
        (body) => store.#write(body),
      );
      return store;
    } catch (error) {
      await connection.close();
      throw error;
    }
  }
  reopen(): Promise<Store> {
    return StoreSqlite.open(this.#connect, this.#epoch);
  }
  close(): Promise<void> {
    this.archive?.stop();
    return this.#connection.close();
  }

  #write<Value>(body: (transaction: Transaction) => Promise<Value> | Value): Promise<Value> {
    return this.#connection.transact('write', async (transaction) => {
      if ((await epochOf(transaction)) !== this.#epoch) throw displacedError();
      return body(transaction);
    });
  }
  #select<Row>(sql: string, ...parameters: (string | number)[]): Promise<Row[]> {
    return this.#connection.transact('read', (transaction) => transaction.query<Row>(sql, ...parameters));
  }

  async append(records: Uint8Array[]): Promise<void> {
    await this.#write((transaction) => records.forEach((record) => transaction.put('journal', null, record)));
    this.sizeBytes += totalBytes(records);
  }
  async replace(records: Uint8Array[]): Promise<void> {
    await this.#write((transaction) => {
      transaction.run('DELETE FROM journal');
      for (const record of records) transaction.put('journal', null, record);
    });
    this.sizeBytes = totalBytes(records);
  }

  async login(): Promise<Login | undefined> {
    const text = await this.note('login');
    return text === undefined ? undefined : (JSON.parse(text) as Login);
  }
  saveLogin(login: Login): Promise<void> {
    return this.saveNote('login', JSON.stringify(login));
  }
  async note(name: string): Promise<string | undefined> {
    return (await this.#select<{ text: string }>('SELECT text FROM notes WHERE name = ?', name))[0]?.text;
  }
  saveNote(name: string, text: string): Promise<void> {
    return this.#write((transaction) => transaction.put('notes', name, text));
  }

  // The copy takes several transactions, so that other writes get through. After a crash, forgetFiles() deletes it.
  async keepFile(file: Blob | string): Promise<string> {
    const blob = await blobOfAttachment(file);
    const reference = newFileReference();
    try {
      for (let start = 0; start === 0 || start < blob.size; start += chunkBytes * chunksPerWrite) {
        const bytes = new Uint8Array(await blob.slice(start, start + chunkBytes * chunksPerWrite).arrayBuffer());
        await this.#write((transaction) => {
          transaction.put('files', reference, blob.size);
          for (let at = 0; at < bytes.length; at += chunkBytes)
            transaction.put('chunks', reference, start + at, bytes.subarray(at, at + chunkBytes));
        });
      }
    } catch (error) {
      await this.forgetFiles((other) => other !== reference).catch(() => undefined);
      throw error;
    }
    return reference;
  }
  async openFile(reference: string): Promise<FileSource> {
    const [file] = await this.#select<{ size: number }>('SELECT size FROM files WHERE reference = ?', reference);
    if (!file) throw missingCopyError();
    return {
      id: reference,
      sizeBytes: file.size,
      read: (from, to) => this.#readChunks(reference, from, Math.min(to, file.size)),
      close: () => Promise.resolve(),
    };
  }
  async #readChunks(reference: string, from: number, to: number): Promise<Uint8Array> {
    const chunks = await this.#select<{ start: number; bytes: Uint8Array }>(
      'SELECT start, bytes FROM chunks WHERE reference = ? AND start > ? AND start < ? ORDER BY start',
      ...[reference, from - chunkBytes, to],
    );
    const all = new Uint8Array(Math.max(0, to - from));
    let filled = 0;
    for (const { start, bytes } of chunks) {
      const part = bytesOf(bytes).subarray(from + filled - start, to - start);
      all.set(part, filled);
      filled += part.length;
    }
    return all.subarray(0, filled);
  }
  async forgetFiles(isNeeded: (reference: string) => boolean): Promise<void> {
    const files = await this.#select<{ reference: string }>('SELECT reference FROM files');
    for (const { reference } of files.filter((file) => !isNeeded(file.reference))) {
      await this.#write((transaction) => {
        for (const table of ['chunks', 'files']) transaction.run(`DELETE FROM ${table} WHERE reference = ?`, reference);
      });
    }
  }
}
