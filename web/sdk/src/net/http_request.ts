// Sends one JSON request to the HTTP API. Only a request that is safe to repeat is retried.
import { problemOf } from '../base/error.js';
import { jsonOf } from './ask.js';
import { Backoff } from './retry.js';
import type { Servers } from './servers.js';

export const httpMethods = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'] as const;

export interface CallOptions {
  /** The request body, which is sent as JSON. */
  body?: object;
  query?: Record<string, string | number | boolean | undefined>;
  /** Lets the SDK retry the call for 10 seconds, like a `GET`. Pass a key only to routes that support it. */
  idempotencyKey?: string;
}
export interface HttpRequest extends CallOptions {
  method: (typeof httpMethods)[number];
  path: string;
}

const responseMsMax = 30_000;
const turnMsMax = 10_000;
const retryMsMax = 10_000;

// Resolves with the response's JSON, or with undefined for 204.
export async function sendRequest<Result>(
  servers: Servers,
  request: HttpRequest,
  authorization?: string,
): Promise<Result> {
  const { method, path, body, query = {}, idempotencyKey } = request;
  // React Native's URL loses changes to `searchParams`.
  const [, route = '', given] = /^([^?#]*)\??([^#]*)/.exec(path) ?? [];
  const parameters = new URLSearchParams(given);
  for (const [name, value] of Object.entries(query)) if (value !== undefined) parameters.set(name, String(value));
  const search = parameters.toString();
  const headers = {
    ...(body && { 'Content-Type': 'application/json' }),
    ...(authorization && { Authorization: authorization }),
    ...(idempotencyKey && { 'Idempotency-Key': idempotencyKey }),
  };
  const init = { method, headers, body: JSON.stringify(body) };
  const attempt = async (server: string): Promise<Result> => {
    const response = await servers.http[authorization ? 'askWithToken' : 'ask'](
      server,
      search ? `${route}?${search}` : route,
      init,
      responseMsMax,
    );
    if (!response.ok) throw await problemOf(response);
    return (response.status === 204 ? undefined : await jsonOf(server, response)) as Result;
  };
  if (method !== 'GET' && !idempotencyKey) return attempt(await servers.http.chooseForOneAttempt());
  return new Backoff(retryMsMax).run(async () => attempt(await servers.http.choose()));
}

// For a request that uses up its password, code or link. After a lost response, a repetition would be refused.
export function postOnce(servers: Servers, path: string, body: object): Promise<Record<string, unknown>> {
  return sendRequest(servers, { method: 'POST', path, body });
}

// For a request that is safe to repeat. Makes up to one attempt per server, without pauses.
export async function postToAny(servers: Servers, path: string, body: object): Promise<Record<string, unknown>> {
  const init = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
  let failure: unknown;
  for (const server of new Set([await servers.http.choose(), ...servers.all])) {
    try {
      const response = await servers.http.ask(server, path, init, turnMsMax);
      if (response.ok) return await jsonOf(server, response);
      failure = await problemOf(response);
      if (response.status < 500) break;
    } catch (error) {
      failure = error;
    }
  }
  throw failure;
}
