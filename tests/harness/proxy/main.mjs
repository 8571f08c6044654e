// The fault-injecting proxy as a program, for tests in other languages: node tests/harness/proxy/main.mjs
//
// Each line of stdin is one JSON call and gets one response line on stdout, in order. An invalid call is answered with
// {"error":"..."}. The program exits when stdin closes.
//
//   {"call":"open","target":"127.0.0.1:7000"}                  -> {"proxy":0,"port":N}
//       Optional members: "http":true, and "resetEveryBytes":N.
//   {"call":"set","proxy":0,"direction":"up","faults":{...}}   -> {}
//       The direction is "up" (to the target), "down" or "both". faults.mjs lists the faults.
//   {"call":"reset","proxy":0}                                 -> {}
//   {"call":"counts"}                                          -> the sums of `TcpProxy.counts` over all proxies
//   {"call":"decide","id":N}                                   -> {}
//       Forwards a waiting HTTP request. With "status":503 and an optional "body":"text", answers it instead.
//
// An HTTP proxy announces each request with an extra line, and the request waits for its "decide" call:
//
//   {"event":"request","id":N,"proxy":0,"method":"PUT","url":"/a?b"}
import { createInterface } from 'node:readline';

import { HttpProxy } from './http_proxy.mjs';
import { TcpProxy } from './tcp_proxy.mjs';

/** @import { Faults } from './faults.mjs' */
/** @import { Fault } from './http_proxy.mjs' */

/**
 * @typedef {{call: 'open', target: string, http?: boolean, resetEveryBytes?: number}} Open
 * @typedef {{call: 'set', proxy: number, direction: 'up' | 'down' | 'both', faults?: Partial<Faults>}} SetFaults
 * @typedef {{call: 'decide', id: number, status?: number, body?: string}} Decide
 * @typedef {Open | SetFaults | Decide | {call: 'reset', proxy: number} | {call: 'counts'}} Call
 */

/** @type {TcpProxy[]} */
const proxies = [];
/** @type {Map<number, (fault: Fault) => void>} The HTTP requests that wait for a decision, by ID. */
const undecided = new Map();
let nextRequestId = 0;

/** @param {object} message */
function print(message) {
  process.stdout.write(`${JSON.stringify(message)}\n`);
}

/**
 * @param {Open} call
 * @returns {Promise<{proxy: number, port: number}>}
 */
async function open({ target, http, resetEveryBytes }) {
  const proxy = proxies.length;
  const options = { resetEveryBytes, seed: proxy + 1 };
  let tcp;
  if (http) {
    const httpProxy = await HttpProxy.start(target, options);
    httpProxy.rule = ({ method, url }) =>
      new Promise((resolve) => {
        const id = nextRequestId++;
        undecided.set(id, resolve);
        print({ event: 'request', id, proxy, method, url });
      });
    tcp = httpProxy.tcp;
  } else {
    tcp = await TcpProxy.start(target, options);
  }
  proxies.push(tcp);
  return { proxy, port: tcp.port };
}

/** @param {Decide} call */
function decide({ id, status, body = '' }) {
  const resolve = undecided.get(id);
  if (!resolve) throw new Error(`request ${JSON.stringify(id)} is not waiting: pass the ID of a request event, once`);
  if (status !== undefined && !(Number.isInteger(status) && status >= 200 && status <= 599)) {
    throw new Error(`invalid status ${JSON.stringify(status)}: pass a number from 200 to 599`);
  }
  if (typeof body !== 'string') throw new Error(`invalid body ${JSON.stringify(body)}: pass a string`);
  undecided.delete(id);
  if (status === undefined) resolve(undefined);
  else resolve((response) => response.writeHead(status, { 'Content-Length': Buffer.byteLength(body) }).end(body));
}

/**
 * @param {number} index
 * @returns {TcpProxy}
 */
function proxyAt(index) {
  const proxy = Number.isInteger(index) && proxies[index];
  if (!proxy) throw new Error(`unknown proxy ${JSON.stringify(index)}: pass a number that "open" has returned`);
  return proxy;
}

/** @returns {TcpProxy['counts']} */
function sumCounts() {
  const sums = { connections: 0, bytes: 0, delayedChunks: 0, resetConnections: 0, resets: 0 };
  for (const name of /** @type {(keyof typeof sums)[]} */ (Object.keys(sums))) {
    for (const { counts } of proxies) sums[name] += counts[name];
  }
  return sums;
}

/**
 * @param {string} line
 * @returns {Call | null} The functions that use a member check its value.
 */
function parse(line) {
  try {
    return /** @type {(text: string) => Call | null} */ (JSON.parse)(line);
  } catch {
    throw new Error(`invalid JSON ${JSON.stringify(line)}: send one JSON object on each line`);
  }
}

/**
 * @param {string} line
 * @returns {Promise<object>}
 */
async function respond(line) {
  const call = parse(line);
  switch (call?.call) {
    case 'open':
      return open(call);
    case 'set':
      proxyAt(call.proxy).set(call.direction, call.faults ?? {});
      return {};
    case 'reset':
      proxyAt(call.proxy).reset();
      return {};
    case 'counts':
      return sumCounts();
    case 'decide':
      decide(call);
      return {};
    default:
      throw new Error(`unknown call in ${line}: set "call" to open, set, reset, counts or decide`);
  }
}

process.stdout.on('error', () => process.exit()); // The controller has exited.
for await (const line of createInterface({ input: process.stdin })) {
  print(await respond(line).catch((/** @type {Error} */ error) => ({ error: error.message })));
}
process.stdout.write('', () => process.exit());
