// Logs in with a token that an application has obtained for one of its own users (docs/using/embedded_chat.md).
import { fromHex, toHex } from '../base/bytes.js';
import { ChasquiError } from '../base/error.js';
import { within } from '../base/within.js';
import { sendRequest } from '../net/http_request.js';
import { isKnown, otherAccountError, type StoreOptions } from '../accounts/login.js';
import { authorization } from '../net/authorization.js';
import type { Login, Store } from '../platform.js';
import { parseServers, Servers } from '../net/servers.js';

/**
 * Gets a new token from your backend. If it throws during a renewal, the SDK calls it again later. Return `null` if the
 * user is no longer logged in to your application, which ends the account.
 */
export type TokenProvider = () => Promise<string | null | undefined> | string | null | undefined;

export interface EmbeddedLoginOptions extends Omit<StoreOptions, 'store'> {
  server?: string | string[];
  /**
   * The token that your backend got from `POST /v1/embedded/logins`, or a function that fetches one. With a function,
   * the SDK renews the login, and the account with all its objects stays open.
   */
  token: string | TokenProvider;
  /** See {@link StoreOptions.store}. The default is `chasqui-guest-` followed by the user's ID. */
  store?: string;
  /** Emits no events for the messages that were sent before this login. */
  skipHistory?: boolean;
}

interface Me {
  handle: string;
  name?: string;
  application?: { id: string };
  is_confined?: boolean;
  login_expires_ms?: number;
}

const providerMsMax = 30_000;
const keptLoginMsMin = 300_000;

// Returns undefined if the application has no user any more.
/** @internal */
export async function fetchToken(provider: TokenProvider): Promise<string | undefined> {
  const result = await within(providerMsMax, (async () => ({ token: await provider() }))());
  if (!result) throw new ChasquiError('DEADLINE_EXCEEDED', 'the token provider has not returned within 30 seconds');
  if (result.token === null || result.token === undefined) return undefined;
  if (typeof result.token !== 'string') throw notEmbeddedError();
  return result.token;
}

/** @internal */
export class EmbeddedLogin {
  readonly user: string;
  readonly #servers: Servers;
  readonly #authorization: string;
  readonly #device: number;
  readonly #secret: Uint8Array;

  constructor(server: EmbeddedLoginOptions['server'], token: string) {
    const [, user, device, hex = ''] = /^(\d+)\.(\d+)\.([0-9a-f]{64})$/.exec(token.trim()) ?? [];
    const secret = fromHex(hex);
    if (!user || !secret) throw notEmbeddedError();
    this.#servers = new Servers(parseServers(server));
    this.#authorization = `Bearer ${token.trim()}`;
    this.user = user;
    this.#device = Number(device);
    this.#secret = secret;
  }

  // Verifies the token, and returns the fields that replace those of the store's `previous` login.
  async succeed(previous: Login | undefined): Promise<Login> {
    const me = await this.#call<Me>('GET', '/v1/me');
    if (!me.application) throw notEmbeddedError();
    if (previous && previous.user !== this.user) throw otherAccountError(previous, me.handle);
    const login: Login = {
      servers: [...this.#servers.all],
      handle: me.handle,
      user: this.user,
      device: this.#device,
      secret: toHex(this.#secret),
      guestMode: me.is_confined ? 'confined' : 'open',
      application: me.application.id,
      expiresMs: me.login_expires_ms,
      name: me.name ?? '',
    };
    if (!previous) return login;
    if (this.#isSameAs(previous)) return { ...login, secret: previous.secret };
    return { ...login, replacedDevice: (await isKnown(this.#servers, previous)) ? previous.device : undefined };
  }

  // Replaces the store's previous login, and keeps its data and unsent messages. Those would wait for ten seconds after
  // each page load, so with `isRenewed`, a previous login that is about as good stays.
  async saveTo(store: Store, { skipHistory = false, isRenewed = false }): Promise<void> {
    const previous = await store.login();
    const login = await this.succeed(previous);
    const expiresMs = previous?.expiresMs ?? 0;
    const isAsGood = expiresMs - Date.now() > keptLoginMsMin && expiresMs <= (login.expiresMs ?? 0);
    if (isRenewed && previous && isAsGood && (await this.#isValid(previous)))
      return store.saveLogin({ ...previous, servers: login.servers, guestMode: login.guestMode, name: login.name });
    await store.saveLogin({ ...(previous ?? { skipsHistory: skipHistory }), ...login });
  }

  // Checks the login with which the store is open. If that is another one, this login is not needed. It is then logged
  // out, because unused logins would displace that one at the device limit.
  yieldTo(open: { user: string; device: number }): void {
    if (open.user !== this.user)
      throw new ChasquiError('FAILED_PRECONDITION', 'this store is open for another user: use one store for each user');
    if (!this.#isSameAs(open)) this.discard();
  }
  discard(): void {
    this.#call('POST', '/v1/logout').catch(() => undefined); // It expires anyway.
  }

  #isSameAs({ user, device }: { user: string; device: number }): boolean {
    return user === this.user && device === this.#device;
  }
  #isValid(login: Login): Promise<boolean> {
    return sendRequest(this.#servers, { method: 'GET', path: '/v1/me' }, authorization(login)).then(
      () => true,
      () => false,
    );
  }
  #call<Result>(method: 'GET' | 'POST', path: string): Promise<Result> {
    return sendRequest(this.#servers, { method, path }, this.#authorization);
  }
}

function notEmbeddedError(): ChasquiError {
  return new ChasquiError(
    'INVALID_ARGUMENT',
    'this is not an embedded login: pass the "token" that POST /v1/embedded/logins has returned',
  );
}
