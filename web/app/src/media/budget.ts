// How much media the page may store, and which files must go when it has more.
const budgetBytesMax = 300_000_000;
const quotaShare = 0.2; // The history may take half of the quota, and drafts need room too.
const entriesMax = 1_000; // Browsers list a large cache slowly.
const sizeHeader = 'Chasqui-Size';

export interface SizedEntry {
  key: Request;
  bytes: number;
}

export async function budgetBytes(): Promise<number> {
  const { quota = Infinity } = await storageEstimate();
  return Math.min(budgetBytesMax, quota * quotaShare);
}

// Safari has no estimate before version 17.
export async function storageEstimate(): Promise<StorageEstimate> {
  try {
    return await navigator.storage.estimate();
  } catch {
    return {};
  }
}

// The key carries the size, so that listing the cache is enough to measure it.
export function sizedRequest(key: string, data: Blob): Request {
  return new Request(key, { headers: { [sizeHeader]: String(data.size) } });
}

// Lists the cache, oldest first. It opens no entry, because Chromium cannot free one that the page has opened.
export async function sizesIn(cache: Cache): Promise<SizedEntry[]> {
  return (await cache.keys()).map((key) => ({ key, bytes: Number(key.headers.get(sizeHeader) ?? usualBytes(key)) }));
}

// The entries of released versions have no size in their keys. They are the oldest, and so the first to go.
function usualBytes({ url }: Request): number {
  return url.includes('/faces/') ? 10_000 : 1_000_000;
}

// Returns the oldest entries, without which the others fit into `bytesMax`.
export function excess(entries: SizedEntry[], bytesMax: number): Request[] {
  let bytes = 0;
  const last = entries.findLastIndex(
    (entry, i) => (bytes += entry.bytes) > bytesMax || entries.length - i > entriesMax,
  );
  return entries.slice(0, last + 1).map(({ key }) => key);
}
