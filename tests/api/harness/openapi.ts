// Reads the served OpenAPI document, and validates responses against it.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

import { Ajv2020 } from 'ajv/dist/2020.js';

import type { operations } from '../gen/api.ts';

export type OperationId = keyof operations;

interface Reference {
  $ref?: string;
}
interface OperationObject {
  operationId: OperationId;
  parameters?: (Reference & { name: string; in: string })[];
  requestBody?: { content: Record<string, object> };
  responses: Record<string, Reference & { content?: Record<string, { schema?: Reference }> }>;
}
export interface Route extends OperationObject {
  method: string;
  path: string;
}
interface Document {
  paths: Record<string, Record<string, OperationObject>>;
  components: Record<string, Record<string, object>>;
}

export const documentText = readFileSync('gen/openapi.json', 'utf8');
const document = JSON.parse(documentText) as Document;

// Clients must accept new members, but the server under test must not send any that it does not document.
for (const schema of Object.values(document.components['schemas'] ?? {})) {
  if ('properties' in schema) Object.assign(schema, { additionalProperties: false });
}
const ajv = new Ajv2020({ strict: false, validateFormats: false, validateSchema: false }).addSchema(document, 'api');

function resolve<T extends Reference>(value: T): T {
  if (!value.$ref) return value;
  const [, , section = '', name = ''] = value.$ref.split('/');
  return document.components[section]?.[name] as T;
}

export const routes: Route[] = Object.entries(document.paths).flatMap(([path, methods]) =>
  Object.entries(methods).map(([method, operation]) => ({
    ...operation,
    parameters: operation.parameters?.map(resolve),
    method: method.toUpperCase(),
    path,
  })),
);

export function assertMatchesSchema(schema: Reference, value: unknown): void {
  const validate = schema.$ref ? ajv.getSchema(`api${schema.$ref}`) : ajv.compile(schema);
  assert(validate, `the document lacks ${schema.$ref}`);
  assert(validate(value), `${JSON.stringify(value)} violates its schema: ${JSON.stringify(validate.errors)}`);
}

// Fails unless the document describes this response's status, media type and body.
export async function assertDocumented(request: Request, response: Response): Promise<void> {
  const { pathname } = new URL(request.url);
  const { status, headers } = response;
  const text = await response.clone().text();
  const label = `${request.method} ${pathname} returned ${status} ${text.slice(0, 300)}`;
  const route = routes.find(
    ({ method, path }) =>
      method === request.method && new RegExp(`^${path.replace(/{\w+}/g, '[^/]+')}$`).test(pathname),
  );
  if (!route) {
    assert(status === 404 || status === 405, `undocumented route: ${label}`);
    return assertMatchesSchema({ $ref: '#/components/schemas/Problem' }, JSON.parse(text));
  }

  const fallback =
    status >= 400 ? (route.responses[`${Math.floor(status / 100)}XX`] ?? route.responses['default']) : undefined;
  const documented = route.responses[status] ?? fallback;
  assert(documented, `undocumented status: ${label}`);
  if (status === 503) assert(headers.has('Retry-After'), `no Retry-After: ${label}`);
  const { content } = resolve(documented);
  if (!content || request.method === 'HEAD') return assert.equal(text, '', `undocumented body: ${label}`);

  const type = headers.get('Content-Type')?.split(';')[0] ?? '';
  const media = content[type] ?? content['*/*'];
  assert(media, `undocumented media type "${type}": ${label}`);
  if (media.schema) assertMatchesSchema(media.schema, type.endsWith('json') ? JSON.parse(text) : text);
}
