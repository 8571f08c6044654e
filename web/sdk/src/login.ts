// A device gets its login: accounts over HTTP (docs/reference/protocol.md).
//
// The secret is drawn and kept before the first call, and the same one goes into a repeated call: a lost answer costs
// nothing.
import { platform } from '#platform';
import { fromHex, toHex } from './bytes.js';
import { Core } from './core.js';
import { asError, ChasquiError } from './error.js';
import type { Store } from './platform.js';
import { Backoff } from './retry.js';
import { parseServers, post, Servers, UnreachableError } from './servers.js';

export interface RegisterOptions {
  server?: string | string[]; // one or several of a cluster; in a page its own, if it is not said
  handle: string; // 3 to 32 of a-z 0-9 _ .
  password: string;
  deviceName?: string;
  store: string;
}
export interface LoginOptions extends RegisterOptions {
  skipHistory?: boolean; // Emits no events for the messages that were sent before this login.
  endsDevice?: number; // of the ten that an account may have: logs it out for this one
}
export interface LinkedOptions {
  link: string;
  store: string;
  deviceName?: string;
  skipHistory?: boolean;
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
  const present = await store.login();
  if (present) {
    throw new ChasquiError(
      'ALREADY_EXISTS',
      `@${present.handle} is already logged in to store "${options.store}": call Account.open(), or use another store`,
    );
  }
  const servers = new Servers(parseServers(options.server));
  const core = await Core.load(await platform.module());
  const handle = core.foldHandle(options.handle);
  if (handle === undefined) {
    throw new ChasquiError(
      'INVALID_ARGUMENT',
      `invalid username "${options.handle}": use 3 to 32 characters from a-z, 0-9, "_" and ".", with no "." at an end`,
    ).during('handle');
  }
  const asked = { kind, handle, servers: servers.all.join(',') };
  const before = await pendingOf(store);
  const isSame = before && before.kind === kind && before.handle === handle && before.servers === asked.servers;
  const secret = (isSame ? fromHex(before.secret) : undefined) ?? platform.random(secretBytes);
  await store.saveNote('pending', JSON.stringify({ ...asked, secret: toHex(secret) } satisfies Pending));
  const body = {
    handle,
    password: options.password,
    device_name: options.deviceName ?? platform.name,
    secret_hash: toHex(core.hashOf(secret)),
    ...(options.endsDevice === undefined ? {} : { ends_device: options.endsDevice }),
  };
  const giveUp = new AbortController();
  let unreachable = 0;
  const attempts = new Backoff(loginRetryMs, giveUp.signal).run(() =>
    post(servers, `/v1/${kind}`, body).catch((error: unknown) => {
      if (error instanceof UnreachableError && ++unreachable === unreachableAttemptsMax) giveUp.abort();
      throw error;
    }),
  );
  const answer = await attempts.catch(async (error: unknown) => {
    // Refused for good: the secret was not taken.
    if (!passing.includes(asError(error).code)) await store.saveNote('pending', '{}');
    throw error;
  });
  const { user, device } = answer;
  if (typeof user !== 'string' || !/^\d+$/.test(user) || typeof device !== 'number') {
    throw new ChasquiError(
      'INTERNAL',
      `unexpected response from ${servers.current}: check that it is a Chasqui server`,
    );
  }
  await store.saveLogin({
    servers: [...servers.all],
    handle,
    user,
    device,
    secret: toHex(secret),
    skipsHistory: options.skipHistory,
  });
  await store.saveNote('pending', '{}');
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
