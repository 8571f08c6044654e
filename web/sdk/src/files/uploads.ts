// A file on its way to the server, by tus 1.0 (protocol.md, Files): it goes on where it stood, also in another
// life.
//
// Transient failures are retried here for a limited time. After that, the client core keeps the message queued and
// requests the file again, so an outage of any length loses nothing.
import { platform } from '#platform';
import { base64, fromHex, idBytes, toHex } from '../base/bytes.js';
import { chunkBytesMax, ChunkSize } from './chunk_size.js';
import type { Core } from '../device/core.js';
import { msForBytes, putDirectly, type Target } from './direct_upload.js';
import { ChasquiError, PendingError, problemOf } from '../base/error.js';
import type { FileSource, Login, Store } from '../platform.js';
import { canUploadDirectly, fileHash } from './platform_files.js';
import { Backoff, delayMs, transferRetryMs } from '../net/retry.js';
import { jsonOf, UnreachableError } from '../net/ask.js';
import { authorization } from '../net/authorization.js';
import type { Failover } from '../net/failover.js';

const restartsMax = 6; // per file, after the server has lost its upload
const answerMs = 60_000; // a majority of replicas may have to take it first
const uploadsMax = 100; // remembered
const directPauseMs = 300_000; // after the object store has failed
const verifiedBytesPerMsMin = 5_000; // at a server of version 0.2.0, which cannot be polled
const poll = 'poll MQ=='; // The server then reports slow work on a file instead of staying silent.

export type Progress = (doneBytes: number, ofBytes: number) => void;

async function hashOf(core: Core, source: FileSource, signal: AbortSignal): Promise<string | undefined> {
  const hash = fileHash(core);
  if (!hash) return undefined;
  for (let at = 0; at < source.sizeBytes;) {
    const bytes = await source.read(at, Math.min(at + chunkBytesMax, source.sizeBytes));
    if (bytes.length === 0 || signal.aborted) break;
    hash.add(bytes);
    at += bytes.length;
  }
  return toHex(hash.end());
}

// One attempt to upload a file to one server.
interface Attempt {
  key: string; // identifies the conversation and the file
  conversation: Uint8Array;
  source: FileSource;
  hash: string | undefined; // hexadecimal
  progress: Progress;
  backoff: Backoff;
  signal: AbortSignal;
  request: (
    path: string,
    init: RequestInit & { headers?: Record<string, string> },
    timeoutMs?: number,
  ) => Promise<Response>;
}

interface Links {
  url?: string;
  direct?: { url: string };
  direct_needs_md5?: boolean;
}

async function linksIn(response: Response): Promise<Links | undefined> {
  return (await response.json().catch(() => undefined)) as Links | undefined;
}

async function targetWithMd5({ source, signal, request }: Attempt, path: string): Promise<Target | undefined> {
  const module = await import('./md5.js').catch(() => undefined);
  if (!module) return undefined;
  const md5 = await module.md5Of(source, signal);
  const links = await linksIn(await request(path, { method: 'POST', headers: { 'Upload-Metadata': `md5 ${md5}` } }));
  return links?.direct && { url: links.direct.url, md5 };
}

// The server copies and reads the whole file, and a repeated request joins that work. The larger the file, the longer a
// failure is retried before all of it is sent again through a node.
function finishDirectly({ source, signal, request }: Attempt, path: string, hash: string): Promise<Response> {
  const init = { method: 'POST', headers: { 'Upload-Metadata': `hash ${base64(hash)},${poll}` } };
  const silentMs = source.sizeBytes / verifiedBytesPerMsMin;
  return new Backoff(Math.min(1_000 + msForBytes(source.sizeBytes), transferRetryMs), signal).run(async () => {
    const response = await request(path, init, answerMs + silentMs);
    if (response.headers.has('Chasqui-Blob')) return response;
    const error = await problemOf(response);
    throw response.status === 504 ? new PendingError(error.message, silentMs) : error;
  });
}

function modified(): ChasquiError {
  return new ChasquiError('DATA_LOSS', 'the file was modified during the upload: send it again');
}

export class Uploads {
  readonly #core: Core;
  readonly #store: Store;
  readonly #chunkSize = new ChunkSize();
  readonly #restarts = new Map<string, number>(); // by Attempt.key, at most uploadsMax
  #begun: Map<string, string> | undefined; // where each stands, by conversation and hash
  #directFromMs = 0; // performance.now() from which the object store is tried

