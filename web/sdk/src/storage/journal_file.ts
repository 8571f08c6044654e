// A journal in a file: 16 bytes of magic, then for each record its length and the CRC32C of length and bytes (4 bytes,
// both little-endian), and its bytes: as the command line writes it.
//
// What append() reported as done is read back by every later open. A torn end, as a crash in the middle of an append
// leaves it, is cut off.
import { open, readFile, rename, rm, type FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';

import { ChasquiError } from '../base/error.js';

const magic = new TextEncoder().encode('chasqui-journal1');
const headBytes = 8;
const recordBytesMax = 16 * 1024 * 1024;

const table = Uint32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ ((crc & 1) === 0 ? 0 : 0x82f63b78);
  return crc >>> 0;
});

function crc32c(...parts: Uint8Array[]): number {
  let crc = 0xffffffff;
  for (const part of parts) {
    for (const byte of part) crc = (crc >>> 8) ^ (table[(crc ^ byte) & 0xff] ?? 0);
  }
  return (crc ^ 0xffffffff) >>> 0;
}

function withHead(record: Uint8Array): Uint8Array[] {
  const head = new Uint8Array(headBytes);
  const view = new DataView(head.buffer);
  view.setUint32(0, record.length, true);
  view.setUint32(4, crc32c(head.subarray(0, 4), record), true);
  return [head, record];
}

// All whole records, and how many bytes they take.
function parse(bytes: Uint8Array, path: string): { records: Uint8Array[]; end: number } {
  if (magic.some((byte, i) => bytes[i] !== byte)) {
    throw new ChasquiError('DATA_LOSS', `${path} is not a journal file of this SDK: move it away to start a new one`);
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const records: Uint8Array[] = [];
  let at = magic.length;
  while (at + headBytes <= bytes.length) {
    const length = view.getUint32(at, true);
    const record = bytes.subarray(at + headBytes, at + headBytes + length);
    if (length > recordBytesMax || record.length < length) break;
    if (crc32c(bytes.subarray(at, at + 4), record) !== view.getUint32(at + 4, true)) break;
    records.push(record);
    at += headBytes + length;
  }
  return { records, end: at };
}

// Whole or not at all, also after a crash.
export async function writeDurably(path: string, ...parts: Uint8Array[]): Promise<void> {
  const next = `${path}.new`;
  const file = await open(next, 'w', 0o600);
  try {
    await file.writeFile(Buffer.concat(parts)); // writev() would succeed after a partial write to a full disk.
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(next, path);
  const folder = await open(dirname(path), 'r');
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}

export class JournalFile {
  readonly #path: string;
  #file: FileHandle;
  #sizeBytes: number;

  private constructor(path: string, file: FileHandle, sizeBytes: number) {
    this.#path = path;
    this.#file = file;
    this.#sizeBytes = sizeBytes;
  }
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  static async open(path: string): Promise<{ journal: JournalFile; records: Uint8Array[] }> {
    const bytes = await readFile(path).catch(async (error: unknown) => {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      await writeDurably(path, magic);
      return magic;
    });
    const { records, end } = parse(bytes, path);
    const file = await open(path, 'r+');
    if (end < bytes.length) {
      await writeDurably(`${path}.torn`, bytes.subarray(end));
      await file.truncate(end);
      await file.sync();
    }
    return { journal: new JournalFile(path, file, end), records };
  }

  async append(records: Uint8Array[]): Promise<void> {
    const bytes = Buffer.concat(records.flatMap(withHead));
    try {
      let written = 0;
      while (written < bytes.length) {
        const { bytesWritten } = await this.#file.write(
          bytes,
          written,
          bytes.length - written,
          this.#sizeBytes + written,
        );
        written += bytesWritten;
      }
      await this.#file.datasync();
    } catch (error) {
      await this.#file.truncate(this.#sizeBytes); // what was half written must not stand before later records
      throw error;
    }
    this.#sizeBytes += bytes.length;
  }

  async replace(records: Uint8Array[]): Promise<void> {
    const bytes = Buffer.concat([magic, ...records.flatMap(withHead)]);
    await writeDurably(this.#path, bytes);
    const file = await open(this.#path, 'r+');
    await this.#file.close();
    this.#file = file;
    this.#sizeBytes = bytes.length;
    await rm(`${this.#path}.torn`, { force: true }); // It may contain messages that have been deleted since.
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}
