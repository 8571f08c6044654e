// Chooses the size of upload chunks from the speed of the connection and the body limit of a proxy.
//
// The limit is kept in memory only, so that a raised limit takes effect when the account is next opened.
import { ChasquiError } from '../base/error.js';

export const chunkBytesMax = 8 * 1024 * 1024;
const chunkBytesMin = 16 * 1024;
const firstChunkBytes = 256 * 1024;
const targetMs = 1_000; // per chunk, so that progress is visible
const steadyChunksAfterCut = 16;

export class ChunkSize {
  #bytes = firstChunkBytes;
  #limitBytes = chunkBytesMax;
  #steadyChunks = 0; // chunks to send before the size may grow again

  get bytes(): number {
    return Math.min(this.#bytes, this.#limitBytes);
  }

  // Each file starts small, because the network may have changed since the last one.
  startFile(): void {
    this.#bytes = Math.min(this.#bytes, firstChunkBytes);
  }

  onAccepted(tookMs: number): void {
    if (tookMs > 2 * targetMs && this.bytes > firstChunkBytes) this.#bytes = half(this.bytes);
    else if (this.#steadyChunks > 0) this.#steadyChunks--;
    else if (tookMs < targetMs / 2 || this.bytes < firstChunkBytes) this.#bytes = 2 * this.bytes;
  }

  // A proxy's 413 looks like a network error if the proxy closes the connection early or sends no CORS headers.
  onCut(sentBytes: number): void {
    this.#bytes = half(sentBytes);
    this.#steadyChunks = steadyChunksAfterCut;
  }

  // Handles a proxy's 413. Throws OUT_OF_RANGE if the chunk cannot shrink any further.
  onTooLarge(sentBytes: number): void {
    if (sentBytes > chunkBytesMin) {
      this.#limitBytes = Math.min(this.#limitBytes, half(sentBytes));
      return;
    }
    this.#limitBytes = chunkBytesMax; // The operator must raise the limit, so the next file measures it again.
    throw new ChasquiError(
      'OUT_OF_RANGE',
      `a proxy rejected an upload chunk of only ${String(sentBytes)} bytes (HTTP 413): raise its request body limit`,
    );
  }
}

function half(bytes: number): number {
  return Math.max(Math.ceil(bytes / 2), chunkBytesMin);
}
