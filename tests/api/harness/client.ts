// Calls operations by ID through the generated client. Every response is validated against the OpenAPI document.
import assert from 'node:assert/strict';

import createClient from 'openapi-fetch';

import { until } from '../../harness/node/until.mjs';
import type { components, operations, paths } from '../gen/api.ts';
import { assertDocumented, type OperationId, routes } from './openapi.ts';
import type { Server } from './server.ts';

export type Schemas = components['schemas'];

type Present<T> = [NonNullable<T>] extends [never] ? unknown : NonNullable<T>;
type Json<T> = T extends { content: { 'application/json': infer Body } } ? Body : never;
type Success<Responses> = Responses[keyof Responses & (200 | 201)];

// The path parameters, query parameters and body members of an operation, in one object.
export type Input<Id extends OperationId> = object &
  Present<operations[Id]['parameters']['path']> &
  Present<operations[Id]['parameters']['query']> &
  Present<Json<operations[Id]['requestBody']>>;
export type Output<Id extends OperationId> = Present<Json<Success<operations[Id]['responses']>>>;
type Item<Id extends OperationId> = Output<Id> extends { items: (infer T)[] } ? T : never;

export class ApiError extends Error {
  constructor(
    readonly status: number,
    readonly problem: Schemas['Problem'],
  ) {
    super(`the server returned ${status} ${JSON.stringify(problem)}`);
  }
}

// Asserts that a call fails with `status` and, if you pass one, with `reason`.
export async function fails(call: Promise<unknown>, status: number, reason?: string): Promise<Schemas['Problem']> {
  const result = await call.catch((error: unknown) => (error instanceof ApiError ? error : assert.ifError(error)));
  assert(result instanceof ApiError, `expected status ${status}, but the call returned ${JSON.stringify(result)}`);
  assert.equal(result.status, status, `expected status ${status}, but ${result.message}`);
  if (reason) assert.equal(result.problem.reason, reason, `expected ${reason}, but ${result.message}`);
  return result.problem;
}

// Returns the JSON body of a successful response, and throws ApiError otherwise.
export async function bodyOf<T>(response: Response): Promise<T> {
  const body: unknown = response.headers.get('Content-Type')?.includes('json') ? await response.json() : undefined;
  if (response.status >= 400) throw new ApiError(response.status, body as Schemas['Problem']);
  return body as T;
}

export class Client {
  readonly generated;

  constructor(
    readonly server: Server,
    readonly token?: string,
  ) {
    this.generated = createClient<paths>({ baseUrl: server.url, fetch: (request) => this.#send(request) });
  }

  // The same caller at another node.
  at(server: Server): Client {
    return new Client(server, this.token);
  }

  protected transport(request: Request): Promise<Response> {
    if (this.token) request.headers.set('Authorization', `Bearer ${this.token}`);
    return fetch(request, { redirect: 'manual' });
  }

  // Retries 503, which any request can get during an election or on an overloaded machine.
  #send(request: Request): Promise<Response> {
    return until(`${request.method} ${request.url} is available`, async () => {
      const response = await this.transport(request.clone());
      await assertDocumented(request, response);
      if (response.status !== 503) return response;
      console.log(`retrying ${request.method} ${request.url}: ${await response.text()}`);
    });
  }

  // Sends a request as it is, for files and malformed input.
  raw(method: string, target: string, body?: BodyInit, headers: Record<string, string> = {}): Promise<Response> {
    return this.#send(new Request(new URL(target, this.server.url), { method, body, headers }));
  }

  // Returns the response, whatever its status.
  attempt<Id extends OperationId>(id: Id, input?: Input<Id>, idempotencyKey?: string): Promise<Response> {
    return this.attemptAny(id, input, idempotencyKey);
  }

  // For a loop over all operations, because the union of their inputs is too large for the compiler.
  async attemptAny(id: OperationId, input?: object, idempotencyKey?: string): Promise<Response> {
    const route = routes.find(({ operationId }) => operationId === id);
    assert(route, `the document has no operation ${id}`);
    const parts: Record<string, Record<string, unknown>> = { header: { 'Idempotency-Key': idempotencyKey } };
    for (const [name, value] of Object.entries(input ?? {})) {
      const location = route.parameters?.find((parameter) => parameter.name === name)?.in ?? 'body';
      (parts[location] ??= {})[name] = value;
    }
    const { body, ...params } = parts;
    // The signature of this method has checked the types. The route is known only at run time.
    const request = this.generated.request as unknown as (
      method: string,
      path: string,
      options: object,
    ) => Promise<{ response: Response; error?: unknown }>;
    const { response, error } = await request(route.method, route.path, { params, body, parseAs: 'stream' });
    return error ? new Response(JSON.stringify(error), response) : response;
  }

  async call<Id extends OperationId>(id: Id, input?: Input<Id>, idempotencyKey?: string): Promise<Output<Id>> {
    return await bodyOf(await this.attempt(id, input, idempotencyKey));
  }

  async pages<Id extends OperationId>(id: Id, input?: Input<Id>): Promise<Output<Id>[]> {
    const pages: Output<Id>[] = [];
    let cursor: string | undefined;
    do {
      assert(pages.length < 1000, `the cursor of ${id} never ends`);
      const page = await this.call(id, Object.assign({ cursor }, input));
      pages.push(page);
      cursor = (page as { next_cursor?: string }).next_cursor;
    } while (cursor);
    return pages;
  }

  // Returns the items of all pages.
  async list<Id extends OperationId>(id: Id, input?: Input<Id> & { limit?: number }): Promise<Item<Id>[]> {
    const pages = (await this.pages(id, input)) as { items: Item<Id>[] }[];
    for (const { items } of pages) assert(items.length <= (input?.limit ?? 50), `a page has ${items.length} items`);
    return pages.flatMap(({ items }) => items);
  }

  // Returns the texts of a conversation's messages, oldest first.
  async texts(conversation: string): Promise<string[]> {
    const events = await this.list('list_messages', { conversation, after: 0 });
    return events.flatMap(({ type, text }) => (type === 'message' && text ? [text] : []));
  }
}

// Calls the API through the local admin socket.
export class Operator extends Client {
  protected override async transport(request: Request): Promise<Response> {
    const { pathname, search } = new URL(request.url);
    const line = `api ${request.method} ${pathname}${search} ${await request.text()}`.trim();
    const { status, body } = JSON.parse(await this.server.command(line)) as { status: number; body: unknown };
    if (body === null) return new Response(null, { status });
    // The socket has no headers.
    const errorHeaders = { 'Content-Type': 'application/problem+json', 'Retry-After': '1' };
    return Response.json(body, { status, headers: status >= 400 ? errorHeaders : {} });
  }
}
