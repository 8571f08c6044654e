// Sends a file to the object store with a signed URL (protocol.md, Direct transfers).
import type { FileSource } from './platform.js';
import { unlessAborted } from './within.js';

const stallMs = 15_000;
const chunkBytes = 256 * 1024;

type OnSent = (sentBytes: number) => void;

// Resolves with whether the store has accepted the file. It gives up if no byte leaves for `stallMs`.
export async function putDirectly(
  url: string,
  source: FileSource,
  onSent: OnSent,
  signal: AbortSignal,
): Promise<boolean> {
  const stop = new AbortController();
  const abort = (): void => stop.abort();
  let timer = setTimeout(abort, stallMs);
  const onProgress: OnSent = (sentBytes) => {
    clearTimeout(timer);
    timer = setTimeout(abort, stallMs);
    onSent(sentBytes);
  };
  signal.addEventListener('abort', abort);
  try {
    if (signal.aborted) return false;
    return typeof XMLHttpRequest === 'undefined'
      ? await putStream(url, source, onProgress, stop.signal)
      : await putBlob(url, source.blob, onProgress, stop.signal);
  } catch {
    return false;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', abort);
  }
}

// In a browser, only XMLHttpRequest reports the progress of an upload.
function putBlob(url: string, blob: Blob | undefined, onSent: OnSent, signal: AbortSignal): Promise<boolean> {
  if (!blob) return Promise.resolve(false);
  return new Promise((resolve) => {
    const request = new XMLHttpRequest();
    signal.addEventListener('abort', () => request.abort());
    request.upload.addEventListener('progress', (event) => onSent(event.loaded));
    request.addEventListener('loadend', () => resolve(request.status >= 200 && request.status < 300));
    request.open('PUT', url);
    request.send(blob.slice()); // A slice has no type, so the request needs no permission for Content-Type.
  });
}

async function putStream(url: string, source: FileSource, onSent: OnSent, signal: AbortSignal): Promise<boolean> {
  let offset = 0;
  const body = new ReadableStream<Uint8Array>({
    async pull(controller) {
      signal.throwIfAborted();
      onSent(offset);
      const chunk = await source.read(offset, Math.min(offset + chunkBytes, source.sizeBytes));
      offset += chunk.length;
      if (chunk.length > 0) controller.enqueue(chunk);
      if (chunk.length === 0 || offset === source.sizeBytes) controller.close();
    },
  });
  const headers = { 'Content-Length': String(source.sizeBytes) };
  // With redirects allowed, Node.js would keep a copy of the whole body.
  const init = { method: 'PUT', body, headers, signal, duplex: 'half', redirect: 'error', window: null } as const;
  const response = await unlessAborted(signal, fetch(url, init));
  await response.body?.cancel();
  return response.ok;
}
