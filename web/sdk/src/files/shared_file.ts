// A file of a message: what its sender says of it, and its bytes when somebody wants them.
import { toHex } from '../base/bytes.js';
import { guard } from '../base/checks.js';
import type { Core } from '../device/core.js';
import { download, isDirect } from './download.js';
import { ChasquiError } from '../base/error.js';
import type { Attachment } from '../gen/proto/client_pb.js';
import { Backoff, transferRetryMs } from '../net/retry.js';
import { fileMethods } from '../signatures.js';

export interface FileLinks {
  // An address at which the file can be had for ten minutes, or with `direct` for at least one.
  link(hash: Uint8Array, direct?: boolean, failedUrl?: string): Promise<string>;
  core(): Core;
}

export class SharedFile {
  readonly name: string;
  readonly type: string; // e.g. "image/jpeg"
  readonly sizeBytes: number;
  readonly width: number; // in pixels; 0: not said, or none
  readonly height: number;
  readonly durationMs: number; // of sound and films
  readonly preview: Uint8Array; // a small picture; empty: none
  readonly #hash: Uint8Array;
  readonly #links: FileLinks;
  #distrustsStore = false; // It has delivered other bytes, perhaps from a cache.

  constructor(from: Attachment, links: FileLinks) {
    this.name = from.name;
    this.type = from.type;
    this.sizeBytes = Number(from.sizeBytes);
    this.width = from.width;
    this.height = from.height;
    this.durationMs = from.durationMs;
    this.preview = from.preview;
    this.#hash = from.hash;
    this.#links = links;
  }

  // The same for the same bytes; "": it is still on its way to the server.
  get id(): string {
    return toHex(this.#hash);
  }
  // For <img> and <video>. It lasts ten minutes: while a film plays, ask for the next one.
  // With `downloadName`, a browser that opens the URL saves the file under that name.
  async url({ downloadName }: { downloadName?: string } = {}): Promise<string> {
    const url = await new Backoff(transferRetryMs).run(() => this.#link());
    // encodeURIComponent() throws on a lone surrogate.
    return downloadName ? `${url}&name=${encodeURIComponent(downloadName.replace(/\p{Cs}/gu, '_'))}` : url;
  }

  // In parts, as they come. A line that breaks costs nothing: it goes on where it stood. DATA_LOSS, at the end: other
  // bytes came than were sent.
  async *stream(progress: (doneBytes: number, ofBytes: number) => void = () => undefined): AsyncGenerator<Uint8Array> {
    const hash = this.#links.core().hash();
    let at = 0;
    let digest: Uint8Array | undefined;
    const urls = new Set<boolean>(); // whether each was direct
    const link = async (direct: boolean, failedUrl: string): Promise<string> => {
      const url = await this.#link(direct && !this.#distrustsStore, failedUrl);
      urls.add(isDirect(url));
      return url;
    };
    try {
      for await (const chunk of download(link, this.sizeBytes)) {
        hash.add(chunk);
        at += chunk.length;
        progress(at, this.sizeBytes);
        yield chunk;
      }
      digest = hash.end();
    } finally {
      if (!digest) hash.end();
    }
    if (toHex(digest) === toHex(this.#hash)) return;
    this.#distrustsStore ||= urls.has(true);
    throw new ChasquiError('DATA_LOSS', 'the downloaded file does not match its checksum: try again');
  }

  async bytes(progress?: (doneBytes: number, ofBytes: number) => void): Promise<Uint8Array> {
    const wasTrusted = !this.#distrustsStore;
    return this.#read(progress).catch((error: unknown) => {
      if (wasTrusted && this.#distrustsStore) return this.#read(progress);
      throw error;
    });
  }

  async #read(progress?: (doneBytes: number, ofBytes: number) => void): Promise<Uint8Array> {
    const all = new Uint8Array(this.sizeBytes);
    let at = 0;
    for await (const part of this.stream(progress)) {
      all.set(part, at);
      at += part.length;
    }
    return all;
  }

  #link(direct = false, failedUrl?: string): Promise<string> {
    if (this.#hash.length > 0) return this.#links.link(this.#hash, direct, failedUrl);
    const message = `${this.name} is not uploaded: await message.until("accepted"), and read message.files again`;
    return Promise.reject(new ChasquiError('FAILED_PRECONDITION', message));
  }
}

guard(SharedFile.prototype, fileMethods);
