// Downloads a file, and resumes it with a Range request after a transient error, a cut connection or a stall.
import { asError, ChasquiError, problemOf } from './error.js';
import { Backoff, transferRetryMs } from './retry.js';
import { within } from './within.js';

const stallMs = 30_000;

// Yields each byte once, in order. `link` returns a signed URL, and is called for every attempt because URLs expire.
// If `sizeBytes` is known, a response that ends before it counts as interrupted.
export async function* download(link: () => Promise<string>, sizeBytes?: number): AsyncGenerator<Uint8Array> {
  const backoff = new Backoff(transferRetryMs);
  for (let offset = 0; offset !== sizeBytes;) {
    try {
      for await (const chunk of readFrom(await link(), offset)) {
        offset += chunk.length;
        backoff.reset();
        yield chunk;
      }
      if (offset >= (sizeBytes ?? 0)) return;
      throw interrupted(`the response ended at byte ${String(offset)}`);
    } catch (error) {
      await backoff.wait(error);
    }
  }
}

async function* readFrom(url: string, offset: number): AsyncGenerator<Uint8Array> {
  const stop = new AbortController();
  try {
    const headers = { Range: `bytes=${String(offset)}-` };
    // A copy in the browser's HTTP cache could not be erased when the message is deleted.
    const response = await receive(fetch(url, { headers, cache: 'no-store', signal: stop.signal }));
    if (!response.ok || !response.body) throw await receive(problemOf(response));
    const reader = response.body.getReader();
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
async function receive<Value extends object>(pending: Promise<Value>): Promise<Value> {
  const value = await within(stallMs, pending).catch((error: unknown) => {
    throw interrupted(asError(error).message);
  });
  if (!value) throw interrupted(`no data for ${String(stallMs / 1000)} s`);
  return value;
}

function interrupted(reason: string): ChasquiError {
  return new ChasquiError(
    'UNAVAILABLE',
    `the download was interrupted (${reason}): check the connection and try again`,
  );
}
