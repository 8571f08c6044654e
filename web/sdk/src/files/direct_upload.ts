// Sends a file to the object store with a signed URL (protocol.md, Direct transfers).
import type { FileSource } from '../platform.js';
import { unlessAborted } from '../base/within.js';

const stallMs = 15_000;
const chunkBytes = 256 * 1024;

// How long a store may take to write that many bytes: one second for each MB, as in net/transfer_time.h.
export const msForBytes = (bytes: number): number => bytes / 1_000;

// A signed URL, and the Content-MD5 that its signature covers, if any.
export interface Target {
  url: string;
  md5?: string;
}

type OnSent = (sentBytes: number) => void;

// Resolves with whether the store has accepted the file. It gives up if no byte leaves for `stallMs`. After the last
// byte, the store also gets the time to write the file.
export async function putDirectly(
  target: Target,
  source: FileSource,
  onSent: OnSent,
  signal: AbortSignal,
): Promise<boolean> {
  const stop = new AbortController();
  const abort = (): void => stop.abort();
  let timer = setTimeout(abort, stallMs);
  const onProgress: OnSent = (sentBytes) => {
    clearTimeout(timer);
    timer = setTimeout(abort, stallMs + (sentBytes < source.sizeBytes ? 0 : msForBytes(sentBytes)));
    onSent(sentBytes);
  };
  signal.addEventListener('abort', abort);
  try {
    if (signal.aborted) return false;
    return typeof XMLHttpRequest === 'undefined'
      ? await putStream(target, source, onProgress, stop.signal)
      : await putBlob(target, source.blob, onProgress, stop.signal);
  } catch {
    return false;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', abort);
  }
}

// In a browser, only XMLHttpRequest reports the progress of an upload.
function putBlob({ url, md5 }: Target, blob: Blob | undefined, onSent: OnSent, signal: AbortSignal): Promise<boolean> {
  if (!blob) return Promise.resolve(false);
  return new Promise((resolve) => {
    const request = new XMLHttpRequest();
    signal.addEventListener('abort', () => request.abort());
    request.upload.addEventListener('progress', (event) => onSent(event.loaded));
    request.addEventListener('loadend', () => resolve(request.status >= 200 && request.status < 300));
    request.open('PUT', url);
    if (md5) request.setRequestHeader('Content-MD5', md5);
    request.send(blob.slice()); // A slice has no type, so the request needs no permission for Content-Type.
  });
}

async function putStream(
  { url, md5 }: Target,
  source: FileSource,
  onSent: OnSent,
  signal: AbortSignal,
): Promise<boolean> {
  let offset = 0;
  const body = new ReadableStream<Uint8Array>({
    async pull(controller) {
      signal.throwIfAborted();
      onSent(offset);
      const chunk = await source.read(offset, Math.min(offset + chunkBytes, source.sizeBytes));
      offset += chunk.length;
      if (chunk.length > 0) controller.enqueue(chunk);
      if (chunk.length === 0 || offset === source.sizeBytes) controller.close();
      if (offset === source.sizeBytes) onSent(offset);
    },
  });
  const headers = { 'Content-Length': String(source.sizeBytes), ...(md5 && { 'Content-MD5': md5 }) };
  // With redirects allowed, Node.js would keep a copy of the whole body.
  const init = { method: 'PUT', body, headers, signal, duplex: 'half', redirect: 'error', window: null } as const;
  const response = await unlessAborted(signal, fetch(url, init));
  await response.body?.cancel();
  return response.ok;
}
