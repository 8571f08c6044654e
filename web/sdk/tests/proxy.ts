// A reverse proxy on loopback that injects faults in front of a real server.
import { once } from 'node:events';
import { createServer, request, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { pipeline, type Duplex } from 'node:stream';

// A number responds with that status and an HTML page. The others act as follows:
//   reset         closes the connection without forwarding the request
//   cut           forwards the request, and closes the connection partway through the response body
//   ignore range  forwards the request without its Range header
export type Fault = number | 'reset' | 'cut' | 'ignore range' | undefined;

export interface Seen {
  line: string; // such as "POST /v1/login"
  bodyBytes: number;
  range: string | undefined;
  timeMs: number;
}

export class FaultyProxy {
  url = '';
  dropsUpgrade = false;
  rule: (seen: Seen) => Fault = () => undefined;
  #seen: Seen[] = [];
  readonly #queued = new Map<string, Fault[]>();
  readonly #sockets = new Set<Socket>();
  readonly #listener = createServer();
  readonly #port: number;

  private constructor(target: string) {
    this.#port = Number(new URL(target).port);
    this.#listener.on('request', this.#onRequest.bind(this)).on('upgrade', this.#onUpgrade.bind(this));
    this.#listener.on('connection', (socket) => {
      this.#sockets.add(socket.on('close', () => this.#sockets.delete(socket)));
    });
    this.#listener.keepAliveTimeout = 0;
  }
  static async start(target: string): Promise<FaultyProxy> {
    const proxy = new FaultyProxy(target);
    await once(proxy.#listener.listen(0, '127.0.0.1'), 'listening');
    proxy.url = `http://127.0.0.1:${String((proxy.#listener.address() as AddressInfo).port)}`;
    return proxy;
  }

  // Applies one fault each to the next requests whose line starts with `prefix`.
  inject(prefix: string, ...faults: Fault[]): void {
    this.#queued.set(prefix, faults);
  }
  seen(prefix: string): Seen[] {
    return this.#seen.filter(({ line }) => line.startsWith(prefix));
  }
  // Removes all faults and forgets the requests.
  clear(): void {
    this.dropsUpgrade = false;
    this.rule = () => undefined;
    this.#queued.clear();
    this.#seen = [];
  }
  disconnectAll(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
  stop(): void {
    this.#listener.close();
    this.disconnectAll();
  }

  #onRequest(incoming: IncomingMessage, outgoing: ServerResponse): void {
    const { method = '', url: path = '', headers } = incoming;
    const line = `${method} ${path}`;
    const bodyBytes = Number(headers['content-length'] ?? 0);
    const seen = { line, bodyBytes, range: headers.range, timeMs: performance.now() };
    this.#seen.push(seen);
    const fault = [...this.#queued].find(([prefix]) => line.startsWith(prefix))?.[1].shift() ?? this.rule(seen);
    const fail = (status: number): void => {
      if (outgoing.headersSent) outgoing.destroy();
      else outgoing.writeHead(status, { 'Content-Type': 'text/html' }).end(`<h1>${String(status)}</h1>`);
    };
    if (fault === 'reset') {
      outgoing.destroy();
      return;
    }
    if (typeof fault === 'number') {
      incoming.resume().on('end', fail.bind(undefined, fault));
      return;
    }
    if (fault === 'ignore range') delete headers.range;
    const upstream = request(
      { host: '127.0.0.1', port: this.#port, method, path, headers, agent: false },
      (response) => {
        outgoing.writeHead(response.statusCode ?? 502, response.headers);
        if (fault === 'cut') cut(response, outgoing);
        else pipeline(response, outgoing, () => undefined);
      },
    );
    incoming.pipe(upstream).on('error', () => {
      incoming.unpipe(upstream).resume(); // An unread body would block the next request on this connection.
      fail(502);
    });
  }

  #onUpgrade({ url = '', headers }: IncomingMessage, client: Duplex): void {
    if (this.dropsUpgrade) {
      delete headers.upgrade;
      headers.connection = 'close';
    }
    const fields = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
    const upstream = connect(this.#port, '127.0.0.1');
    upstream.write(`GET ${url} HTTP/1.1\r\n${fields.join('')}\r\n`);
    pipeline(client, upstream, client, () => undefined);
  }
}

function cut(response: IncomingMessage, outgoing: ServerResponse): void {
  const chunks: Buffer[] = [];
  response.on('data', (chunk: Buffer) => chunks.push(chunk));
  response.on('end', () => {
    const body = Buffer.concat(chunks);
    outgoing.write(body.subarray(0, body.length >> 1), () => outgoing.socket?.end());
  });
}
