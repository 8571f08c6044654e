// A store in Node: a folder of its own, readable by its owner alone.
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, open, readdir, readFile, rm, rmdir, stat, unlink, writeFile } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';

import { ChasquiError } from '../base/error.js';
import { JournalFile, writeDurably } from './journal_file.js';
import { lockFolder } from './lock_file.js';
import type { FileSource, Login, Store } from '../platform.js';

const kept = 'kept:'; // a copy in the store; else it is the path of somebody's own file, with its size and time
const encoder = new TextEncoder();
const copyName = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

function isMissing(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ENOENT';
}

async function readText(path: string): Promise<string | undefined> {
  return readFile(path, 'utf8').catch((error: unknown) => {
    if (isMissing(error)) return undefined;
    throw error;
  });
}

// Deletes only the copies that keepFile() made, because the application may have its own files in the same folder.
async function deleteCopies(folder: string, isNeeded: (reference: string) => boolean): Promise<void> {
  for (const name of await readdir(folder)) {
    if (copyName.test(name) && !isNeeded(kept + name)) await rm(join(folder, name), { force: true });
  }
}

export class StoreFolder implements Store {
  readonly said = [];
  readonly #folder: string;
  readonly #journal: JournalFile;
  readonly #release: () => Promise<void>;

  private constructor(
    folder: string,
    journal: JournalFile,
    readonly records: Uint8Array[],
    release: () => Promise<void>,
  ) {
    this.#folder = folder;
    this.#journal = journal;
    this.#release = release;
  }

  static async open(name: string): Promise<StoreFolder> {
    const folder = resolve(name);
    await mkdir(join(folder, 'files'), { recursive: true, mode: 0o700 });
    const release = await lockFolder(folder);
    try {
      const { journal, records } = await JournalFile.open(join(folder, 'journal'));
      return new StoreFolder(folder, journal, records, release);
    } catch (error) {
      await release();
      throw error;
    }
  }

  reopen(): Promise<Store> {
    return StoreFolder.open(this.#folder);
  }

  get sizeBytes(): number {
    return this.#journal.sizeBytes;
  }
  append(records: Uint8Array[]): Promise<void> {
    return this.#journal.append(records);
  }
  replace(records: Uint8Array[]): Promise<void> {
    return this.#journal.replace(records);
  }

  async login(): Promise<Login | undefined> {
    const text = await readText(join(this.#folder, 'login.json'));
    return text === undefined ? undefined : (JSON.parse(text) as Login);
  }
  saveLogin(login: Login): Promise<void> {
    return writeDurably(join(this.#folder, 'login.json'), encoder.encode(`${JSON.stringify(login)}\n`));
  }
  note(name: string): Promise<string | undefined> {
    return readText(join(this.#folder, `${name}.json`));
  }
  saveNote(name: string, text: string): Promise<void> {
    return writeDurably(join(this.#folder, `${name}.json`), encoder.encode(text));
  }

  async keepFile(file: Blob | string): Promise<string> {
    if (typeof file === 'string') {
      const path = resolve(file);
      const { size, mtimeMs } = await stat(path).catch((error: unknown) => {
        throw new ChasquiError('NOT_FOUND', isMissing(error) ? `file not found: ${path}` : String(error));
      });
      return JSON.stringify([path, size, mtimeMs]);
    }
    const reference = randomUUID();
    const target = await open(join(this.#folder, 'files', reference), 'wx', 0o600);
    try {
      await writeFile(target, file.stream());
      await target.sync();
    } catch (error) {
      await unlink(join(this.#folder, 'files', reference));
      throw error;
    } finally {
      await target.close();
    }
    return kept + reference;
  }

  async openFile(reference: string): Promise<FileSource> {
    const isKept = reference.startsWith(kept);
    const [path, size, mtimeMs] = isKept
      ? [join(this.#folder, 'files', reference.slice(kept.length))]
      : (JSON.parse(reference) as [string, number, number]);
    const file = await open(path, 'r').catch((error: unknown) => {
      throw new ChasquiError('NOT_FOUND', isMissing(error) ? `${basename(path)} no longer exists` : String(error));
    });
    const now = await file.stat();
    if (!isKept && (now.size !== size || now.mtimeMs !== mtimeMs)) {
      await file.close();
      throw new ChasquiError('DATA_LOSS', `${basename(path)} was modified after it was queued: send it again`);
    }
    return {
      sizeBytes: now.size,
      read: async (from, to) => {
        const bytes = new Uint8Array(to - from);
        const { bytesRead } = await file.read(bytes, 0, bytes.length, from);
        return bytes.subarray(0, bytesRead);
      },
      close: () => file.close(),
    };
  }

  forgetFiles(isNeeded: (reference: string) => boolean): Promise<void> {
    return deleteCopies(join(this.#folder, 'files'), isNeeded);
  }

  async close(): Promise<void> {
    await this.#journal.close();
    await this.#release();
  }

  // What a store has, and nothing else that may lie there.
  static async forget(name: string): Promise<void> {
    const folder = resolve(name);
    if (!existsSync(folder)) return;
    const release = await lockFolder(folder);
    try {
      // The login first: without it the rest means nothing.
      for (const file of [
        'login.json',
        'pending.json',
        'journal',
        'journal.torn',
        'names.json',
        'facts.json',
        'refusals.json',
        'uploads.json',
        'group_titles.json',
        'groups.json',
        'restores.json',
      ]) {
        await rm(join(folder, file), { force: true });
        await rm(join(folder, `${file}.new`), { force: true }); // left by a crash in writeDurably()
      }
      const files = join(folder, 'files');
      if (!existsSync(files)) return;
      await deleteCopies(files, () => false);
      if ((await readdir(files)).length === 0) await rmdir(files);
    } finally {
      await release();
    }
  }
}
