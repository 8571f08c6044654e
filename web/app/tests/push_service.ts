// A push service on loopback. web-push-testing issues subscriptions, verifies VAPID signatures and decrypts. This file
// replaces its listener, which binds to all interfaces, adds failures on demand, and checks what that package ignores.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

import type { BrowserContext } from 'playwright-core';

import type { Settings } from '../../../tests/harness/node/server.mjs';
import type { PushChat, PushMessage, PushPayload } from '../src/push/message.js';
import { until } from './people.js';

interface Subscription {
  endpoint: string;
  keys: { p256dh: string; auth: string };
}
interface Model {
  notifyUrl: string;
  subscribe(options: { applicationServerKey: string }): Promise<Subscription & { clientHash: string }>;
  handleNotification(clientHash: string, headers: object, body: Buffer): Promise<void>;
  getNotifications(request: { clientHash: string }): { messages: string[] };
}
const { PushApiModel } = createRequire(import.meta.url)('web-push-testing/src/PushApiModel.js') as {
  PushApiModel: new () => Model;
};

export interface Push {
  plaintext: string;
  payload: PushPayload;
  message: PushMessage;
  contact: string; // the VAPID subject
  timeMs: number;
}

export class Endpoint {
  status: number | 'never' = 201; // of the next responses
  headers: Record<string, string> = {};
  readonly accepted: Push[] = [];
  readonly failed: Push[] = [];
  #taken = 0;

  constructor(readonly subscription: Subscription) {}

  get chats(): PushChat[] {
    return this.accepted.flatMap(({ message }) => message.chats);
  }
  // Waits for the next accepted push that matches, and skips those before it.
  async next(matches: (message: PushMessage) => boolean = () => true): Promise<Push> {
    const push = await until(() => this.accepted.slice(this.#taken).find(({ message }) => matches(message)));
    this.#taken = this.accepted.indexOf(push) + 1;
    return push;
  }
}

export class PushService {
  origin = '';
  readonly endpoints: Endpoint[] = [];
  readonly #model = new PushApiModel();
  readonly #violations: unknown[] = [];
  readonly #singleUse = new Set<string>();
  readonly #server = createServer((request, response) => {
    this.#receive(request).then(
      ({ status, headers }) => status !== 'never' && response.writeHead(status, headers).end(),
      (error: unknown) => {
        if (request.complete) this.#violations.push(error);
        response.writeHead(400).end();
      },
    );
  });

  async start(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    this.origin = `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
    this.#model.notifyUrl = `${this.origin}/`;
  }
  // Fails if any request was invalid.
  stop(): void {
    this.#server.close();
    this.#server.closeAllConnections();
    assert.deepEqual(this.#violations, []);
  }
  // The settings that let a server reach this service.
  get settings(): Settings {
    return { 'outbound.allow': [this.origin] };
  }

  async subscribe(applicationServerKey: string): Promise<Endpoint> {
    const { endpoint, keys } = await this.#model.subscribe({ applicationServerKey });
    const created = new Endpoint({ endpoint, keys });
    this.endpoints.push(created);
    return created;
  }
  // Makes this the push service of a browser profile (see push_stub.ts).
  async serve(context: BrowserContext): Promise<void> {
    await context.exposeFunction('subscribeForTest', async (key: number[]) => {
      return (await this.subscribe(Buffer.from(key).toString('base64url'))).subscription;
    });
  }

  async #receive(request: IncomingMessage): Promise<Endpoint> {
    const { headers, url = '' } = request;
    const body = await buffer(request);
    const endpoint = this.endpoints.find(({ subscription }) => subscription.endpoint === this.origin + url);
    assert(endpoint, `unknown endpoint ${url}`);
    const { 'content-encoding': encoding, authorization = '', ttl, urgency, topic } = headers;
    assert.deepEqual(
      [request.method, encoding, ttl, urgency, topic],
      ['POST', 'aes128gcm', '86400', 'high', undefined],
    );
    this.#checkBody(body);
    const contact = this.#checkClaims(authorization);

    const clientHash = url.slice(1);
    await this.#model.handleNotification(clientHash, { encoding, authorization, ttl }, body);
    const plaintext = this.#model.getNotifications({ clientHash }).messages.shift() ?? '';
    const payload = JSON.parse(plaintext) as PushPayload;
    const push = { plaintext, payload, message: payload.notification.data, contact, timeMs: Date.now() };
    (endpoint.status === 201 ? endpoint.accepted : endpoint.failed).push(push);
    return endpoint;
  }

  // RFC 8291 adds 103 bytes to the padded plaintext. Its header has the salt and the sender's public key.
  // The largest body has the 2,744 bytes that Mozilla relays to Android.
  #checkBody(body: Buffer): void {
    assert([1024, 2048, 2641].includes(body.length - 103), `a body of ${body.length} bytes is not padded`);
    for (const value of [body.toString('hex', 0, 16), body.toString('hex', 21, 86)]) {
      assert(!this.#singleUse.has(value), 'a salt or a key was used twice');
      this.#singleUse.add(value);
    }
  }

  // Returns the subject.
  #checkClaims(authorization: string): string {
    const claims = /^vapid t=[\w-]+\.([\w-]+)\.[\w-]{86}, ?k=[\w-]{87}$/.exec(authorization)?.[1];
    assert(claims, `invalid Authorization header: ${authorization}`);
    const json = Buffer.from(claims, 'base64url').toString();
    const { aud, exp, sub } = JSON.parse(json) as { aud: string; exp: number; sub: string };
    const hoursLeft = (exp - Date.now() / 1000) / 3600;
    assert(aud === this.origin && hoursLeft > 1 && hoursLeft < 24 && sub, `invalid VAPID claims: ${json}`);
    return sub;
  }
}