  constructor(core: Core, store: Store) {
    this.#core = core;
    this.#store = store;
  }

  // What that message names, "CONVERSATION/SEQ/HASH", without its bytes.
  async copy(http: Failover, login: Login, conversation: Uint8Array, file: string, signal: AbortSignal): Promise<void> {
    const metadata = `conversation ${base64(toHex(conversation))},copy ${base64(file)},${poll}`;
    const headers = { Authorization: authorization(login), 'Tus-Resumable': '1.0.0', 'Upload-Metadata': metadata };
    const server = await http.choose();
    // This only waits for a pending copy. After a failure, the client core requests the file again.
    await new Backoff(0, signal).run(async () => {
      const response = await http.askOnThisLine(server, '/v1/uploads', { method: 'POST', headers, signal }, answerMs);
      if (response.status !== 204) throw await problemOf(response);
    });
  }

  // Uploads the file and returns its hash. Any node can continue an upload, by relaying it to the node that holds it.
  async bring(
    http: Failover,
    login: Login,
    conversation: Uint8Array,
    source: FileSource,
    progress: Progress,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    if (source.sizeBytes === 0) throw new ChasquiError('INVALID_ARGUMENT', 'cannot upload an empty file');
    const hash = await hashOf(this.#core, source, signal);
    const key = `${toHex(conversation)}/${hash ?? source.id ?? toHex(platform.random(16))}`;
    const headers = { Authorization: authorization(login), 'Tus-Resumable': '1.0.0' };
    const backoff = new Backoff(transferRetryMs, signal);
    this.#chunkSize.startFile();
    return backoff.run(async () => {
      const server = await http.choose();
      const request: Attempt['request'] = (path, init, timeoutMs = answerMs) =>
        http.askOnThisLine(server, path, { ...init, headers: { ...headers, ...init.headers }, signal }, timeoutMs);
      const response = await this.#resume({ key, conversation, source, hash, progress, backoff, signal, request });
      this.#restarts.delete(key);
      const received = fromHex(response.headers.get('Chasqui-Blob') ?? '');
      if (!received || (hash !== undefined && toHex(received) !== hash)) throw modified();
      progress(source.sizeBytes, source.sizeBytes);
      return received;
    });
  }

  // Continues the upload, or creates one. Returns the response that carries the file's hash.
  async #resume(attempt: Attempt): Promise<Response> {
    const path = await this.#location(attempt.key);
    if (path === undefined) return this.#start(attempt);
    const response = await attempt.request(path, { method: 'HEAD', headers: { 'Upload-Metadata': poll } });
    if (response.headers.has('Chasqui-Blob')) return response;
    if (response.ok) return this.#sendChunks(attempt, path, Number(response.headers.get('Upload-Offset') ?? 0));
    if (response.status >= 500 || response.status === 429) throw await problemOf(response);
    // A response to HEAD has no body. If the user may no longer upload, the next POST reports the reason.
    throw this.#restart(attempt.key, response.status);
  }

  async #start(attempt: Attempt): Promise<Response> {
    const { key, conversation, source, request } = attempt;
    const direct = canUploadDirectly() && performance.now() >= this.#directFromMs ? `,direct ${base64('1')}` : '';
    const response = await request('/v1/uploads', {
      method: 'POST',
      headers: {
        'Upload-Length': String(source.sizeBytes),
        'Upload-Metadata': `conversation ${base64(toHex(conversation))}${direct}`,
      },
    });
    const path = response.headers.get('Location');
    if (response.status !== 201 || path === null) throw await problemOf(response);
    await this.#remember(key, path);
    const links = await linksIn(response);
    const target = links?.direct_needs_md5 ? await targetWithMd5(attempt, path) : links?.direct;
    return (target && (await this.#sendDirectly(attempt, path, target))) ?? this.#sendChunks(attempt, path, 0);
  }

  // Returns undefined if the file must go through the node instead.
  async #sendDirectly(attempt: Attempt, path: string, target: Target): Promise<Response | undefined> {
    const { source, hash, progress, signal } = attempt;
    if (hash && (await putDirectly(target, source, (sentBytes) => progress(sentBytes, source.sizeBytes), signal))) {
      try {
        return await finishDirectly(attempt, path, hash);
      } catch (error) {
        if (error instanceof UnreachableError) throw error; // The node has failed, not the store.
      }
    }
    if (!signal.aborted) this.#directFromMs = performance.now() + directPauseMs;
    return undefined;
  }

