// APNs, FCM and Google's token endpoint on loopback, over TLS. It verifies the credentials and records each push.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { generateKeyPairSync, verify, type KeyObject } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createSecureServer, type Http2ServerRequest, type Http2Session, type IncomingHttpHeaders } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { temporaryFolder } from '../../../tests/harness/node/processes.mjs';

export interface VendorRequest {
  version: string;
  path: string;
  token: string; // of the device
  headers: IncomingHttpHeaders;
  body: Record<string, unknown>;
}
export type Answer = [status: number, body: object | string];

export const apple = { key_id: 'KEY1234567', team_id: 'TEAM123456', topic: 'org.example.chat' };
export const accessToken = 'an-access-token';

export function partsOf(jwt: string): Record<string, unknown>[] {
  return jwt
    .split('.', 2)
    .map((part) => JSON.parse(Buffer.from(part, 'base64url').toString()) as Record<string, unknown>);
}
function isSigned(jwt: string, key: KeyObject): boolean {
  const dot = jwt.lastIndexOf('.');
  return verify(
    'sha256',
    Buffer.from(jwt.slice(0, dot)),
    { key, dsaEncoding: 'ieee-p1363' },
    Buffer.from(jwt.slice(dot + 1), 'base64url'),
  );
}

export class VendorServices {
  readonly folder = temporaryFolder();
  readonly certificate = join(this.folder, 'certificate.pem');
  readonly appleKey = join(this.folder, 'AuthKey.p8');
  readonly serviceAccount = join(this.folder, 'service-account.json');
  readonly requests: VendorRequest[] = [];
  readonly answers = new Map<string, Answer[]>(); // the next ones for a device's token
  origin = '';
  tokenRequests = 0;
  areKeysRevoked = false;

  readonly #keys = {
    apple: generateKeyPairSync('ec', { namedCurve: 'P-256' }),
    google: generateKeyPairSync('rsa', { modulusLength: 2048 }),
  };
  #close = (): void => undefined;

  async start(): Promise<void> {
    const key = join(this.folder, 'key.pem');
    const subject = ['-subj', '/CN=localhost', '-addext', 'subjectAltName=IP:127.0.0.1'];
    execFileSync(
      'openssl',
      ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-keyout', key, '-out', this.certificate, ...subject],
      { stdio: 'ignore' },
    );
    const server = createSecureServer({
      key: readFileSync(key),
      cert: readFileSync(this.certificate),
      allowHTTP1: true,
    });
    server.on('request', (request, response) => {
      void text(request).then((body) => {
        const [status, answer] = this.#answer(request, body);
        response
          .writeHead(status, { 'Content-Type': 'application/json' })
          .end(typeof answer === 'string' ? answer : JSON.stringify(answer));
      });
    });
    const sessions: Http2Session[] = [];
    server.on('session', (session) => sessions.push(session));
    this.#close = () => {
      server.close();
      for (const session of sessions) session.destroy();
    };
    await once(server.listen(0, '127.0.0.1'), 'listening');
    this.origin = `https://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
    const pem = (name: 'apple' | 'google'): string =>
      this.#keys[name].privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
    writeFileSync(this.appleKey, pem('apple'));
    const account = {
      project_id: 'chat-1',
      client_email: 'push@example.org',
      private_key_id: 'k1',
      private_key: pem('google'),
    };
    writeFileSync(
      this.serviceAccount,
      JSON.stringify({ type: 'service_account', ...account, token_uri: `${this.origin}/token` }),
    );
  }
  stop(): void {
    this.#close();
  }
  to(token: string): VendorRequest[] {
    return this.requests.filter((request) => request.token === token);
  }

  #answer({ url: path, headers, httpVersion: version }: Http2ServerRequest, raw: string): Answer {
    if (path === '/token') return this.#issueToken(new URLSearchParams(raw));
    assert(Buffer.byteLength(raw) <= (path.startsWith('/3/') ? 4_096 : 8_192));
    const body = JSON.parse(raw) as { message?: { token: string } };
    const credential = headers.authorization?.split(' ')[1] ?? '';
    if (body.message && (this.areKeysRevoked || credential !== accessToken))
      return [401, { error: { status: 'UNAUTHENTICATED' } }];
    if (!body.message && (this.areKeysRevoked || !isSigned(credential, this.#keys.apple.publicKey)))
      return [403, { reason: 'InvalidProviderToken' }];
    const token = body.message?.token ?? path.replace('/3/device/', '');
    this.requests.push({ version, path, token, headers, body });
    return this.answers.get(token)?.shift() ?? [200, body.message ? { name: 'projects/chat-1/messages/1' } : ''];
  }
  #issueToken(form: URLSearchParams): Answer {
    this.tokenRequests++;
    const assertion = form.get('assertion') ?? '';
    if (this.areKeysRevoked || !isSigned(assertion, this.#keys.google.publicKey))
      return [400, { error: 'invalid_grant' }];
    const [header, { iat, exp, ...claims } = {}] = partsOf(assertion);
    assert.deepEqual(
      [form.get('grant_type'), header],
      ['urn:ietf:params:oauth:grant-type:jwt-bearer', { alg: 'RS256', typ: 'JWT', kid: 'k1' }],
    );
    assert.deepEqual(claims, {
      iss: 'push@example.org',
      aud: `${this.origin}/token`,
      scope: 'https://www.googleapis.com/auth/firebase.messaging',
    });
    assert(Math.abs(Number(iat) - Date.now() / 1_000) < 60 && Number(exp) - Number(iat) <= 3_600);
    return [200, { access_token: accessToken, expires_in: 3_599, token_type: 'Bearer' }];
  }
}
