// A file on its way to the server, by tus 1.0 (protocol.md, Files): it goes on where it stood, also in another
// life.
//
// Nothing is tried again here: the client core asks for the file once more, after a pause.
import { base64, idBytes, toHex } from './bytes.js';
import type { Core } from './core.js';
import { ChasquiError, problemOf } from './error.js';
import type { FileSource, Login, Store } from './platform.js';
import { ask } from './servers.js';

const partBytesMin = 256 * 1024;
const partBytesMax = 8 * 1024 * 1024;
const partMs = 1_000; // that a part should take, so that its progress is seen
const answerMs = 60_000; // a majority of replicas may have to take it first
const uploadsMax = 100; // remembered

export type Progress = (doneBytes: number, ofBytes: number) => void;

export function authorization(login: Login): string {
  return `Bearer ${login.user}.${String(login.device)}.${login.secret}`;
}

async function hashOf(core: Core, source: FileSource, signal: AbortSignal): Promise<Uint8Array> {
  const hash = core.hash();
  for (let at = 0; at < source.sizeBytes;) {
    const bytes = await source.read(at, Math.min(at + partBytesMax, source.sizeBytes));
    if (bytes.length === 0 || signal.aborted) break;
    hash.add(bytes);
    at += bytes.length;
  }
  return hash.end();
}

export class Uploads {
  readonly #core: Core;
  readonly #store: Store;
  #begun: Map<string, string> | undefined; // where each stands, by conversation and hash

  constructor(core: Core, store: Store) {
    this.#core = core;
    this.#store = store;
  }

  // What that message names, "CONVERSATION/SEQ/HASH", without its bytes.
  async copy(server: string, login: Login, conversation: Uint8Array, file: string, signal: AbortSignal): Promise<void> {
    const metadata = `conversation ${base64(toHex(conversation))},copy ${base64(file)}`;
    const response = await ask(server, '/v1/uploads', {
      method: 'POST',
      headers: { Authorization: authorization(login), 'Tus-Resumable': '1.0.0', 'Upload-Metadata': metadata },
      signal: AbortSignal.any([signal, AbortSignal.timeout(answerMs)]),
    });
    if (response.status !== 204) throw await problemOf(response);
  }

  // Returns its hash, by which a message names it. `server`: the one that the session stands with.
  async bring(
    server: string,
    login: Login,
    conversation: Uint8Array,
    source: FileSource,
    progress: Progress,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    if (source.sizeBytes === 0) throw new ChasquiError('INVALID_ARGUMENT', 'cannot upload an empty file');
    const hash = await hashOf(this.#core, source, signal);
    const key = `${server} ${toHex(conversation)}/${toHex(hash)}`;
    const headers = { Authorization: authorization(login), 'Tus-Resumable': '1.0.0' };
    const request = (path: string, init: RequestInit & { headers?: Record<string, string> }): Promise<Response> =>
      ask(server, path, {
        ...init,
        headers: { ...headers, ...init.headers },
        signal: AbortSignal.any([signal, AbortSignal.timeout(answerMs)]),
      });
    let path = await this.#location(key);
    let offset = 0;
    if (path !== undefined) {
      const response = await request(path, { method: 'HEAD' });
      if (response.headers.has('Chasqui-Blob')) return this.#check(hash, response);
      if (response.ok) offset = Number(response.headers.get('Upload-Offset') ?? 0);
      else path = undefined; // forgotten there: begun anew
    }
    if (path === undefined) {
      const response = await request('/v1/uploads', {
        method: 'POST',
        headers: {
          'Upload-Length': String(source.sizeBytes),
          'Upload-Metadata': `conversation ${base64(toHex(conversation))}`,
        },
      });
      const location = response.headers.get('Location');
      if (response.status !== 201 || location === null) throw await problemOf(response);
      path = location;
      await this.#remember(key, path);
    }
    for (let partBytes = partBytesMin; ;) {
      progress(offset, source.sizeBytes);
      const part = await source.read(offset, Math.min(offset + partBytes, source.sizeBytes));
      if (part.length === 0)
        throw new ChasquiError('DATA_LOSS', 'the file was modified during the upload: send it again');
      const began = performance.now();
      const response = await request(path, {
        method: 'PATCH',
        headers: { 'Content-Type': 'application/offset+octet-stream', 'Upload-Offset': String(offset) },
        body: part as Uint8Array<ArrayBuffer>,
      });
      if (response.headers.has('Chasqui-Blob')) {
        progress(source.sizeBytes, source.sizeBytes);
        return this.#check(hash, response);
      }
      if (response.status !== 204) throw await problemOf(response);
      offset = Number(response.headers.get('Upload-Offset') ?? offset + part.length);
      const tookMs = performance.now() - began;
      if (tookMs < partMs / 2) partBytes = Math.min(2 * partBytes, partBytesMax);
      else if (tookMs > 2 * partMs) partBytes = Math.max(partBytes / 2, partBytesMin);
    }
  }
  #check(hash: Uint8Array, response: Response): Uint8Array {
    if (response.headers.get('Chasqui-Blob') === toHex(hash)) return hash;
    throw new ChasquiError('DATA_LOSS', 'the file was modified during the upload: send it again');
  }

  async #location(key: string): Promise<string | undefined> {
    if (!this.#begun) {
      this.#begun = new Map();
      try {
        const text = await this.#store.note('uploads');
        this.#begun = new Map(Object.entries(JSON.parse(text ?? '{}') as Record<string, string>));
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
export async function linkTo(
  server: string,
  login: Login,
  conversation: string,
  seq: bigint,
  hash: Uint8Array,
): Promise<string> {
  const path = `/v1/files/${toHex(idBytes(conversation))}/${String(seq)}/${toHex(hash)}`;
  const response = await ask(server, path, {
    method: 'POST',
    headers: { Authorization: authorization(login) },
    signal: AbortSignal.timeout(answerMs),
  });
  if (response.status !== 201) throw await problemOf(response);
  const { url } = (await response.json()) as { url: string };
  return server + url;
}
