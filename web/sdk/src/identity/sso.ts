// Single sign-on: the client's side of the OpenID Connect code flow with PKCE.
import { platform } from '#platform';
import type { ServerOptions } from '../accounts/anonymous_api.js';
import { base64, toHex } from '../base/bytes.js';
import { Core } from '../device/core.js';
import { ChasquiError } from '../base/error.js';
import { deviceFields, previousLogin, saveLogin, secretBytes, type DeviceOptions } from '../accounts/login.js';
import type { Store } from '../platform.js';
import { postOnce, postToAny } from '../net/http_request.js';
import { parseServers, Servers } from '../net/servers.js';

export interface StartSsoOptions extends ServerOptions {
  /**
   * The browser returns to `http://127.0.0.1:PORT/`, where your program must listen. By default, it returns to `/` on
   * the first `server`, which must be listed in `http.public`.
   */
  port?: number;
  /** For a phone app, the URL to which the browser returns instead. It must be listed in `oidc.return_urls`. */
  returnUrl?: string;
}
/** Plain data, which a page can keep in sessionStorage while the user is at the provider. It must stay secret. */
export interface SsoAttempt {
  /** The provider's login page. */
  url: string;
  state: string;
  verifier: string;
  servers: string[];
  origin?: string;
}
export interface IdentityLinkOptions {
  password: string;
  /** Required if the account has TOTP. */
  totp?: string;
  /** The browser returns to `http://127.0.0.1:PORT/`, where your program must listen. */
  port?: number;
  /** See {@link StartSsoOptions.returnUrl}. */
  returnUrl?: string;
  /** Without `port`, the public URL of the server to which the browser returns. The default is the first one. */
  origin?: string;
}
/** Plain data that must stay secret, like an SsoAttempt. */
export interface IdentityLinkAttempt extends Omit<SsoAttempt, 'servers'> {
  ticket: string;
}
export interface IdentityLinkCallback {
  attempt: IdentityLinkAttempt;
  /** The URL to which the browser returned. */
  callback: string;
}
export interface SsoLoginOptions extends DeviceOptions {
  attempt: SsoAttempt;
  /** The URL to which the browser returned. */
  callback: string;
}

function base64Url(bytes: Uint8Array): string {
  return base64(String.fromCharCode(...bytes))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '');
}

/** @internal */
export async function newChallenge(): Promise<{ state: string; verifier: string; challenge: string }> {
  const [state, verifier] = [toHex(platform.random(secretBytes)), toHex(platform.random(secretBytes))];
  return { state, verifier, challenge: base64Url(await platform.sha256(verifier)) };
}

/** @internal */
export function providerUrl(url: unknown): string {
  if (typeof url === 'string' && /^https?:\/\//i.test(url)) return url;
  throw new ChasquiError('INTERNAL', `invalid login URL "${String(url)}": check the server's identity provider`);
}

export async function startSso({ server, port, returnUrl }: StartSsoOptions): Promise<SsoAttempt> {
  const servers = parseServers(server);
  const { state, verifier, challenge } = await newChallenge();
  const origin = (port ?? returnUrl) === undefined ? servers[0] : undefined;
  const { url } = await postToAny(new Servers(servers), '/v1/sso/start', {
    code_challenge: challenge,
    state,
    port,
    return_url: returnUrl,
    origin,
  });
  return { url: providerUrl(url), state, verifier, servers, origin };
}

// The state proves that this client started the login. Without the check, a link could log it in as someone else.
/** @internal */
export function authorizationCode({ attempt, callback }: SsoLoginOptions | IdentityLinkCallback): string {
  const parameters = new URLSearchParams(callback.trim().replace(/^[^?#]*[?#]/, ''));
  if ((parameters.get('sso') ?? parameters.get('state')) !== attempt.state)
    throw new ChasquiError('INVALID_ARGUMENT', 'the callback belongs to another login attempt: start again').during(
      'ssoCallback',
    );
  const code = parameters.get('code');
  if (code) return code;
  const error = JSON.stringify(parameters.get('error')?.slice(0, 100) ?? '');
  throw new ChasquiError(
    'CANCELLED',
    `the identity provider ended the login with the error ${error}: start again`,
  ).during('ssoCallback');
}

/** @internal */
export async function logInBySso(options: SsoLoginOptions, store: Store): Promise<void> {
  const code = authorizationCode(options);
  const previous = await previousLogin(options, store);
  const { verifier, origin } = options.attempt;
  const servers = new Servers(parseServers(options.attempt.servers));
  const secret = platform.random(secretBytes);
  const device = deviceFields(options, await Core.load(await platform.module()), secret);
  const response = await postOnce(servers, '/v1/sso/login', { ...device, code, code_verifier: verifier, origin });
  await saveLogin(store, response, { servers, secret, previous, skipsHistory: options.skipHistory });
}
