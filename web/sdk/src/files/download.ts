// Downloads a file, and resumes it with a Range request after a transient error, a cut connection or a stall.
import { platform } from '#platform';
import { asError, ChasquiError, problemOf } from '../base/error.js';
import type { LineChanges } from '../net/line_changes.js';
import type { FileResponse } from '../platform.js';
import { Backoff, transferRetryMs } from '../net/retry.js';
import { within } from '../base/within.js';

const stallMs = 30_000;
const directAnswerMs = 10_000;

// Whether a URL is that of the object store instead of a node.
export const isDirect = (url: string): boolean => url.includes('X-Amz-Signature=');

// Yields each byte once, in order. `link` returns a signed URL, and is called for every attempt because URLs expire.
// `direct` is false once the object store has failed, and `failedUrl` is the previous attempt's URL. If `sizeBytes` is
// known, a response that ends before it counts as interrupted.
export async function* download(
  link: (direct: boolean, failedUrl: string) => Promise<string>,
  sizeBytes?: number,
  line?: LineChanges,
): AsyncGenerator<Uint8Array> {
  const backoff = new Backoff(transferRetryMs);
  let direct = true;
  let failedUrl = '';
  for (let offset = 0; offset !== sizeBytes;) {
    const start = offset;
    let url = '';
    try {
      url = await link(direct, failedUrl);
      for await (const chunk of readFrom(url, offset, line)) {
        if (isDirect(url) && offset + chunk.length > (sizeBytes ?? Infinity)) throw interrupted('too many bytes');
        offset += chunk.length;
        backoff.reset();
        yield chunk;
      }
      if (offset >= (sizeBytes ?? 0)) return;
      throw interrupted(`the response ended at byte ${String(offset)}`);
    } catch (error) {
      failedUrl = url;
      if (!isDirect(url)) await backoff.wait(error);
      else if (offset === start) direct = false;
    }
  }
}

async function* readFrom(url: string, offset: number, line?: LineChanges): AsyncGenerator<Uint8Array> {
  const stop = new AbortController();
  line?.watch(stop);
  try {
    const headers = { Range: `bytes=${String(offset)}-` };
    // A copy in the browser's HTTP cache could not be erased when the message is deleted.
    const request: Promise<FileResponse> =
      platform.files?.fetch(url, offset, stop.signal) ??
      fetch(url, { headers, cache: 'no-store', signal: stop.signal });
    const response = await receive(request, isDirect(url) ? directAnswerMs : stallMs);
    if (!response.ok || !response.body) throw await receive(problemOf(response));
    const reader = response.body.getReader();
    stop.signal.addEventListener('abort', () => void reader.cancel().catch(() => undefined)); // See unlessAborted().
    let skipBytes = response.status === 206 ? 0 : offset; // A caching proxy may ignore Range.
    for (let read = await receive(reader.read()); !read.done; read = await receive(reader.read())) {
      if (read.value.length > skipBytes) yield read.value.subarray(skipBytes);
      skipBytes = Math.max(0, skipBytes - read.value.length);
    }
  } finally {
    stop.abort();
  }
}

// Waits for the network, and turns a failure or a stall into UNAVAILABLE.
async function receive<Value extends object>(pending: Promise<Value>, timeoutMs = stallMs): Promise<Value> {
  const value = await within(timeoutMs, pending).catch((error: unknown) => {
    throw interrupted(asError(error).message);
  });
  if (!value) throw interrupted(`no data for ${String(timeoutMs / 1000)} s`);
  return value;
}

function interrupted(reason: string): ChasquiError {
  return new ChasquiError(
    'UNAVAILABLE',
    `the download was interrupted (${reason}): check the connection and try again`,
  );
}
