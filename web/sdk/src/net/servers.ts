// The servers of a cluster: any of them serves everybody. Whoever does not answer is left for the next one.
import { ChasquiError } from '../base/error.js';
import { Failover } from './failover.js';

export const serversMax = 32;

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
    const url = parseUrl(text.toLowerCase()); // React Native's URL keeps the case.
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
  readonly http: Failover = new Failover(this);
  #current = 0; // of the WebSocket

  constructor(all: readonly string[]) {
    this.all = all;
  }
  get current(): string {
    return this.all[this.#current] ?? '';
  }
  get position(): { index: number; count: number } {
    return { index: this.#current, count: this.all.length };
  }
  // These from now on; the one in use stays it.
  replace(all: readonly string[]): void {
    const { current } = this;
    this.all = all;
    this.#current = Math.max(0, all.indexOf(current));
    this.http.reset();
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
