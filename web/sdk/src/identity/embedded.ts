// Logs in with a token that an application has obtained for one of its own users (docs/using/embedded_chat.md).
import { fromHex } from '../base/bytes.js';
import { ChasquiError } from '../base/error.js';
import { sendRequest } from '../net/http_request.js';
import { saveLogin, type StoreOptions } from '../accounts/login.js';
import type { Store } from '../platform.js';
import { parseServers, Servers } from '../net/servers.js';

export interface EmbeddedLoginOptions extends StoreOptions {
  server?: string | string[];
  /** The token that your backend got from `POST /v1/embedded/logins`. */
  token: string;
  /** Emits no events for the messages that were sent before this login. */
  skipHistory?: boolean;
}

/** @internal */
export class EmbeddedLogin {
  readonly #servers: Servers;
  readonly #authorization: string;
  readonly #user: string;
  readonly #device: number;
  readonly #secret: Uint8Array;
  readonly #skipsHistory: boolean | undefined;

  constructor({ server, token, skipHistory }: EmbeddedLoginOptions) {
    const [, user, device, hex = ''] = /^(\d+)\.(\d+)\.([0-9a-f]{64})$/.exec(token.trim()) ?? [];
    const secret = fromHex(hex);
    if (!user || !secret) throw notEmbeddedError();
    this.#servers = new Servers(parseServers(server));
    this.#authorization = `Bearer ${token.trim()}`;
    this.#user = user;
    this.#device = Number(device);
    this.#secret = secret;
    this.#skipsHistory = skipHistory;
  }

  // Replaces the store's previous login, and keeps its data and unsent messages.
  async saveTo(store: Store): Promise<void> {
    const me = await this.#call<{ handle: string; application?: object; is_confined?: boolean }>('GET', '/v1/me');
    if (!me.application) throw notEmbeddedError();
    const previous = await store.login();
    const guestMode = me.is_confined ? 'confined' : 'open';
    if (previous && this.#isSameAs(previous)) return store.saveLogin({ ...previous, guestMode });
    await saveLogin(
      store,
      { user: this.#user, device: this.#device, handle: me.handle },
      { servers: this.#servers, secret: this.#secret, previous, skipsHistory: this.#skipsHistory, guestMode },
    );
  }

  // Checks the login with which the store is open. If another tab has opened it, this login is not needed. It is then
  // logged out, because unused logins would displace that tab's at the device limit.
  yieldTo(open: { user: string; device: number }): void {
    if (open.user !== this.#user)
      throw new ChasquiError('FAILED_PRECONDITION', 'this store is open for another user: use one store for each user');
    if (!this.#isSameAs(open)) this.#call('POST', '/v1/logout').catch(() => undefined); // It expires anyway.
  }

  #isSameAs({ user, device }: { user: string; device: number }): boolean {
    return user === this.#user && device === this.#device;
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
