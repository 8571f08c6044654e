// A TCP proxy on loopback that delays, throttles, holds and resets connections. It never alters or reorders bytes.
import { once } from 'node:events';
import { createServer, isIPv4 } from 'node:net';

import { Connection } from './connection.mjs';
import { completeFaults, dueTimeMs, noFaults, seededRandom } from './faults.mjs';

/** @import { AddressInfo, Server, Socket } from 'node:net' */
/** @import { Faults } from './faults.mjs' */
/** @import { Policy } from './pipe.mjs' */

/**
 * @typedef {object} Options
 * @property {number} [seed] The seed for jitter and loss.
 * @property {number} [resetEveryBytes] Resets all connections each time that this many bytes have been delivered.
 * @property {string} [localAddress] The loopback address from which the proxy connects to the target.
 */

/**
 * Parses "127.0.0.1:7000" or "http://127.0.0.1:7000". Throws unless the host is an IPv4 loopback address.
 * @param {string} target
 * @returns {{host: string, port: number}}
 */
export function parseTarget(target) {
  const [, host = '', port = ''] = /^(?:http:\/\/)?(127\.[\d.]+):(\d+)$/.exec(target) ?? [];
  if (!isIPv4(host) || Number(port) < 1 || Number(port) > 65_535) {
    throw new Error(`invalid target ${JSON.stringify(target)}: pass a loopback address such as "127.0.0.1:7000"`);
  }
  return { host, port: Number(port) };
}

/**
 * Listens on a loopback port that the kernel chooses, and returns that port.
 * @param {Server} server
 * @returns {Promise<number>}
 */
export async function listen(server) {
  await once(server.listen({ host: '127.0.0.1', port: 0, backlog: 65_535 }), 'listening');
  return /** @type {AddressInfo} */ (server.address()).port;
}

export class TcpProxy {
  port = 0;
  /** Totals since the start. `bytes` covers both directions, and `resets` counts the triggers of `resetEveryBytes`. */
  counts = { connections: 0, bytes: 0, delayedChunks: 0, resetConnections: 0, resets: 0 };

  #target;
  #random;
  #resetEveryBytes;
  #listener = createServer({ allowHalfOpen: true, noDelay: true }, (client) => this.#accept(client));
  #faults = { up: noFaults, down: noFaults };
  #policies = { up: this.#policy('up'), down: this.#policy('down') };
  /** @type {Set<Connection>} */
  #connections = new Set();
  /** @type {{atBytes: number, action: () => void} | undefined} */
  #trigger;

  /**
   * Use `start` instead.
   * @param {string} target
   * @param {Options} options
   */
  constructor(target, { seed = 1, resetEveryBytes = Infinity, localAddress }) {
    if (typeof resetEveryBytes !== 'number' || !(resetEveryBytes >= 1)) {
      throw new Error(`invalid resetEveryBytes ${JSON.stringify(resetEveryBytes)}: pass a number of at least 1`);
    }
    this.#target = { ...parseTarget(target), localAddress };
    this.#random = seededRandom(seed);
    this.#resetEveryBytes = resetEveryBytes;
  }

  /**
   * @param {string} target
   * @param {Options} [options]
   * @returns {Promise<TcpProxy>}
   */
  static async start(target, options = {}) {
    const proxy = new TcpProxy(target, options);
    proxy.port = await listen(proxy.#listener);
    return proxy;
  }

  /**
   * Replaces the faults of open and future connections. Chunks that are already queued keep their due times.
   * @param {'up' | 'down' | 'both'} direction "up" is from the client to the target.
   * @param {Partial<Faults>} faults
   */
  set(direction, faults) {
    if (!['up', 'down', 'both'].includes(direction)) {
      throw new Error(`invalid direction ${JSON.stringify(direction)}: pass "up", "down" or "both"`);
    }
    const complete = completeFaults(faults);
    if (direction !== 'down') this.#faults.up = complete;
    if (direction !== 'up') this.#faults.down = complete;
    for (const connection of this.#connections) connection.flush();
  }

  /**
   * Calls `action` once, after `bytes` more bytes have been delivered. It replaces an action that is still waiting.
   * @param {number} bytes
   * @param {() => void} action
   */
  afterBytes(bytes, action) {
    this.#trigger = { atBytes: this.counts.bytes + bytes, action };
  }

  /** Resets all connections with RST. */
  reset() {
    this.counts.resetConnections += this.#connections.size;
    for (const connection of this.#connections) connection.reset();
    this.#connections.clear();
  }

  /** Closes all connections, and discards their queued bytes. */
  disconnectAll() {
    for (const connection of this.#connections) connection.close();
    this.#connections.clear();
  }

  stop() {
    this.#listener.close();
    this.disconnectAll();
  }

  /** @param {Socket} client */
  #accept(client) {
    this.counts.connections++;
    /** @type {Connection} */
    const connection = new Connection(client, this.#target, this.#policies, () => this.#connections.delete(connection));
    this.#connections.add(connection);
    const { connectsLate, delayMs } = this.#faults.up;
    if (connectsLate) return;
    if (delayMs === 0) connection.dial();
    else setTimeout(() => connection.dial(), delayMs).unref();
  }

  /**
   * @param {'up' | 'down'} direction
   * @returns {Policy}
   */
  #policy(direction) {
    return {
      isHeld: () => this.#faults[direction].isHeld,
      splitsChunks: () => this.#faults[direction].lossPerMille > 0 || this.#faults[direction].bytesPerS > 0,
      schedule: (sizeBytes, previousDueMs) => {
        const nowMs = performance.now();
        const dueMs = dueTimeMs(this.#faults[direction], this.#random, { nowMs, previousDueMs, sizeBytes });
        if (dueMs > nowMs && sizeBytes > 0) this.counts.delayedChunks++;
        return dueMs;
      },
      onDelivered: (sizeBytes) => this.#countDelivery(sizeBytes),
    };
  }

  /** @param {number} sizeBytes */
  #countDelivery(sizeBytes) {
    this.counts.bytes += sizeBytes;
    if (this.#trigger && this.counts.bytes >= this.#trigger.atBytes) {
      const { action } = this.#trigger;
      this.#trigger = undefined;
      action();
    }
    if (this.counts.bytes >= (this.counts.resets + 1) * this.#resetEveryBytes) {
      this.counts.resets++;
      this.reset();
    }
  }
}
