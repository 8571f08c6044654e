// Waits for a condition by polling.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

/** The default limit of every wait. It is long so that a busy machine does not fail a test. */
export const timeoutMs = 180_000;

/** @typedef {false | undefined | null | '' | 0} Falsy */

/**
 * Returns the first truthy result of `condition`. An exception in `condition` ends the wait.
 * @template T
 * @param {string} description Completes the sentence "timed out waiting until ...".
 * @param {() => T | Falsy | Promise<T | Falsy>} condition
 * @param {number} [limitMs]
 * @returns {Promise<T>}
 */
export async function until(description, condition, limitMs = timeoutMs) {
  const beganMs = performance.now();
  for (let waitedMs = 0; waitedMs < limitMs; waitedMs = performance.now() - beganMs) {
    const result = await condition();
    if (result) return result;
    await sleep(waitedMs < 1000 ? 50 : 100);
  }
  const logs = process.env['CHASQUI_TEST_DIR'];
  assert.fail(`timed out after ${limitMs} ms waiting until ${description}${logs ? `: see the logs in ${logs}` : ''}`);
}
