// A reverse proxy on loopback that injects faults into single HTTP requests.
//
// Clients connect to a TcpProxy in front of the HTTP server, so the faults of a connection are available too.
// WebSocket upgrades are not recorded or passed to `rule`; only `dropsUpgrade` and the TCP faults affect them.
import { createServer, request } from 'node:http';
import { connect } from 'node:net';
import { pipeline } from 'node:stream';

import { listen, parseTarget, TcpProxy } from './tcp_proxy.mjs';

/** @import { IncomingHttpHeaders, IncomingMessage, Server, ServerResponse } from 'node:http' */
/** @import { Duplex } from 'node:stream' */
/** @import { Options } from './tcp_proxy.mjs' */

/**
 * What happens to a request:
 *   undefined       It is forwarded.
 *   a number        It is answered with that status and an HTML page.
 *   a function      It is answered by that function, after its body has been received.
 *   "reset"         Its connection is closed, and it is not forwarded.
 *   "cut"           It is forwarded, and its connection is closed halfway through the response body.
 *   "ignore range"  It is forwarded without its Range header.
 *   a Delay         It is forwarded, and its response is withheld for that long.
 * @typedef {{respondsAfterMs: number}} Delay
 * @typedef {undefined | number | ((response: ServerResponse) => void) | 'reset' | 'cut' | 'ignore range' | Delay} Fault
 */

/**
 * @typedef {object} Seen
 * @property {string} method
 * @property {string} url The path and the query.
 * @property {string} line The method and the URL, such as "POST /v1/login".
 * @property {IncomingHttpHeaders} headers
 * @property {number} bodyBytes
 * @property {number} timeMs
 */

export class HttpProxy {
  /** Whether an upgrade request is forwarded as a plain request, as a misconfigured proxy would do. */
  dropsUpgrade = false;
  /** @type {(seen: Seen) => Fault | Promise<Fault>} Chooses the fault of a request for which `inject` has none. */
  rule = () => undefined;

  #target;
  #server;
  /** @type {Seen[]} */
  #seen = [];
  /** @type {Map<string, Fault[]>} */
  #queued = new Map();

  /**
   * Use `start` instead.
   * @param {{host: string, port: number}} target
   * @param {Server} server
   * @param {TcpProxy} tcp
   */
  constructor(target, server, tcp) {
    this.#target = target;
    this.#server = server;
    this.tcp = tcp;
    this.url = `http://127.0.0.1:${tcp.port}`;
    server.keepAliveTimeout = 0;
    server.requestTimeout = 0;
    server.on('request', (incoming, outgoing) => void this.#onRequest(incoming, outgoing));
    server.on('upgrade', (incoming, client) => this.#onUpgrade(incoming, client));
  }

  /**
   * @param {string} target
   * @param {Options} [options]
   * @returns {Promise<HttpProxy>}
   */
  static async start(target, options) {
    const address = parseTarget(target);
    const server = createServer();
    try {
      return new HttpProxy(address, server, await TcpProxy.start(`127.0.0.1:${await listen(server)}`, options));
    } catch (error) {
      server.close();
      throw error;
    }
  }

  /**
   * Applies one fault each to the next requests whose line starts with `prefix`.
   * @param {string} prefix
   * @param {Fault[]} faults
   */
  inject(prefix, ...faults) {
    this.#queued.set(prefix, faults);
  }

  /**
   * Returns the requests whose line starts with `prefix`, in their order of arrival.
   * @param {string} [prefix]
   * @returns {Seen[]}
   */
  seen(prefix = '') {
    return this.#seen.filter(({ line }) => line.startsWith(prefix));
  }

  /** Removes all HTTP faults, and forgets the requests. */
  clear() {
    this.dropsUpgrade = false;
    this.rule = () => undefined;
    this.#queued.clear();
    this.#seen = [];
  }

  disconnectAll() {
    this.tcp.disconnectAll();
  }

  stop() {
    this.tcp.stop();
    this.#server.close();
    this.#server.closeAllConnections();
  }

  /**
   * @param {IncomingMessage} incoming
   * @param {ServerResponse} outgoing
   */
  async #onRequest(incoming, outgoing) {
    const { method = '', url = '', headers } = incoming;
    const line = `${method} ${url}`;
    const bodyBytes = Number(headers['content-length'] ?? 0);
    const seen = { method, url, line, headers, bodyBytes, timeMs: performance.now() };
    this.#seen.push(seen);
    const queued = [...this.#queued].find(([prefix]) => line.startsWith(prefix))?.[1].shift();
    const fault = queued ?? (await this.rule(seen));

    if (fault === 'reset' || incoming.destroyed) outgoing.destroy();
    else if (typeof fault === 'number') incoming.resume().on('end', () => respondWithError(outgoing, fault));
    else if (typeof fault === 'function') incoming.resume().on('end', () => fault(outgoing));
    else this.#forward(incoming, outgoing, fault);
  }

  /**
   * @param {IncomingMessage} incoming
   * @param {ServerResponse} outgoing
   * @param {'cut' | 'ignore range' | Delay | undefined} fault
   */
  #forward(incoming, outgoing, fault) {
    const headers = { ...incoming.headers };
    if (fault === 'ignore range') delete headers.range;
    const options = { ...this.#target, method: incoming.method, path: incoming.url, headers, agent: false };
    const upstream = request(options, (response) => {
      outgoing.writeHead(response.statusCode ?? 502, response.headers);
      const pass = () => void pipeline(response, outgoing, () => undefined);
      if (fault === 'cut') sendFirstHalf(response, outgoing);
      else if (typeof fault === 'object') setTimeout(pass, fault.respondsAfterMs);
      else pass();
    });
    incoming.pipe(upstream).on('error', () => {
      incoming.unpipe(upstream).resume(); // An unread body would block the next request on this connection.
      respondWithError(outgoing, 502);
    });
    // If the client disconnects during its request, the target must not wait for the rest of the body.
    outgoing.on('close', () => {
      if (!outgoing.writableEnded && !incoming.readableEnded) upstream.destroy();
    });
  }

  /**
   * @param {IncomingMessage} incoming
   * @param {Duplex} client
   */
  #onUpgrade({ url = '', headers }, client) {
    if (this.dropsUpgrade) {
      delete headers.upgrade;
      headers.connection = 'close';
    }
    const fields = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
    const upstream = connect({ ...this.#target, noDelay: true });
    upstream.write(`GET ${url} HTTP/1.1\r\n${fields.join('')}\r\n`);
    pipeline(client, upstream, client, () => undefined);
  }
}

/**
 * @param {ServerResponse} outgoing
 * @param {number} status
 */
function respondWithError(outgoing, status) {
  if (outgoing.headersSent) outgoing.destroy();
  else outgoing.writeHead(status, { 'Content-Type': 'text/html' }).end(`<h1>${status}</h1>`);
}

/**
 * @param {IncomingMessage} response
 * @param {ServerResponse} outgoing
 */
function sendFirstHalf(response, outgoing) {
  /** @type {Buffer[]} */
  const chunks = [];
  response.on('data', (/** @type {Buffer} */ chunk) => chunks.push(chunk));
  response.on('end', () => {
    const body = Buffer.concat(chunks);
    outgoing.write(body.subarray(0, body.length >> 1), () => outgoing.socket?.end());
  });
}
