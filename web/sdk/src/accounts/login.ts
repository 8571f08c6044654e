// A device gets its login: accounts over HTTP (docs/reference/protocol.md).
//
// The secret is drawn and kept before the first call, and the same one goes into a repeated call: a lost answer costs
// nothing.
import { platform } from '#platform';
import { fromHex, toHex } from '../base/bytes.js';
import { Core } from '../device/core.js';
import { asError, ChasquiError } from '../base/error.js';
import { postToAny, sendRequest } from '../net/http_request.js';
import { normalizeTotp, tokenOf } from '../base/pasted.js';
import type { Login, Store } from '../platform.js';
import { Backoff } from '../net/retry.js';
import { UnreachableError } from '../net/ask.js';
import { parseServers, Servers } from '../net/servers.js';
import { authorization } from '../net/authorization.js';

export interface StoreOptions {
  /**
   * The place for the device's state. Each account needs its own. In Node.js it is a directory, which only one process
   * can open at a time. In a browser it names an IndexedDB database that all tabs share. In React Native it is
   * a name in the storage that you have passed to `useHost()`.
   */
  store: string;
  /**
   * In a browser or on SQLite, fetches the latest messages of a long backlog first, and the rest afterwards. The
   * account emits no events for the rest, so use it with `timeline()` and `chatList()`. Pass it each time you open the
   * store. The tab that holds the store decides.
   */
  recentFirst?: boolean;
  /**
   * With `recentFirst`, how much old history the device downloads for offline use. The default is 200 MB. It also stops
   * when the site has used half of its storage quota. Stored messages are never evicted.
   */
  historyBytesMax?: number;
  /**
   * In a browser, this is called when a write fails because the site's storage is full. Delete what your page can
   * download again, and resolve to false once nothing is left. If the write then fails again, it can end the account.
   */
  freeSpace?: () => Promise<boolean>;
}
export interface RegisterOptions extends StoreOptions {
  /**
   * The URL of one node, or of several nodes of a cluster: `http://a:8080,http://b:8080`. Letter case, a default port
   * such as `:443`, a trailing slash and surrounding whitespace are ignored. In a browser, the default is the page's
   * origin.
   */
  server?: string | string[];
  /** The username: 3 to 32 characters from `a-z 0-9 _ .`. */
  handle: string;
  password: string;
  /** The name under which `account.devices()` lists this device. */
  deviceName?: string;
  /** An invitation link or only its token, if the server requires one. */
  invitation?: string;
}
export interface LoginOptions extends RegisterOptions, DeviceOptions {
  /** A TOTP code or a recovery code. */
  totp?: string;
}
export interface DeviceOptions extends StoreOptions {
  deviceName?: string;
  /**
   * Replaces the store's expired login, and revokes its old device. The data stays, and unsent messages go out after
   * about ten seconds.
   */
  reauthenticate?: boolean;
  /** Emits no events for the messages that were sent before this login. `history()` still returns them. */
  skipHistory?: boolean;
  /** The number of a device to log out, so that an account with 10 devices has room for this one. */
  endsDevice?: number;
}
export interface LinkedOptions extends StoreOptions {
  /** A link from `account.linkDevice()`. */
  link: string;
  deviceName?: string;
  /** See {@link DeviceOptions.skipHistory}. */
  skipHistory?: boolean;
}

export interface DeviceLink {
  link: string;
  /** It appears in `fromLink` of the device that logs in with the link. */
  number: number;
  /**
   * Undefined if the server is too old to limit the link. It is then a full login until it is used, so you must call
   * `end()`.
   */
  expires: Date | undefined;
  /** Revokes the link, but not a device that has used it. */
  end: () => Promise<void>;
}

interface Pending {
  kind: string;
  handle: string;
  servers: string;
  secret: string;
}

export const secretBytes = 32;
const loginRetryMs = 30_000;
const unreachableAttemptsMax = 3; // a wrong host name, port or certificate must fail quickly

const passing = ['UNAVAILABLE', 'ABORTED', 'RESOURCE_EXHAUSTED', 'DEADLINE_EXCEEDED', 'UNKNOWN', 'INTERNAL'];

