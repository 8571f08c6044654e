// Transactions on a SQLite database that the app has opened with its own library.
import { alone } from '../base/bytes.js';
import { asError, ChasquiError, closedError } from '../base/error.js';

export type SqlValue = string | number | Uint8Array | null;

/** One connection that nothing else uses. The SDK issues one statement at a time, and runs its own transactions. */
export interface SqliteDatabase {
  /** Runs a statement with `?` parameters, and returns its rows as objects. A blob may be an `ArrayBuffer`. */
  query(sql: string, parameters: SqlValue[]): Promise<unknown[]>;
  close(): Promise<void>;
}

const parametersMax = 900; // SQLite before 3.32 allows 999.
const busyMs = 5_000;

// Deleted messages must leave the disk, so there is no write-ahead log, and freed pages are overwritten and returned.
const pragmas = [
  `busy_timeout = ${String(busyMs)}`,
  'auto_vacuum = FULL',
  'journal_mode = TRUNCATE',
  'secure_delete = ON',
  'synchronous = FULL',
];

export function bytesOf(blob: Uint8Array | ArrayBuffer | null): Uint8Array {
  return ArrayBuffer.isView(blob) ? blob : new Uint8Array(blob ?? []);
}

function storageError(thrown: unknown): ChasquiError {
  if (thrown instanceof ChasquiError) return thrown;
  const { message } = asError(thrown);
  if (/disk is full|SQLITE_FULL/i.test(message)) return asError({ code: 'ENOSPC' });
  const error = /malformed|not a database/i.test(message)
    ? new ChasquiError('DATA_LOSS', `the SQLite database is damaged (${message}): delete its file, and log in again`)
    : new ChasquiError('UNAVAILABLE', `cannot access the SQLite database (${message}): open the account again`);
  return error.during('storage');
}

// Runs statements in the order of the calls. After a failure it runs none, because SQLite may have rolled back.
export class Transaction {
  readonly #database: SqliteDatabase;
  #last: Promise<unknown> = Promise.resolve();
  readonly #inserts = new Map<string, SqlValue[][]>(); // by table

  constructor(database: SqliteDatabase) {
    this.#database = database;
  }

  query<Row>(sql: string, ...parameters: SqlValue[]): Promise<Row[]> {
    this.#flush();
    return this.#enqueue(sql, parameters) as Promise<Row[]>;
  }
  // A failure is reported by the next query, or by the commit.
  run(sql: string, ...parameters: SqlValue[]): void {
    void this.query(sql, ...parameters);
  }
  // Each statement is a round trip to native code, so consecutive rows are combined.
  put(table: string, ...row: SqlValue[]): void {
    const rows = this.#inserts.get(table) ?? [];
    this.#inserts.set(table, rows);
    rows.push(row);
  }
  // Statements that are issued later fail, so that none can run outside the transaction.
  async abort(): Promise<void> {
    const running = this.#last.catch(() => undefined);
    this.#last = running.then(() => Promise.reject(closedError()));
    await this.#last.catch(() => undefined);
    await this.#database.query('ROLLBACK', []).catch(() => undefined); // SQLite may have done that already.
  }

  #flush(): void {
    for (const [table, rows] of this.#inserts) {
      const columns = rows[0]?.map(() => '?') ?? [];
      const step = Math.floor(parametersMax / columns.length);
      for (let at = 0; at < rows.length; at += step) {
        const some = rows.slice(at, at + step);
        const values = some.map(() => `(${columns.join()})`).join();
        void this.#enqueue(`INSERT OR REPLACE INTO ${table} VALUES ${values}`, some.flat());
      }
    }
    this.#inserts.clear();
  }
  #enqueue(sql: string, parameters: SqlValue[]): Promise<unknown[]> {
    // Some libraries bind a view's whole buffer.
    const values = parameters.map((value) => (ArrayBuffer.isView(value) ? alone(value) : value));
    const rows = this.#last.then(() => this.#database.query(sql, values));
    rows.catch(() => undefined);
    this.#last = rows;
    return rows;
  }
}

export class SqliteConnection {
  readonly #database: SqliteDatabase;
  #turn: Promise<unknown> = Promise.resolve();
  #closing: Promise<void> | undefined;

  private constructor(database: SqliteDatabase) {
    this.#database = database;
  }

  static async open(connect: () => Promise<SqliteDatabase>): Promise<SqliteConnection> {
    let database: SqliteDatabase | undefined;
    try {
      database = await connect();
      for (const pragma of pragmas) await database.query(`PRAGMA ${pragma}`, []);
      return new SqliteConnection(database);
    } catch (error) {
      await database?.close();
      throw storageError(error);
    }
  }

  // Resolves once the transaction is on disk. `body` must not start another one.
  transact<Value>(mode: 'read' | 'write', body: (transaction: Transaction) => Promise<Value>): Promise<Value> {
    if (this.#closing) return Promise.reject(closedError());
    const done = this.#turn.then(async () => {
      const transaction = new Transaction(this.#database);
      try {
        // Only this connection writes, so reads are consistent without a transaction's two round trips.
        if (mode === 'read') return await body(transaction);
        transaction.run('BEGIN IMMEDIATE');
        const value = await body(transaction);
        await transaction.query('COMMIT');
        return value;
      } catch (error) {
        await transaction.abort();
        throw storageError(error);
      }
    });
    this.#turn = done.catch(() => undefined);
    return done;
  }

  close(): Promise<void> {
    return (this.#closing ??= this.#turn.then(() => this.#database.close()));
  }
}
