// Reads and writes the application's own files in Node.js.
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';

import { ChasquiError } from '../base/error.js';

export async function readBlob(path: string): Promise<Blob> {
  if (!fs.existsSync(path)) throw new ChasquiError('NOT_FOUND', `file not found: ${resolve(path)}`);
  // openAsBlob() reads lazily, but Node.js 18 does not have it.
  return typeof fs.openAsBlob === 'function' ? fs.openAsBlob(path) : new Blob([await readFile(path)]);
}

// Throws ALREADY_EXISTS instead of overwriting a file.
export async function writeNewFile(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  if (fs.existsSync(path)) throw new ChasquiError('ALREADY_EXISTS', `${path} already exists: choose an empty folder`);
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  const partial = join(dirname(path), `.${randomUUID()}.part`);
  try {
    await writeFile(partial, chunks, { flag: 'wx', mode: 0o600 });
    await rename(partial, path);
  } finally {
    await rm(partial, { force: true });
  }
}
