// Calls the HTTP API with the login that the chat has stored in this browser, and tracks whether it is still valid.
import { signal } from '@preact/signals';

import { result } from '../../../sdk/src/storage/database.js';
import { asError, ChasquiError, problemOf } from '../../../sdk/src/base/error.js';
import { sendRequest, type CallOptions, type HttpRequest } from '../../../sdk/src/net/http_request.js';
import type { Login } from '../../../sdk/src/platform.js';
import { Servers } from '../../../sdk/src/net/servers.js';
import { authorization } from '../../../sdk/src/net/authorization.js';
import { errorText } from './format.js';
import { goToLogin } from './route.js';
import type { Account, ServerSettings, User } from './types.js';

export interface Session {
  me: Account;
  settings: ServerSettings;
}
type Access =
  { kind: 'checking' | 'logged out' } | { kind: 'failed'; error: string } | ({ kind: 'logged in' } & Session);

export const access = signal<Access>({ kind: 'checking' });

const servers = new Servers([location.origin]);

// Opening the store through the SDK would displace the chat's tab. The chat can replace or remove the login at any
// time, so it is read again for each request.
async function readLogin(): Promise<Login | undefined> {
  const request = indexedDB.open('chasqui/me');
  request.onupgradeneeded = () => request.transaction?.abort(); // Only the chat may create the database.
  let database: IDBDatabase | undefined;
  try {
    database = await result(request);
    return (await result(database.transaction('notes').objectStore('notes').get('login'))) as Login | undefined;
  } catch (error) {
    if (request.error?.name === 'AbortError') return undefined;
    throw error;
  } finally {
    database?.close();
  }
}

export async function checkAccess(): Promise<void> {
  try {
    const login = await readLogin();
    if (!login) return goToLogin();
    const [me, settings] = await Promise.all([
      sendRequest<Account>(servers, { method: 'GET', path: '/v1/me' }, authorization(login)),
      sendRequest<ServerSettings>(servers, { method: 'GET', path: '/v1/settings' }),
    ]);
    access.value = { kind: 'logged in', me, settings };
  } catch (error) {
    if (asError(error).code === 'UNAUTHENTICATED') access.value = { kind: 'logged out' };
    else if (access.value.kind !== 'logged in') access.value = { kind: 'failed', error: errorText(error) };
  }
}

async function withToken<Result>(send: (header: string) => Promise<Result>): Promise<Result> {
  try {
    const login = await readLogin();
    if (!login) throw new ChasquiError('UNAUTHENTICATED', 'you are logged out: log in again');
    return await send(authorization(login));
  } catch (error) {
    if (['UNAUTHENTICATED', 'PERMISSION_DENIED'].includes(asError(error).code)) void checkAccess();
    throw error;
  }
}

// Retries transient failures for a few seconds.
export function get<Result>(path: string, query?: CallOptions['query']): Promise<Result> {
  return withToken((header) => sendRequest(servers, { method: 'GET', path, query }, header));
}

// Sends a change once, without retries.
export function send<Result = void>(method: HttpRequest['method'], path: string, body?: object): Promise<Result> {
  return withToken((header) => sendRequest(servers, { method, path, body }, header));
}

// Sends a single GET and returns the successful response, which stays out of the browser's cache.
export function fetchOnce(path: string, signal: AbortSignal): Promise<Response> {
  return withToken(async (header) => {
    const response = await fetch(path, { headers: { Authorization: header }, cache: 'no-store', signal }).catch(() => {
      throw new ChasquiError('UNAVAILABLE', `cannot reach ${location.origin}: check your connection`);
    });
    if (!response.ok) throw await problemOf(response);
    return response;
  });
}

// Requests name an account by its ID, which never passes to another person.
export const userPath = ({ id }: User): string => `/v1/admin/users/id:${id}`;
export const botPath = ({ id }: User): string => `/v1/admin/bots/id:${id}`;
