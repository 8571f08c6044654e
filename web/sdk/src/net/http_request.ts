// Sends one JSON request to the HTTP API. Only a request that is safe to repeat is retried or fails over.
import { problemOf } from '../base/error.js';
import { Backoff } from './retry.js';
import { ask, jsonOf, Servers } from './servers.js';

export const httpMethods = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'] as const;

export interface CallOptions {
  body?: object;
  query?: Record<string, string | number | boolean | undefined>;
  idempotencyKey?: string;
}
export interface HttpRequest extends CallOptions {
  method: (typeof httpMethods)[number];
  path: string;
}

const responseMsMax = 30_000;
const retryMsMax = 10_000;

// Resolves with the response's JSON, or with undefined for 204.
export async function sendRequest<Result>(
  servers: Servers,
  request: HttpRequest,
  authorization?: string,
): Promise<Result> {
  const { method, path, body, query = {}, idempotencyKey } = request;
  const target = new URL(path, servers.current);
  for (const [name, value] of Object.entries(query))
    if (value !== undefined) target.searchParams.set(name, String(value));
  const headers = {
    ...(body && { 'Content-Type': 'application/json' }),
    ...(authorization && { Authorization: authorization }),
    ...(idempotencyKey && { 'Idempotency-Key': idempotencyKey }),
  };
  const init = { method, headers, body: JSON.stringify(body) };
  // A copy, because a failure here must not move the WebSocket to another server.
  const candidates = new Servers([...new Set([servers.current, ...servers.all])]);
  const attempt = async (): Promise<Result> => {
    const server = candidates.current;
    candidates.next();
    const response = await ask(server, target.pathname + target.search, init, responseMsMax);
    if (!response.ok) throw await problemOf(response);
    return (response.status === 204 ? undefined : await jsonOf(server, response)) as Result;
  };
  return method === 'GET' || idempotencyKey ? new Backoff(retryMsMax).run(attempt) : attempt();
}
