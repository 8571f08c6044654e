// `account.api`: the HTTP API with this device's token, and typed wrappers for the routes that chat clients need.
import { guard } from '../base/checks.js';
import { ChasquiError } from '../base/error.js';
import { grantOf, type Grant, type GrantJson } from '../accounts/grants.js';
import { numberIn } from '../chat/history.js';
import type { CallOptions, HttpRequest } from './http_request.js';
import type { Message } from '../chat/message.js';
import type { Operations } from '../device/news.js';
import { normalizeTotp } from '../base/pasted.js';
import type { Person } from '../people/person.js';
import { httpApiMethods } from '../signatures.js';
import {
  authorizationCode,
  newChallenge,
  providerUrl,
  type IdentityLinkAttempt,
  type IdentityLinkCallback,
  type IdentityLinkOptions,
} from '../identity/sso.js';

export interface AccountDetails {
  isAdmin: boolean;
  hasPassword: boolean;
  hasSso: boolean;
  hasTotp: boolean;
  /** The server restricts this login until the account has TOTP. */
  mustSetUpTotp: boolean;
  recoveryCodesLeft: number;
  /**
   * The last use of an administrator's reset link. Show it to the user. `by` is undefined if the local admin socket
   * issued the link.
   */
  passwordReset: { time: Date; by: string | undefined } | undefined;
  /**
   * Set if someone else linked the single sign-on identity. Show it to the user. `by` is undefined for the local admin
   * socket.
   */
  identityLinked: { time: Date; by: string | undefined } | undefined;
  loginExpires: Date | undefined;
}
export interface DirectoryPage {
  people: Person[];
  /** The `cursor` of the next page, or undefined after the last page. */
  next: string | undefined;
}
export interface RelayServer {
  urls: string[];
  username: string;
  credential: string;
}
export interface TotpSetup {
  /** The secret for an authenticator app, in Base32. */
  secret: string;
  /** The same secret as a URI, for a QR code. */
  uri: string;
}

interface AccountJson {
  handle: string;
  is_admin: boolean;
  has_password: boolean;
  has_sso: boolean;
  has_totp: boolean;
  must_set_up_totp?: boolean;
  recovery_codes_left?: number;
  password_reset_ms?: number;
  password_reset_by?: string;
  sso_linked_by?: { credential: string; handle?: string; time_ms?: number };
  login_expires_ms?: number;
}
interface ProfilePageJson {
  items: { id: string; handle: string; name?: string; is_bot: boolean }[];
  next_cursor?: string;
}

const directoryPagesMax = 10; // A page may be short or empty although more users match.

function linkByOther({ handle, sso_linked_by: issuer }: AccountJson): AccountDetails['identityLinked'] {
  if (!issuer || (issuer.credential !== 'admin_socket' && (issuer.handle ?? handle) === handle)) return undefined;
  return { time: new Date(issuer.time_ms ?? 0), by: issuer.handle };
}

type Device = Pick<Operations, 'http' | 'overview' | 'meet'>;

/**
 * Calls the HTTP API with this device's token, without waiting for a connection. A server that predates the API
 * responds with `NOT_FOUND`.
 */
export class HttpApi {
  readonly #device: Device;

  /** @internal */
  constructor(device: Device) {
    this.#device = device;
  }

