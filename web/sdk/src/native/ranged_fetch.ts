// Downloads a file as a series of ranges, because React Native's fetch() delivers a body only when it is complete.
import { problemOf } from '../base/error.js';
import { ChunkSize } from '../files/chunk_size.js';
import type { FileResponse } from '../platform.js';

export async function fetchInRanges(url: string, offset: number, signal: AbortSignal): Promise<FileResponse> {
  const size = new ChunkSize();
  let startMs = 0;
  const request = (): Promise<Response> => {
    startMs = performance.now();
    // The option `cache` would append a parameter to the URL, which invalidates a signature.
    const headers = {
      Range: `bytes=${String(offset)}-${String(offset + size.bytes - 1)}`,
      'Cache-Control': 'no-store',
    };
    return fetch(url, { headers, signal });
  };
  const first = await request();
  let next: Response | undefined = first;
  // Without this header, a proxy has ignored the range, and the first response is the whole file.
  const endOffset = Number(/\/(\d+)$/.exec(first.headers.get('Content-Range') ?? '')?.[1] ?? 0);

  const read = async (): Promise<ReadableStreamReadResult<Uint8Array>> => {
    if (!next && offset >= endOffset) return { done: true, value: undefined };
    const response = next ?? (await request());
    if (!next && response.status !== 206) throw await problemOf(response);
    next = undefined;
    const value = new Uint8Array(await response.arrayBuffer());
    size.onAccepted(performance.now() - startMs);
    offset += value.length;
    return value.length > 0 ? { done: false, value } : { done: true, value: undefined };
  };
  const { ok, status, headers } = first;
  const body = { getReader: () => ({ read, cancel: () => Promise.resolve() }) };
  return { ok, status, headers, text: () => first.text(), body };
}
