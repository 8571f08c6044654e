// Downloads a file as a series of ranges, because React Native's fetch() delivers a body only when it is complete.
import { problemOf } from '../base/error.js';
import { ChunkSize } from '../files/chunk_size.js';
import type { FileResponse } from '../platform.js';

export async function fetchInRanges(url: string, offset: number, signal: AbortSignal): Promise<FileResponse> {
  const size = new ChunkSize();
  const request = async (from: number): Promise<Response> => {
    // The option `cache` would append a parameter to the URL, which invalidates a signature.
    const headers = { Range: `bytes=${String(from)}-${String(from + size.bytes - 1)}`, 'Cache-Control': 'no-store' };
    const startMs = performance.now();
    const response = await fetch(url, { headers, signal });
    size.onAccepted(performance.now() - startMs);
    return response;
  };
  const first = await request(offset);
  let next: Response | undefined = first;
  let endOffset = Number(/\/(\d+)$/.exec(first.headers.get('Content-Range') ?? '')?.[1] ?? 0);
  if (first.status !== 206) endOffset = 0; // A proxy has ignored the range, and sent the whole file.

  const read = async (): Promise<ReadableStreamReadResult<Uint8Array>> => {
    if (!next && offset >= endOffset) return { done: true, value: undefined };
    const response = next ?? (await request(offset));
    if (!next && response.status !== 206) throw await problemOf(response);
    next = undefined;
    const value = new Uint8Array(await response.arrayBuffer());
    offset += value.length;
    return value.length > 0 ? { done: false, value } : { done: true, value: undefined };
  };
  const { ok, status, headers } = first;
  const body = { getReader: () => ({ read, cancel: () => Promise.resolve() }) };
  return { ok, status, headers, text: () => first.text(), body };
}