  /** Calls any JSON route of `/v1/openapi.json`. Returns the parsed response, or undefined for 204. */
  async call<Result = unknown>(
    method: HttpRequest['method'],
    path: string,
    options: CallOptions = {},
  ): Promise<Result> {
    if (method === 'GET' && options.body)
      throw new ChasquiError('INVALID_ARGUMENT', `GET ${path} cannot have a body: pass "query" instead`);
    return (await this.#device.http({ ...options, method, path })) as Result;
  }

  /**
   * Returns an RTCIceServer for the server's TURN relay. Its credentials expire, so fetch them for every call and every
   * ICE restart. Fails with PERMISSION_DENIED if calls are off.
   */
  async relay(): Promise<RelayServer> {
    const { urls, username, credential } = await this.call<RelayServer>('POST', '/v1/calls/relay');
    return { urls, username, credential };
  }

  /** Returns the account's role and login methods. */
  async me(): Promise<AccountDetails> {
    const me = await this.call<AccountJson>('GET', '/v1/me');
    return {
      isAdmin: me.is_admin,
      hasPassword: me.has_password,
      hasSso: me.has_sso,
      hasTotp: me.has_totp,
      mustSetUpTotp: me.must_set_up_totp ?? false,
      recoveryCodesLeft: me.recovery_codes_left ?? 0,
      passwordReset: me.password_reset_ms
        ? { time: new Date(me.password_reset_ms), by: me.password_reset_by }
        : undefined,
      identityLinked: linkByOther(me),
      loginExpires: me.login_expires_ms ? new Date(me.login_expires_ms) : undefined,
    };
  }

  /** Lists every way into this account. Fails with NOT_FOUND if the server is too old. */
  async grants(): Promise<Grant[]> {
    const { items } = await this.call<{ items: GrantJson[] }>('GET', '/v1/me/grants');
    const { user, device } = await this.#device.overview();
    return items.map((item) => grantOf(item, `device.${user}.${String(device)}`));
  }
  /** Revokes a device, device link, push subscription or reset link. */
  revokeGrant(id: string): Promise<void> {
    return this.call('DELETE', `/v1/me/grants/${id}`);
  }

  /**
   * Finds up to `limit` users (default 20), or lists everyone if `words` is empty. Each word must begin a word of the
   * username or display name. Fails with `PERMISSION_DENIED` if the directory is off. The device stores the results, so
   * that using their usernames needs no lookup.
   */
  async directoryPage(
    words: string,
    options: { limit?: number; cursor?: string | undefined } = {},
  ): Promise<DirectoryPage> {
    const { limit = 20 } = options;
    const q = words.trim().replace(/^@/, '');
    const found = new Map<string, Person>();
    let { cursor } = options;
    for (let pages = 0; pages < directoryPagesMax && found.size < limit; pages++) {
      const query = { q, limit: limit - found.size, cursor };
      const page = await this.call<ProfilePageJson>('GET', '/v1/users', { query });
      for (const { id, handle, name = '', is_bot: isBot } of page.items)
        found.set(id, { id, handle, name, ...(isBot && { isBot }) });
      cursor = page.next_cursor || undefined;
      if (!cursor) break;
    }
    const people = [...found.values()];
    await this.#device.meet(people).catch(() => undefined); // An older tab may hold the store.
    return { people, next: cursor };
  }
  /** Returns only the `people` of the first `directoryPage()`. */
  async searchDirectory(words: string, { limit = 20 } = {}): Promise<Person[]> {
    return (await this.directoryPage(words, { limit })).people;
  }

  /** Reports a message to the server's administrators, who get a copy of it. */
  async reportMessage(message: Message, reason = ''): Promise<void> {
    if (message.number === undefined) await message.until('accepted');
    const conversation = message.conversation.id;
    await this.call('POST', '/v1/reports', { body: { conversation, seq: numberIn(conversation, message), reason } });
  }
  /** Reports a user to the server's administrators. */
  async reportUser(person: Pick<Person, 'id'>, reason = ''): Promise<void> {
    await this.call('POST', '/v1/reports', { body: { user: `id:${person.id}`, reason } });
  }

  /**
   * Starts linking a single sign-on identity. Open the attempt's `url` in a browser, and then pass the attempt to
   * `confirmIdentityLink()` within ten minutes.
   */
  async beginIdentityLink({
    password,
    totp,
    port,
    returnUrl,
    origin,
  }: IdentityLinkOptions): Promise<IdentityLinkAttempt> {
    const { state, verifier, challenge } = await newChallenge();
    const body = {
      password,
      totp: normalizeTotp(totp),
      code_challenge: challenge,
      state,
      port,
      return_url: returnUrl,
      origin,
    };
    const { url, ticket } = await this.call<{ url: unknown; ticket: string }>('POST', '/v1/me/identity', { body });
    return { url: providerUrl(url), state, verifier, ticket, origin };
  }
  /** Completes the link. Fails with `ALREADY_EXISTS` if the identity belongs to another account. */
  async confirmIdentityLink(returned: IdentityLinkCallback): Promise<void> {
    const { ticket, verifier, origin } = returned.attempt;
    const body = { ticket, code: authorizationCode(returned), code_verifier: verifier, origin };
    await this.call('POST', '/v1/me/identity/confirm', { body });
  }
  /**
   * Unlinks the identity, and logs out the other devices except those that are known to have used the password. Fails
   * if the identity is the only way to log in.
   */
  unlinkIdentity(password: string): Promise<void> {
    return this.call('POST', '/v1/me/identity/unlink', { body: { password } });
  }

  /** Returns a secret for an authenticator app. Two-factor authentication stays off until `confirmTotp()`. */
  beginTotp(password: string): Promise<TotpSetup> {
    return this.call('POST', '/v1/me/totp', { body: { password } });
  }
  /** Turns two-factor authentication on. Returns the recovery codes, which cannot be retrieved later. */
  async confirmTotp(code: string): Promise<string[]> {
    const body = { code: normalizeTotp(code) ?? '' };
    return (await this.call<{ codes: string[] }>('POST', '/v1/me/totp/confirm', { body })).codes;
  }
  /** Turns two-factor authentication off. */
  disableTotp(password: string, code: string): Promise<void> {
    return this.call('POST', '/v1/me/totp/disable', { body: { password, code: normalizeTotp(code) ?? '' } });
  }
}

guard(HttpApi.prototype, httpApiMethods);
