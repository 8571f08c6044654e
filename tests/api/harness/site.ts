// A loopback web site for link previews.
import { once } from 'node:events';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';

import type { Settings } from './server.ts';

interface Resource {
  body: string | Buffer;
  headers: OutgoingHttpHeaders;
  status: number;
}

export class Site {
  origin = '';
  readonly requests: IncomingMessage[] = [];
  readonly #resources = new Map<string | undefined, Resource>();

  static async start(): Promise<Site> {
    const site = new Site();
    const server = createServer((request, response) => {
      site.requests.push(request);
      const { status = 404, headers, body } = site.#resources.get(request.url) ?? {};
      response.writeHead(status, { 'Content-Type': 'text/html', ...headers }).end(body);
    });
    server.on('connection', (socket) => socket.unref());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    site.origin = `http://127.0.0.1:${(server.unref().address() as AddressInfo).port}`;
    return site;
  }

  // The configuration with which a server may fetch this site.
  get settings(): Settings {
    return { 'link_previews.enabled': true, 'link_previews.allow': [this.origin] };
  }

  // Serves `body` at a new URL, and returns that URL.
  publish(body: string | Buffer, headers: OutgoingHttpHeaders = {}, status = 200): string {
    const path = `/${this.#resources.size}`;
    this.#resources.set(path, { body, headers, status });
    return this.origin + path;
  }
}
