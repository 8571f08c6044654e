// The only place where the page stores downloaded media. The key of an attachment names its message, so that cleanup.ts
// can erase it with that message. If storage is full or unavailable, files are downloaded again.
const cacheName = 'pictures';
const entriesMax = 500;

let erasures = 0;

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

export async function readCached(key: string): Promise<Blob | undefined> {
  try {
    return await (await caches.match(key, { cacheName }))?.blob();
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
      const cache = await caches.open(cacheName);
      await cache.put(key, new Response(data));
      await Promise.all((await cache.keys()).slice(0, -entriesMax).map((oldest) => cache.delete(oldest)));
    } catch {
      // The file is still displayed, but is not available offline.
    }
  };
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
