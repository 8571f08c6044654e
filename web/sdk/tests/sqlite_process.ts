// The system's SQLite, in a process of its own. Node.js has none before version 22.
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

import { end, hasExited, startPiped } from '../../../tests/harness/node/processes.mjs';
import type { SqliteDatabase, SqlValue } from '../src/storage/sqlite_connection.js';

const script = fileURLToPath(new URL('../../tests/sqlite_process.py', import.meta.url));

export class SqliteProcess implements SqliteDatabase {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #waiting: ((line: string) => void)[] = [];

  constructor(path: string) {
    this.#child = startPiped('python3', [script, path]);
    this.#child.stdin.on('error', () => undefined); // It may have been killed.
    this.#child.stderr.on('data', (text: Buffer) => process.stderr.write(text));
    createInterface(this.#child.stdout).on('line', (line) => this.#waiting.shift()?.(line));
  }

  // Takes and returns JSON, in which a blob is {"base64": ...}.
  exchange(request: string): Promise<string> {
    this.#child.stdin.write(`${request}\n`);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }
  async query(sql: string, parameters: SqlValue[] = []): Promise<unknown[]> {
    const values = parameters.map((value) =>
      ArrayBuffer.isView(value) ? { base64: Buffer.from(value).toString('base64') } : value,
    );
    const { rows, error } = JSON.parse(await this.exchange(JSON.stringify([sql, values])), (_, value: unknown) => {
      const { base64 } = Object(value) as { base64?: string };
      return base64 === undefined ? value : new Uint8Array(Buffer.from(base64, 'base64')).buffer;
    }) as { rows: unknown[]; error?: string };
    if (error !== undefined) throw new Error(error);
    return rows;
  }
  async close(): Promise<void> {
    this.#child.stdin.end();
    if (!hasExited(this.#child)) await once(this.#child, 'exit');
  }
  kill(): Promise<void> {
    return end(this.#child, 'SIGKILL');
  }
}
