// What another app has shared, from its arrival in the service worker until the user chooses a chat or cancels.
//
// Cache Storage holds at most one share, which the next one replaces. A Web Lock orders the worker and the tabs.
export const shareCache = 'shared items';
export const shareBytesMax = 1_000_000_000;
export const shareTextLengthMax = 65_536;
const shareAgeMsMax = 3_600_000;
const indexPath = '/shared/index';

export interface Share {
  id: string;
  timeMs: number; // by the device's clock
  text: string;
  files: File[];
  problem?: 'empty' | 'tooMany' | 'tooLarge' | 'notStored'; // The share then has no text and no files.
}
type Index = Omit<Share, 'files'> & { files: { name: string; type: string }[] };

const pathOf = (index: number): string => `/shared/${String(index)}`;

async function locked<Result>(task: () => Promise<Result>): Promise<Result> {
  return navigator.locks.request(shareCache, task);
}

async function clear(): Promise<void> {
  if (!(await caches.has(shareCache))) return;
  // A deleted cache stays on disk while any tab refers to it, so it is emptied first.
  const cache = await caches.open(shareCache);
  await Promise.all((await cache.keys()).map((key) => cache.delete(key)));
  await caches.delete(shareCache);
}

// Erases a share that has expired, or whose storing was interrupted.
async function read(): Promise<Share | undefined> {
  const find = (path: string): Promise<Response | undefined> => caches.match(path, { cacheName: shareCache });
  const index = (await (await find(indexPath))?.json()) as Index | undefined;
  if (!index || Math.abs(Date.now() - index.timeMs) > shareAgeMsMax) return clear().then(() => undefined);
  const files: File[] = [];
  for (const { name, type } of index.files) {
    const response = await find(pathOf(files.length));
    if (!response) return { ...index, text: '', files: [], problem: 'notStored' };
    files.push(new File([await response.blob()], name, { type }));
  }
  return { ...index, files };
}

export function storeShare({ files, ...rest }: Omit<Share, 'id' | 'timeMs'>): Promise<void> {
  return locked(async () => {
    await clear();
    const cache = await caches.open(shareCache);
    for (const [i, file] of files.entries()) await cache.put(pathOf(i), new Response(file));
    const details = files.map(({ name, type }) => ({ name, type }));
    const index: Index = { ...rest, id: crypto.randomUUID(), timeMs: Date.now(), files: details };
    await cache.put(indexPath, new Response(JSON.stringify(index)));
  });
}

export function readShare(): Promise<Share | undefined> {
  return locked(read);
}

// Passes the share to `use` and then erases it, unless `use` rejects. Resolves to false, without calling `use`, if the
// share has expired or been replaced, or if another tab has taken it.
export function takeShare(id: string, use?: (share: Share) => Promise<void>): Promise<boolean> {
  return locked(async () => {
    const share = await read();
    if (share?.id !== id) return false;
    await use?.(share);
    await clear();
    return true;
  });
}

export function eraseShare(): Promise<void> {
  return locked(clear);
}
