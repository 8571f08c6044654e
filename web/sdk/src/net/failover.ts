// Chooses the node for each HTTP request. It never moves the WebSocket, and never repeats a request that may have
// been applied.
//
// A node can respond although it cannot serve, for example after its removal. With several servers, a request therefore
// goes to one whose /readyz/node succeeds. The WebSocket's server comes first, and recently failed ones last.
import { ask } from './ask.js';
import { LineChanges } from './line_changes.js';

const readinessMs = 3_000;
const livenessMs = 10_000;
const choiceLastsMs = 10_000;
const failureLastsMs = 60_000;

interface ServerList {
  readonly current: string;
  readonly all: readonly string[];
}

// A server that knows the token gives a reason.
async function isUnknownToken(response: Response): Promise<boolean> {
  return response.status === 401 && !(await response.clone().text()).includes('"reason":');
}

export class Failover {
  readonly line = new LineChanges();
  readonly #servers: ServerList;
  readonly #avoidedUntilMs = new Map<string, number>(); // has only listed servers
  #choice: { server: Promise<string>; preferred: string; untilMs: number } | undefined;

  constructor(servers: ServerList) {
    this.#servers = servers;
  }

  // Returns the server for a request that may be retried. Requests share the probes. If none is ready, they take turns.
  choose(): Promise<string> {
    const { current, all } = this.#servers;
    if (all.length === 1) return Promise.resolve(current);
    if (this.#choice?.preferred !== current || this.#choice.untilMs < performance.now()) {
      const server = this.#firstReady().then((ready) => ready ?? this.#ranked()[0] ?? current);
      this.#choice = { server, preferred: current, untilMs: performance.now() + choiceLastsMs };
    }
    return this.#choice.server;
  }

  // Like choose(), but always probes. It falls back to any server that responds, because the network may be slow, and
  // because a page cannot read the readiness of another origin that runs version 0.2.0.
  async chooseForOneAttempt(): Promise<string> {
    const { current, all } = this.#servers;
    if (all.length === 1) return current;
    return (await this.#firstReady()) ?? (await this.#firstServing('/v1/settings', livenessMs)) ?? current;
  }

  // Sends one request, and leaves the server if it fails. Pending work on a file is not a failure.
  async ask(server: string, path: string, request: RequestInit, timeoutMs: number): Promise<Response> {
    try {
      const response = await ask(server, path, request, timeoutMs);
      if (response.status >= 500 && !response.headers.has('Chasqui-Pending-Ms')) this.leave(server);
      return response;
    } catch (error) {
      if (!request.signal?.aborted) this.leave(server);
      throw error;
    }
  }

  // Like ask(), for a request of a transfer, which may be repeated. It fails as soon as the line changes.
  async askOnThisLine(server: string, path: string, request: RequestInit, timeoutMs: number): Promise<Response> {
    const stop = new AbortController();
    this.line.watch(stop);
    const abort = (): void => stop.abort();
    request.signal?.addEventListener('abort', abort);
    if (request.signal?.aborted) abort();
    try {
      return await this.ask(server, path, { ...request, signal: stop.signal }, timeoutMs);
    } finally {
      abort();
      request.signal?.removeEventListener('abort', abort);
    }
  }

  // Like ask(). A server that does not know the token may belong to another cluster, so the others are asked too.
  async askWithToken(server: string, path: string, request: RequestInit, timeoutMs: number): Promise<Response> {
    let response = await this.ask(server, path, request, timeoutMs);
    const refusers = new Set<string>();
    while (this.#servers.all.length > 1 && (await isUnknownToken(response))) {
      refusers.add(server);
      this.leave(server);
      const other = await this.#firstReady();
      if (other === undefined || refusers.has(other)) break;
      server = other;
      response = await this.ask(server, path, request, timeoutMs);
    }
    return response;
  }

  leave(server: string): void {
    this.#avoid(server);
    this.#choice = undefined;
  }
  // Call this when the list of servers has changed.
  reset(): void {
    this.#avoidedUntilMs.clear();
    this.#choice = undefined;
  }

  #avoid(server: string): void {
    if (this.#servers.all.includes(server)) this.#avoidedUntilMs.set(server, performance.now() + failureLastsMs);
  }
  #ranked(): string[] {
    const nowMs = performance.now();
    const rank = (server: string): number => Math.max(nowMs, this.#avoidedUntilMs.get(server) ?? 0);
    return [...new Set([this.#servers.current, ...this.#servers.all])].sort((a, b) => rank(a) - rank(b));
  }
  #firstReady(): Promise<string | undefined> {
    return this.#firstServing('/readyz/node', readinessMs);
  }
  // An old server lacks the route, and a proxy may hide it, so every status below 500 counts.
  async #firstServing(path: string, timeoutMs: number): Promise<string | undefined> {
    const ranked = this.#ranked();
    for (const [index, server] of ranked.entries()) {
      const response = await ask(server, path, {}, timeoutMs).catch(() => undefined);
      if (!response || response.status >= 500) continue;
      for (const skipped of ranked.slice(0, index)) this.#avoid(skipped);
      return server;
    }
    return undefined;
  }
}
