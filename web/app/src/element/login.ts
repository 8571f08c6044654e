// Logs an element in. Elements that get tokens of the same guest share one account.
//
// An element that appears later asks for a token of its own, because the application's user may have changed.
import { Account, ChasquiError, type TokenProvider } from '@chasqui/client';

import { loadClient } from '../client.js';
import { inBackground } from '../in_background.js';

const lingerMs = 1_000; // A framework often removes an element and adds another.

export interface Lease {
  account: Account;
  release: () => void;
}

// The application has refused for a reason that a retry would not change.
export class RefusedError extends Error {}

const users = new Map<Account, number>();
const origins = new WeakMap<Account, string>();
const openings = new Map<unknown, Promise<Account | undefined>>();
let lastLogin: Promise<unknown> = Promise.resolve();

// 401 and 403 mean that the user is not logged in to the application.
export function providerAt(url: string): TokenProvider {
  return async () => {
    const response = await fetch(url, {
      method: 'POST',
      credentials: 'include',
      headers: { Accept: 'application/json' },
    });
    if (response.status === 401 || response.status === 403) return null;
    if (!response.ok) throw new Error(`POST ${url} has failed with status ${String(response.status)}`);
    const { token } = (await response.json().catch(() => ({}))) as { token?: unknown };
    if (typeof token !== 'string')
      throw new RefusedError(`POST ${url} must respond with the JSON of POST /v1/embedded/logins, which has "token"`);
    return token;
  };
}

// Resolves to undefined if the provider has no token. Concurrent calls with the same `url` share one request to it.
export async function lease(server: string, provider: TokenProvider, url?: string): Promise<Lease | undefined> {
  const key = url === undefined ? {} : `${server} ${url}`;
  const opening = openings.get(key) ?? open(server, provider).finally(() => openings.delete(key));
  openings.set(key, opening);
  const account = await opening;
  if (!account) return undefined;
  users.set(account, (users.get(account) ?? 0) + 1);
  const release = (): void => {
    const remaining = (users.get(account) ?? 1) - 1;
    if (remaining > 0) return void users.set(account, remaining);
    users.delete(account);
    inBackground(account.close());
  };
  return { account, release: () => void setTimeout(release, account.ended ? 0 : lingerMs) };
}

async function open(server: string, provider: TokenProvider): Promise<Account | undefined> {
  const [, first] = await Promise.all([loadClient().then(() => inBackground(Account.load())), provider()]);
  if (first === null || first === undefined) return undefined;
  const tokens = [first];
  // One at a time, so that the second element of a page finds the account of the first.
  const login = lastLogin.then(() => openShared(server, () => tokens.pop() ?? provider()));
  lastLogin = Promise.allSettled([login]);
  return login;
}

async function openShared(server: string, token: TokenProvider): Promise<Account> {
  const opened = await Account.loginEmbedded({ server, token, recentFirst: true });
  const isSame = (one: Account): boolean => !one.ended && one.me.id === opened.me.id && origins.get(one) === server;
  const account = [...users.keys()].find(isSame) ?? opened;
  if (account !== opened) inBackground(opened.close({ timeoutMs: 0 }));
  origins.set(account, server);
  users.set(account, users.get(account) ?? 0);
  return account;
}

// An application often logs its user out on the server first, so the page no longer knows who that was.
export async function logOutStoredGuests(onError: (error: unknown) => void): Promise<void> {
  await loadClient();
  for (const { name = '' } of await indexedDB.databases()) {
    const store = /^chasqui\/(chasqui-guest-\d+)$/.exec(name)?.[1];
    if (!store) continue;
    await Account.open({ store, recentFirst: true })
      .then((account) => account.logOut())
      .catch(onError);
    await Account.forget({ store });
  }
}

export function isPermanent(error: unknown): boolean {
  const codes = ['INVALID_ARGUMENT', 'PERMISSION_DENIED'];
  return (
    error instanceof RefusedError || !isSecureContext || (error instanceof ChasquiError && codes.includes(error.code))
  );
}
