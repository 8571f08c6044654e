// The only place where the page stores downloaded media. The key of an attachment names its message, so that cleanup.ts
// can erase it with that message. If storage is full or unavailable, files are downloaded again.
import { budgetBytes, excess, sizedRequest, sizesIn } from './budget.js';

const cacheName = 'pictures';
const trimDelayMs = 1_000; // combines a burst of downloads
const halvedBytesMin = 16_000_000; // freeSpace() empties a smaller cache

let erasures = 0;
let trimTimer: ReturnType<typeof setTimeout> | undefined;

export interface Owner {
  conversation: string;
  number: number;
  fileId: string;
}

export function keyOf({ conversation, number, fileId }: Owner): string {
  return `/attachments/${conversation}/${String(number)}/${fileId}`;
}

export function ownerOf(key: string): Owner | undefined {
  const [, folder, conversation = '', number, fileId = ''] = key.split('/');
  return folder === 'attachments' ? { conversation, number: Number(number), fileId } : undefined;
}

// Released versions stored attachments under this prefix and the file's ID.
export const legacyPrefix = '/pictures/';

// Returns a copy. While a Blob refers to the entry itself, Chromium counts it against the quota, even once erased.
export async function readCached(key: string): Promise<Blob | undefined> {
  try {
    const response = await caches.match(key, { cacheName });
    return response && new Blob([await response.arrayBuffer()], { type: response.headers.get('Content-Type') ?? '' });
  } catch {
    return undefined;
  }
}

// Returns a function that stores a file. Create it before the download starts: it does nothing after eraseAllMedia(),
// so a slow download cannot leave a file behind after a logout.
export function cacheWriter(): (key: string, data: Blob) => Promise<void> {
  const erasuresAtStart = erasures;
  return async (key, data) => {
    if (erasures !== erasuresAtStart) return;
    try {
      await (await caches.open(cacheName)).put(sizedRequest(key, data), new Response(data));
    } catch {
      await freeSpace(); // The file is still displayed, but is not available offline.
    }
    trimSoon();
  };
}

export function trimSoon(): void {
  trimTimer ??= setTimeout(() => {
    trimTimer = undefined;
    void budgetBytes().then(trimTo);
  }, trimDelayMs);
}

// Erases the oldest files. Resolves to true if it has erased any, and never rejects.
async function trimTo(bytesMax: number): Promise<boolean> {
  try {
    const cache = await existingCache();
    if (!cache) return false;
    const erased = await Promise.all(excess(await sizesIn(cache), bytesMax).map((key) => cache.delete(key)));
    return erased.length > 0;
  } catch {
    return false;
  }
}

export async function cachedBytes(): Promise<number> {
  const cache = await existingCache();
  return cache ? (await sizesIn(cache)).reduce((sum, { bytes }) => sum + bytes, 0) : 0;
}

// Makes room for data that cannot be downloaded again. Resolves to false once the cache is empty.
export async function freeSpace(): Promise<boolean> {
  const bytes = await cachedBytes().catch(() => 0);
  return trimTo(bytes < halvedBytesMin ? -1 : bytes / 2);
}

// Repeats `write` for as long as it fails for lack of space that the cache can give up. The last attempt follows an
// empty cache, because another write or tab may have emptied it since the failure.
export async function withRoom(write: () => Promise<void>): Promise<void> {
  for (let isLast = false; ; isLast = !(await freeSpace())) {
    try {
      return await write();
    } catch (error) {
      const isFull = error instanceof DOMException && error.name === 'QuotaExceededError';
      if (!isFull || isLast) throw error;
    }
  }
}

async function existingCache(): Promise<Cache | undefined> {
  return (await caches.has(cacheName)) ? caches.open(cacheName) : undefined;
}

export async function cachedKeys(): Promise<string[]> {
  const requests = await (await existingCache())?.keys();
  return requests?.map(({ url }) => new URL(url).pathname) ?? [];
}

export async function eraseCached(key: string): Promise<void> {
  await (await existingCache())?.delete(key);
}

export async function eraseAllMedia(): Promise<void> {
  erasures++;
  // A deleted cache stays on disk while any tab holds a reference to it, so empty it first.
  await Promise.allSettled((await cachedKeys()).map(eraseCached));
  await caches.delete(cacheName);
}