/** @internal */
export async function logIn(kind: 'accounts' | 'login', options: LoginOptions, store: Store): Promise<void> {
  const previous = await previousLogin(options, store);
  const servers = new Servers(parseServers(options.server));
  const core = await Core.load(await platform.module());
  const handle = core.foldHandle(options.handle);
  if (handle === undefined) {
    throw new ChasquiError(
      'INVALID_ARGUMENT',
      `invalid username "${options.handle}": use 3 to 32 characters from a-z, 0-9, "_" and ".", with no "." at an end`,
    ).during('handle');
  }
  if (previous && (kind === 'accounts' || previous.handle !== handle)) throw otherAccountError(previous, handle);
  const asked = { kind, handle, servers: servers.all.join(',') };
  const before = await pendingOf(store);
  const isSame = before && before.kind === kind && before.handle === handle && before.servers === asked.servers;
  const secret = (isSame ? fromHex(before.secret) : undefined) ?? platform.random(secretBytes);
  await store.saveNote('pending', JSON.stringify({ ...asked, secret: toHex(secret) } satisfies Pending));
  const body = {
    handle,
    password: options.password,
    ...deviceFields(options, core, secret),
    ...(kind === 'accounts' ? { invitation: tokenOf(options.invitation) } : { totp: normalizeTotp(options.totp) }),
  };
  const giveUp = new AbortController();
  let unreachable = 0;
  const attempts = new Backoff(loginRetryMs, giveUp.signal).run(() =>
    postToAny(servers, `/v1/${kind}`, body).catch((error: unknown) => {
      if (error instanceof UnreachableError && ++unreachable === unreachableAttemptsMax) giveUp.abort();
      throw error;
    }),
  );
  const answer = await attempts.catch(async (error: unknown) => {
    // Refused for good: the secret was not taken.
    if (!passing.includes(asError(error).code)) await store.saveNote('pending', '{}');
    throw error;
  });
  await saveLogin(store, { ...answer, handle }, { servers, secret, previous, skipsHistory: options.skipHistory });
  await store.saveNote('pending', '{}');
}

// Returns the login that `reauthenticate` replaces. Without that option, the store must have none.
/** @internal */
export async function previousLogin(options: DeviceOptions, store: Store): Promise<Login | undefined> {
  const previous = await store.login();
  if (!previous || options.reauthenticate) return previous;
  throw new ChasquiError(
    'ALREADY_EXISTS',
    `@${previous.handle} is already logged in to store "${options.store}": call Account.open(), or use another store`,
  );
}

/** @internal */
export function deviceFields({ deviceName, endsDevice }: DeviceOptions, core: Core, secret: Uint8Array): object {
  return { device_name: deviceName ?? platform.name, secret_hash: toHex(core.hashOf(secret)), ends_device: endsDevice };
}

/** @internal */
export function otherAccountError(previous: Login, handle: string): ChasquiError {
  return new ChasquiError(
    'FAILED_PRECONDITION',
    `this store belongs to @${previous.handle}, not @${handle}: log in as its owner, or use another store`,
  ).during('reauthenticate');
}

// After a server restore, the device number of a login that the server does not know may belong to another device.
/** @internal */
export function isKnown(servers: Servers, login: Login): Promise<boolean> {
  return sendRequest(servers, { method: 'GET', path: '/v1/me' }, authorization(login)).then(
    () => true,
    (error: unknown) => asError(error).reason === 'LOGIN_EXPIRED',
  );
}

interface NewLogin {
  servers: Servers;
  secret: Uint8Array;
  previous: Login | undefined;
  skipsHistory: boolean | undefined;
}

// Checks the server's response to a login, and stores the credentials.
/** @internal */
export async function saveLogin(
  store: Store,
  { user, device, handle }: Record<string, unknown>,
  { servers, secret, previous, skipsHistory }: NewLogin,
): Promise<void> {
  if (typeof user !== 'string' || !/^\d+$/.test(user) || typeof device !== 'number' || typeof handle !== 'string') {
    throw new ChasquiError(
      'INTERNAL',
      `unexpected response from ${servers.all.join(' or ')}: check that it is a Chasqui server`,
    );
  }
  const login = { servers: [...servers.all], handle, user, device, secret: toHex(secret) };
  if (!previous) return store.saveLogin({ ...login, skipsHistory });
  if (previous.user !== user) throw otherAccountError(previous, handle);
  const replacedDevice = (await isKnown(servers, previous)) ? previous.device : undefined;
  await store.saveLogin({ ...previous, ...login, replacedDevice });
}

// The address that logs another device in: of the page that this server has for browsers. What stands behind the # is
// told to no server.
export function linkOfDevice(
  server: string,
  { handle, user, device, secret }: { handle: string; user: string; device: number; secret: Uint8Array },
): string {
  return `${server}/#device=${[user, String(device), toHex(secret), handle].join('.')}`;
}

// `store` is this device from now on. INVALID_ARGUMENT: that is no such link.
/** @internal */
export async function logInByLink(link: string, store: Store, skipsHistory?: boolean): Promise<void> {
  const [, server, user = '', device, secret = '', handle = ''] =
    /^(https?:\/\/[^/]+)\/#device=(\d+)\.(\d+)\.([0-9a-f]{64})\.([a-z0-9_.]+)$/.exec(link.trim().toLowerCase()) ?? [];
  if (!server) throw new ChasquiError('INVALID_ARGUMENT', 'invalid device link: create a new one on the other device');
  if (await store.login())
    throw new ChasquiError('ALREADY_EXISTS', 'an account is already logged in to this store: log out first');
  await store.saveLogin({ servers: parseServers(server), handle, user, device: Number(device), secret, skipsHistory });
}

async function pendingOf(store: Store): Promise<Pending | undefined> {
  try {
    return JSON.parse((await store.note('pending')) ?? '') as Pending;
  } catch {
    return undefined;
  }
}
