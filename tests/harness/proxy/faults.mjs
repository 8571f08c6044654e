// The faults of one direction of a TCP connection, and their effect on the delivery time of a chunk.

/**
 * @typedef {object} Faults
 * @property {number} delayMs The delay of every chunk.
 * @property {number} jitterMs The maximum of a random extra delay.
 * @property {number} lossPerMille The share of chunks that are lost, and therefore arrive 200 ms late.
 * @property {number} bytesPerS The bandwidth of each connection, or 0 for no limit.
 * @property {number} stallsAboveBytes A larger chunk stalls its connection, as if the MTU were wrong. 0 means no limit.
 * @property {boolean} isHeld Nothing is delivered, and neither end is notified.
 * @property {boolean} connectsLate The proxy connects to the target only when the client's first bytes are due.
 *   Otherwise it connects after `delayMs`, even if the client is silent. This applies only to the direction "up".
 */

/** @type {Readonly<Faults>} */
export const noFaults = {
  delayMs: 0,
  jitterMs: 0,
  lossPerMille: 0,
  bytesPerS: 0,
  stallsAboveBytes: 0,
  isHeld: false,
  connectsLate: false,
};

const retransmissionMs = 200; // TCP's minimum retransmission timeout on Linux
const stallMs = 3_600_000;

/**
 * Adds the missing members to `faults`. Throws if a member is unknown or invalid.
 * @param {Partial<Faults>} faults
 * @returns {Faults}
 */
export function completeFaults(faults) {
  for (const [name, value] of Object.entries(faults)) {
    if (!Object.hasOwn(noFaults, name)) {
      throw new Error(`unknown fault "${name}": use ${Object.keys(noFaults).join(', ')}`);
    }
    const type = typeof noFaults[/** @type {keyof Faults} */ (name)];
    if (typeof value !== type || !(Number(value) >= 0)) {
      const expected = type === 'number' ? 'a number of at least 0' : 'true or false';
      throw new Error(`invalid value ${JSON.stringify(value)} for the fault "${name}": pass ${expected}`);
    }
  }
  return { ...noFaults, ...faults };
}

/**
 * Returns the time from which a chunk may be delivered, which is never before that of the previous chunk.
 * @param {Faults} faults
 * @param {() => number} random
 * @param {{nowMs: number, previousDueMs: number, sizeBytes: number}} chunk
 * @returns {number}
 */
export function dueTimeMs(faults, random, { nowMs, previousDueMs, sizeBytes }) {
  let dueMs = nowMs + faults.delayMs;
  if (faults.jitterMs > 0) dueMs += random() * faults.jitterMs;
  if (faults.lossPerMille > 0 && random() * 1000 < faults.lossPerMille) dueMs += retransmissionMs;
  if (faults.stallsAboveBytes > 0 && sizeBytes > faults.stallsAboveBytes) dueMs += stallMs;
  const transmissionMs = faults.bytesPerS > 0 ? (sizeBytes * 1000) / faults.bytesPerS : 0;
  return Math.max(dueMs, previousDueMs) + transmissionMs;
}

/**
 * Returns a generator (Mulberry32) of numbers in [0, 1).
 * @param {number} seed
 * @returns {() => number}
 */
export function seededRandom(seed) {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let bits = Math.imul(state ^ (state >>> 15), state | 1);
    bits ^= bits + Math.imul(bits ^ (bits >>> 7), bits | 61);
    return ((bits ^ (bits >>> 14)) >>> 0) / 2 ** 32;
  };
}
