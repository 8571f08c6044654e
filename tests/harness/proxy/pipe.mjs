// One direction of a proxied connection: a queue that delivers each chunk when it is due.
//
// Bytes are never altered or reordered. The end of the stream is queued like a chunk, so it is delayed and held too.

/** @import { Socket } from 'node:net' */

const queueBytesMax = 256 << 10; // At this size the pipe stops reading, so the sender has to wait.
const chunkBytesMax = 16 << 10; // Loss and bandwidth apply to chunks of at most this size.

/**
 * What all pipes of one direction of a proxy share.
 * @typedef {object} Policy
 * @property {() => boolean} isHeld
 * @property {() => boolean} splitsChunks
 * @property {(sizeBytes: number, previousDueMs: number) => number} schedule Returns the due time of a chunk.
 * @property {(sizeBytes: number) => void} onDelivered
 */

export class Pipe {
  #from;
  #to;
  #policy;
  #beforeDelivery;
  /** @type {{dueMs: number, bytes: Buffer}[]} An empty chunk is the end of the stream. */
  #queue = [];
  #queuedBytes = 0; // includes writes that the kernel has not accepted yet
  #lastDueMs = 0;
  /** @type {NodeJS.Timeout | undefined} */
  #timer;

  /**
   * @param {Socket} from
   * @param {Socket} to
   * @param {Policy} policy
   * @param {() => void} [beforeDelivery] Is called before each write to `to`.
   */
  constructor(from, to, policy, beforeDelivery) {
    this.#from = from;
    this.#to = to;
    this.#policy = policy;
    this.#beforeDelivery = beforeDelivery;
    from.on('data', (/** @type {Buffer} */ bytes) => {
      const step = policy.splitsChunks() ? chunkBytesMax : bytes.length;
      for (let at = 0; at < bytes.length; at += step) this.#enqueue(bytes.subarray(at, at + step));
    });
    from.on('end', () => this.#enqueue(Buffer.alloc(0)));
    to.on('close', () => clearTimeout(this.#timer));
  }

  /** Delivers the chunks that are due, and sets a timer for the next one. */
  flush() {
    if (this.#timer || this.#policy.isHeld()) return;
    for (let next; !this.#to.destroyed && (next = this.#queue[0]); this.#queue.shift()) {
      const waitMs = next.dueMs - performance.now();
      if (waitMs > 0) {
        this.#timer = setTimeout(() => {
          this.#timer = undefined;
          this.flush();
        }, Math.ceil(waitMs));
        return;
      }
      this.#deliver(next.bytes);
    }
  }

  /** @param {Buffer} bytes */
  #enqueue(bytes) {
    this.#lastDueMs = this.#policy.schedule(bytes.length, this.#lastDueMs);
    this.#queue.push({ dueMs: this.#lastDueMs, bytes });
    this.#queuedBytes += bytes.length;
    if (this.#queuedBytes >= queueBytesMax) this.#from.pause();
    this.flush();
  }

  /** @param {Buffer} bytes */
  #deliver(bytes) {
    this.#beforeDelivery?.();
    if (bytes.length === 0) {
      this.#to.end();
      return;
    }
    this.#to.write(bytes, (error) => {
      if (error) return; // The socket's error event closes the connection.
      this.#queuedBytes -= bytes.length;
      if (this.#queuedBytes < queueBytesMax) this.#from.resume();
      this.#policy.onDelivered(bytes.length);
    });
  }
}
