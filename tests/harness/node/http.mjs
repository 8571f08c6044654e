// GET requests that use a new connection each time and, unlike `fetch`, can choose their source address.
import http from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';

import { timeoutMs, until } from './until.mjs';

/**
 * @param {string} url
 * @param {https.RequestOptions} [options]
 * @returns {Promise<{status: number | undefined, body: string}>}
 */
export async function get(url, options = {}) {
  const client = url.startsWith('https:') ? https : http;
  /** @type {http.IncomingMessage} */
  const response = await new Promise((resolve, reject) => {
    client.get(url, { agent: false, signal: AbortSignal.timeout(timeoutMs), ...options }, resolve).on('error', reject);
  });
  return { status: response.statusCode, body: await text(response) };
}

/**
 * Returns whether `url` responds with 200. A failed connection is not an error.
 * @param {string} url
 * @param {https.RequestOptions} [options]
 * @returns {Promise<boolean>}
 */
export async function isOk(url, options) {
  return (await get(url, options).catch(() => undefined))?.status === 200;
}

/**
 * @param {string} url
 * @returns {Promise<void>}
 */
export async function untilOk(url) {
  await until(`${url} returns 200`, () => isOk(url));
}
