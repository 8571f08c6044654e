// The servers of a cluster: any of them serves everybody. Whoever does not answer is left for the next one.
import { ChasquiError, problemOf } from '../base/error.js';
import { unlessAborted } from '../base/within.js';

export const serversMax = 32;
const answerMs = 10_000;

// URL.canParse() needs Safari 17.
function parseUrl(text: string): URL | undefined {
  try {
    return new URL(text);
  } catch {
    return undefined;
  }
}

// "http://a:8080,http://b:8080" or a list of them; undefined: the page's own.
export function parseServers(typed: string | string[] | undefined): string[] {
  const own = typeof location === 'undefined' ? undefined : location.origin;
  const texts = typeof typed === 'string' ? typed.split(',') : (typed ?? (own === undefined ? [] : [own]));
  const servers = texts.map((text) => text.trim()).filter((text) => text !== '');
  if (servers.length === 0)
    throw new ChasquiError(
      'INVALID_ARGUMENT',
      'no server specified: set "server" to http://HOST:PORT or https://HOST:PORT',
    );
  if (servers.length > serversMax) {
    throw new ChasquiError('INVALID_ARGUMENT', `too many servers: specify at most ${String(serversMax)}`);
  }
  return servers.map((text) => {
    const url = parseUrl(text);
    const isServer =
      url && /^https?:$/.test(url.protocol) && /^\/+$/.test(url.pathname) && !url.search && !url.username;
    if (!isServer) {
      throw new ChasquiError(
        'INVALID_ARGUMENT',
        `invalid server URL "${text}": use http://HOST:PORT or https://HOST:PORT`,
      );
    }
    return url.origin;
  });
}

export class Servers {
  all: readonly string[];
  #current = 0;

  constructor(all: readonly string[]) {
    this.all = all;
  }
  get current(): string {
    return this.all[this.#current] ?? '';
  }
  // These from now on; the one in use stays it.
  replace(all: readonly string[]): void {
    const { current } = this;
    this.all = all;
    this.#current = Math.max(0, all.indexOf(current));
  }
  // The n-th of the others, from the next one on and round.
  other(n: number): string {
    return this.all[this.#indexOfOther(n)] ?? '';
  }
  takeOther(n: number): void {
    this.#current = this.#indexOfOther(n);
  }
  next(): void {
    this.#current = (this.#current + 1) % this.all.length;
  }
  #indexOfOther(n: number): number {
    return (this.#current + 1 + (n % Math.max(1, this.all.length - 1))) % this.all.length;
  }
}

export function socketUrl(server: string): string {
  return `${server.replace(/^http/, 'ws')}/v1/connect`;
}

// No response arrived, not even from a proxy.
export class UnreachableError extends ChasquiError {}

// Sends a request whose response is small, and buffers that response. Throws UnreachableError if the request fails,
// `request.signal` aborts, or no response arrives within `timeoutMs`.
//
// AbortSignal.any() cannot be used here: it needs Safari 17.4, and Node.js 20 garbage-collects an
// AbortSignal.timeout() that only a combined signal references, so the timeout never fires.
export async function ask(server: string, path: string, request: RequestInit, timeoutMs: number): Promise<Response> {
  const stop = new AbortController();
  const abort = (): void => stop.abort();
  const timer = setTimeout(() => stop.abort(new Error(`no response for ${String(timeoutMs / 1000)} s`)), timeoutMs);
  request.signal?.addEventListener('abort', abort);
  if (request.signal?.aborted) abort();
  try {
    const response = await unlessAborted(stop.signal, fetch(server + path, { ...request, signal: stop.signal }));
    // The status and the headers count even if the body is cut.
    const body = await unlessAborted(stop.signal, response.text()).catch(() => '');
    return new Response(body || null, { status: response.status, headers: response.headers });
  } catch (error) {
    const cause: unknown = error instanceof Error ? (error.cause ?? error) : error;
    const why = cause instanceof Error ? cause.message || cause.name : String(cause);
    throw new UnreachableError('UNAVAILABLE', `cannot reach ${server}: ${why}`);
  } finally {
    clearTimeout(timer);
    request.signal?.removeEventListener('abort', abort);
  }
}

// Reads a JSON body. Throws UNAVAILABLE if the connection is cut after the headers, or if the body is not JSON.
export async function jsonOf(server: string, response: Response): Promise<Record<string, unknown>> {
  try {
    return (await response.json()) as Record<string, unknown>;
  } catch {
    throw new ChasquiError('UNAVAILABLE', `incomplete or invalid response from ${server}: check the server URL`);
  }
}

// Each in turn, until one has an answer that is more than "not now": the secret in `body` makes the call one that may
// be repeated.
export async function post(servers: Servers, path: string, body: object): Promise<Record<string, unknown>> {
  let why = new ChasquiError('UNAVAILABLE', 'no server is reachable');
  for (let i = 0; i < servers.all.length; i++) {
    if (i > 0) servers.next();
    try {
      const request = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
      const response = await ask(servers.current, path, request, answerMs);
      if (response.ok) return await jsonOf(servers.current, response);
      why = await problemOf(response);
      if (response.status < 500) break;
    } catch (error) {
      if (!(error instanceof ChasquiError)) throw error;
      why = error;
    }
  }
  throw why;
}
