// A real OpenID provider on loopback. Its login page accepts any username, which also determines the subject.
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';

import Provider from 'oidc-provider';

export const client = { client_id: 'chasqui', client_secret: 'a client secret' };

// The library's own pages load fonts from the internet.
const loginPage = `<!doctype html><title>Acme</title>
<form><input name="user" aria-label="Acme user"><button>Allow</button><button name="deny">Deny</button></form>`;

async function interact(provider: Provider, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const query = new URL(request.url ?? '', provider.issuer).searchParams;
  if (query.has('deny')) return provider.interactionFinished(request, response, { error: 'access_denied' });
  const user = query.get('user');
  if (!user) return void response.setHeader('Content-Type', 'text/html').end(loginPage);
  const accountId = `subject-${user}`;
  const grant = new provider.Grant({ accountId, clientId: client.client_id });
  grant.addOIDCScope('openid profile email');
  await provider.interactionFinished(request, response, {
    login: { accountId },
    consent: { grantId: await grant.save() },
  });
}

export class IdentityProvider {
  #server: Server | undefined;

  constructor(
    readonly issuer: string,
    readonly redirectUri: string,
  ) {}

  // Each start replaces the signing key.
  async start(): Promise<void> {
    const key = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' });
    const provider = new Provider(this.issuer, {
      clients: [{ ...client, redirect_uris: [this.redirectUri] }],
      jwks: { keys: [{ ...key, kid: randomUUID() }] },
      cookies: { keys: [randomUUID()] },
      pkce: { required: () => true },
      claims: { profile: ['preferred_username'], email: ['email'] },
      features: { devInteractions: { enabled: false } },
      ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
      renderError: (context, error) => void (context.body = JSON.stringify(error)),
      findAccount: (_, sub) => ({
        accountId: sub,
        claims: () => ({ sub, preferred_username: sub.replace('subject-', '') }),
      }),
    });
    const serve = provider.callback();
    this.#server = createServer((request, response) => {
      void (request.url?.startsWith('/interaction/')
        ? interact(provider, request, response)
        : serve(request, response));
    });
    await once(this.#server.listen(Number(new URL(this.issuer).port), '127.0.0.1'), 'listening');
  }

  async stop(): Promise<void> {
    if (!this.#server?.listening) return;
    const closed = once(this.#server, 'close');
    this.#server.close();
    this.#server.closeAllConnections();
    await closed;
  }
}
