// A file of a message: what its sender says of it, and its bytes when somebody wants them.
import { create } from '@bufbuild/protobuf';

import { toHex } from '../base/bytes.js';
import { guard } from '../base/checks.js';
import type { Core } from '../device/core.js';
import { download, isDirect } from './download.js';
import { ChasquiError } from '../base/error.js';
import { AttachmentSchema, type Attachment } from '../gen/proto/client_pb.js';
import type { LineChanges } from '../net/line_changes.js';
import { fileHash } from './platform_files.js';
import { Backoff, transferRetryMs } from '../net/retry.js';
import { fileMethods } from '../signatures.js';

export interface FileLinks {
  // An address at which the file can be had for ten minutes, or with `direct` for at least one.
  link(hash: Uint8Array, direct?: boolean, failedUrl?: string): Promise<string>;
  core(): Core;
  line?: LineChanges;
}

/** An attachment of a message. Its name, type and dimensions are those that the sender has specified. */
export class SharedFile {
  readonly name: string;
  /** The MIME type, such as `image/jpeg`. */
  readonly type: string;
  readonly sizeBytes: number;
  /** In pixels, like `height`. It is 0 if the sender has specified none. */
  readonly width: number;
  readonly height: number;
  /** The length of audio or video. */
  readonly durationMs: number;
  /** A thumbnail, which is empty if there is none. */
  readonly preview: Uint8Array;
  /**
   * A smaller version of a photo, if its sender has made one. The server may lack it, for example after an older client
   * has forwarded the message. Use the original if its download fails with `NOT_FOUND`.
   */
  readonly rendition: SharedFile | undefined;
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
    const { hash, sizeBytes, type } = from.rendition ?? {};
    this.rendition =
      from.rendition && new SharedFile(create(AttachmentSchema, { name: from.name, hash, sizeBytes, type }), links);
    this.#hash = from.hash;
    this.#links = links;
  }

  /** Equal for files with equal content. It is `''` until the file is uploaded. */
  get id(): string {
    return toHex(this.#hash);
  }
  /**
   * Returns a URL for `<img>` or `<video>`. It expires after 10 minutes, so request a new one during playback. With
   * `downloadName`, a browser that opens the URL saves the file under that name.
   */
  async url({ downloadName }: { downloadName?: string } = {}): Promise<string> {
    const url = await new Backoff(transferRetryMs).run(() => this.#link());
    // encodeURIComponent() throws on a lone surrogate.
    return downloadName ? `${url}&name=${encodeURIComponent(downloadName.replace(/\p{Cs}/gu, '_'))}` : url;
  }

  /**
   * Downloads the file in chunks, and resumes after an interruption. Fails with `DATA_LOSS` after the last chunk if the
   * checksum does not match.
   */
  async *stream(progress: (doneBytes: number, ofBytes: number) => void = () => undefined): AsyncGenerator<Uint8Array> {
    const hash = fileHash(this.#links.core());
    let at = 0;
    let digest: Uint8Array | undefined;
    const urls = new Set<boolean>(); // whether each was direct
    const link = async (direct: boolean, failedUrl: string): Promise<string> => {
      const url = await this.#link(direct && hash !== undefined && !this.#distrustsStore, failedUrl);
      urls.add(isDirect(url));
      return url;
    };
    try {
      for await (const chunk of download(link, this.sizeBytes, this.#links.line)) {
        hash?.add(chunk);
        at += chunk.length;
        progress(at, this.sizeBytes);
        yield chunk;
      }
      digest = hash?.end() ?? this.#hash;
    } finally {
      if (!digest) hash?.end();
    }
    if (toHex(digest) === toHex(this.#hash)) return;
    this.#distrustsStore ||= urls.has(true);
    throw new ChasquiError('DATA_LOSS', 'the downloaded file does not match its checksum: try again');
  }

  /** Downloads the whole file, and resumes after an interruption. */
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
