// The bytes of unsent attachments and recordings, in Cache Storage.
//
// A file is a sequence of chunks, so that a recording is saved while it grows. An attachment has one chunk.
// A Web Lock per file orders its writes, reads and deletion across tabs.
import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { draftFilesCache, onErase } from '../local_data.js';
import { withRoom } from '../media/cache.js';
import type { Crop } from '../photos/crop.js';
import { tell } from '../results/report.js';
import { unsaved } from './records.js';

export interface DraftFile {
  id: string; // starts with the creation time in ms
  name: string;
  type: string;
  durationMs?: number; // only of a recording
  isFullSize?: boolean | undefined; // The photo is sent without being scaled down or compressed again.
  edited?: { original: DraftFile; crop: Crop }; // The original is kept for further edits, and is never sent.
}

const orphanAgeMsMin = 60_000; // a younger file may belong to a draft that another tab is about to store

const copiedBytesMax = 32_000_000; // Safari reads a stored copy into memory, so a larger file is read where it is.
const openedMax = 100;

const loaded = new Map<string, File>(); // what this page was given, by ID, until the file is deleted
const opened = new Map<string, Promise<File>>(); // Preparing the same File again costs nothing.
onErase(() => [loaded, opened].forEach((files) => files.clear()));

const pathOf = (id: string): string => `/drafts/${id}`;

type Stored = Pick<DraftFile, 'id' | 'edited'>;

function storedIds(files: Stored[]): string[] {
  return files.flatMap(({ id, edited }) => (edited ? [id, edited.original.id] : [id]));
}

export function newFile(name: string, type: string): DraftFile {
  return { id: `${String(Date.now())}-${crypto.randomUUID()}`, name, type };
}

// Stores the last of `chunks`. The caller has stored the earlier ones.
export function storeChunk({ id, name, type }: DraftFile, chunks: Blob[]): void {
  const key = `${pathOf(id)}?${String(chunks.length)}`;
  const chunk = chunks.at(-1);
  loaded.set(id, new File(chunks, name, { type }));
  unsaved.add(key);
  const write = async (): Promise<void> => {
    if (loaded.has(id)) await withRoom(async () => (await caches.open(draftFilesCache)).put(key, new Response(chunk)));
    unsaved.delete(key);
  };
  navigator.locks.request(pathOf(id), write).catch(() => tell(texts.value.draftNotSaved));
}

// Resolves when the writes of these files have finished or failed.
export async function untilWritten(files: DraftFile[]): Promise<void> {
  await Promise.all(files.map(({ id }) => navigator.locks.request(pathOf(id), () => undefined)));
}

// Rejects if the browser no longer has the file. An attachment comes from its stored copy, because the user can change
// or remove the original at any time.
export async function readFile(file: DraftFile): Promise<File> {
  const given = loaded.get(file.id);
  if (file.durationMs !== undefined) return given ?? readCopy(file); // A recording can grow.
  if (given && given.size > copiedBytesMax && (await isReadable(given))) return given;
  const copy = opened.get(file.id) ?? readCopy(file);
  opened.set(file.id, copy);
  for (const id of [...opened.keys()].slice(0, -openedMax)) opened.delete(id);
  return copy.catch(async (error: unknown) => {
    opened.delete(file.id);
    if (given && (await isReadable(given))) return given; // Storing it has failed.
    throw error;
  });
}

async function isReadable(file: File): Promise<boolean> {
  const [{ status }] = await Promise.allSettled([file.slice(0, 1).arrayBuffer()]);
  return status === 'fulfilled';
}

async function readCopy({ id, name, type }: DraftFile): Promise<File> {
  const read = async (): Promise<readonly Response[]> =>
    (await caches.open(draftFilesCache)).matchAll(pathOf(id), { ignoreSearch: true });
  const chunks = await navigator.locks.request(pathOf(id), read); // waits for a write, also in another tab
  if (chunks.length === 0) throw new Error(texts.value.attachmentLost(name));
  return new File(await Promise.all(chunks.map((chunk) => chunk.blob())), name, { type });
}

export function deleteFiles(files: Stored[]): void {
  for (const id of storedIds(files)) {
    loaded.delete(id);
    opened.delete(id);
    for (const key of unsaved) if (key.startsWith(pathOf(id))) unsaved.delete(key);
    inBackground(
      navigator.locks.request(pathOf(id), async () =>
        (await caches.open(draftFilesCache)).delete(pathOf(id), { ignoreSearch: true }),
      ),
    ); // deleteOrphans() tries again
  }
}

// Finishes the deletions that a closed page left undone. Checks once more when young files are old enough.
export function deleteOrphans(usedFiles: () => DraftFile[]): () => void {
  const sweep = async (): Promise<void> => {
    const keys = await (await caches.open(draftFilesCache)).keys();
    const ids = new Set(keys.map(({ url }) => new URL(url).pathname.slice(pathOf('').length)));
    for (const id of storedIds(usedFiles())) ids.delete(id);
    deleteFiles([...ids].filter((id) => Date.now() - parseInt(id) >= orphanAgeMsMin).map((id) => ({ id })));
  };
  const timers = [0, orphanAgeMsMin].map((delayMs) => setTimeout(() => inBackground(sweep()), delayMs));
  return () => timers.forEach(clearTimeout);
}