  async #sendChunks(
    { key, source, progress, backoff, request }: Attempt,
    path: string,
    offset: number,
  ): Promise<Response> {
    for (;;) {
      progress(offset, source.sizeBytes);
      const chunk = await source.read(offset, Math.min(offset + this.#chunkSize.bytes, source.sizeBytes));
      if (chunk.length === 0) throw modified();
      const startMs = performance.now();
      const response = await request(path, {
        method: 'PATCH',
        headers: { 'Content-Type': 'application/offset+octet-stream', 'Upload-Offset': String(offset) },
        body: chunk as Uint8Array<ArrayBuffer>,
      }).catch((error: unknown) => {
        this.#chunkSize.onCut(chunk.length);
        throw error;
      });
      if (response.headers.has('Chasqui-Blob')) return response;
      if (response.status !== 204) throw await this.#onRejected(key, response, chunk.length);
      offset += chunk.length;
      backoff.reset();
      this.#chunkSize.onAccepted(performance.now() - startMs);
    }
  }

  // Returns the error for a rejected chunk. After a transient one, the next attempt queries the offset: a proxy may
  // have forwarded part of the chunk, even if it responded with 413.
  async #onRejected(key: string, response: Response, chunkBytes: number): Promise<ChasquiError> {
    const error = await problemOf(response);
    if (response.status === 404) return this.#restart(key, response.status);
    const isProxyLimit = response.status === 413 && !response.headers.has('Tus-Resumable');
    if (isProxyLimit) this.#chunkSize.onTooLarge(chunkBytes);
    return isProxyLimit || response.status === 409 ? new ChasquiError('ABORTED', error.message) : error;
  }

  // Forgets an upload that the server has lost. Returns a transient error, or a permanent one after restartsMax.
  #restart(key: string, status: number): ChasquiError {
    const restarts = this.#restarts.get(key) ?? 0;
    this.#begun?.delete(key);
    this.#restarts.delete(key);
    if (restarts === restartsMax) {
      return new ChasquiError(
        'DATA_LOSS',
        `the server lost the upload ${String(restarts + 1)} times (HTTP ${String(status)}): ` +
          'check the deployment with "chasqui doctor", and send the file again',
      );
    }
    if (this.#restarts.size === uploadsMax) this.#restarts.clear();
    this.#restarts.set(key, restarts + 1);
    return new ChasquiError('ABORTED', 'the server lost the upload: try again', delayMs(restarts));
  }

  async #location(key: string): Promise<string | undefined> {
    if (!this.#begun) {
      this.#begun = new Map();
      try {
        const text = await this.#store.note('uploads');
        const stored = Object.entries(JSON.parse(text ?? '{}') as Record<string, string>);
        // The keys of version 0.2.0 begin with a server's URL.
        this.#begun = new Map(stored.map(([name, path]) => [name.replace(/^\S+ /, ''), path]));
      } catch {
        // lost: they begin anew
      }
    }
    return this.#begun.get(key);
  }
  async #remember(key: string, path: string): Promise<void> {
    const begun = this.#begun ?? new Map<string, string>();
    begun.delete(key);
    for (const oldest of begun.keys()) {
      if (begun.size < uploadsMax) break;
      begun.delete(oldest);
    }
    begun.set(key, path);
    await this.#store.saveNote('uploads', JSON.stringify(Object.fromEntries(begun))).catch(() => undefined);
  }
}

// An address at which the file can be had for ten minutes, also by who can send no token: a <video>, another tab.
// With `direct`, it may instead be the object store's, which lasts one minute.
export async function linkTo(
  http: Failover,
  login: Login,
  conversation: string,
  seq: bigint,
  hash: Uint8Array,
  direct = false,
): Promise<string> {
  const path = `/v1/files/${toHex(idBytes(conversation))}/${String(seq)}/${toHex(hash)}`;
  const headers = { Authorization: authorization(login) };
  const server = await http.choose();
  const response = await http.askOnThisLine(
    server,
    direct ? `${path}?direct=1` : path,
    { method: 'POST', headers },
    answerMs,
  );
  if (response.status !== 201) throw await problemOf(response);
  const links = (await jsonOf(server, response)) as Links;
  return links.direct?.url ?? server + (links.url ?? '');
}
