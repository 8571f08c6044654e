// The server accepts each bound that its OpenAPI document states for a request, and refuses the next value.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { bodyOf, Client, Operator } from './harness/client.ts';
import { Endpoint } from './harness/endpoint.ts';
import type { OperationId } from './harness/openapi.ts';
import { codeOf } from './harness/routes.ts';
import { Server } from './harness/server.ts';
import { allScopes, newAdmin, newBot, newHandle, newUser, password } from './harness/users.ts';

interface Schema {
  $ref?: string;
  type?: string;
  enum?: string[];
  properties?: Record<string, Schema>;
  required?: string[];
  items?: Schema;
  default?: unknown;
  minimum?: number;
  maximum?: number;
  minItems?: number;
  maxItems?: number;
  minLength?: number;
  maxLength?: number;
  'x-min-bytes'?: number;
  'x-max-bytes'?: number;
}
interface Operation {
  operationId: OperationId;
  tags: string[];
  parameters?: { name?: string; required?: boolean; schema?: Schema }[];
  requestBody?: { content: Record<string, { schema: Schema } | undefined> };
}
interface Document {
  paths: Record<string, Record<string, Operation>>;
  components: { schemas: Record<string, Schema> };
}

// Push and single sign-on are off, so their routes check nothing but the limits.
const endpoint = await Endpoint.start();
const server = await Server.start({
  'limits.message_bytes_max': 5000,
  'limits.handle_bytes_max': 20,
  'push.enabled': false,
  'outbound.allow': [endpoint.origin],
});
const document = (await (await new Client(server).raw('GET', '/v1/openapi.json')).json()) as Document;
const operator = new Operator(server);
const [admin, other] = [await newAdmin(server), await newUser(server)];
const [bot, idleBot] = [await newBot(operator, allScopes), await newBot(operator)];
const message = await admin.send(await admin.createGroup(bot), 'hello');

const resolve = (schema: Schema): Schema => document.components.schemas[schema.$ref?.split('/').pop() ?? ''] ?? schema;
const letters = (count: number) => randomBytes(count).toString('hex').slice(0, count);
const url = `${endpoint.origin}/`;

// Valid values, by the name of their field.
const samples: Record<string, () => unknown> = {
  conversation: () => message.conversation,
  to: () => other.handle,
  seq: () => message.seq,
  user: () => idleBot.handle,
  users: () => [other.handle],
  members: () => [other.handle],
  handle: newHandle,
  password: () => password,
  new_password: () => password,
  hash: () => letters(64),
  secret_hash: () => letters(64),
  options: () => Array.from({ length: 12 }, () => 'a'),
  votes: () => [0],
  time_zone: () => 'America/Lima',
  days: () => ['mon'],
  start: () => '22:00',
  end: () => '07:00',
  scopes: () => ['files'],
  url: () => url,
};

function sampleOf(reference: Schema, name: string): unknown {
  const { type, properties = {}, required = [], items, ...schema } = resolve(reference);
  if (samples[name]) return samples[name]();
  if (items) return [sampleOf(items, '')];
  if (type === 'integer') return 1;
  if (type === 'boolean') return false;
  if (type !== 'object') return schema.enum?.[0] ?? letters(Math.max(schema.minLength ?? 0, 16));
  const needed = Object.entries(properties).filter(([key, { minItems }]) => required.includes(key) || minItems);
  return Object.fromEntries(needed.map(([key, member]) => [key, sampleOf(member, key)]));
}

interface Trial {
  label: string;
  value: unknown;
  isValid: boolean;
}

// Yields values for `schema` that are valid except, possibly, for one member at or beyond one of its bounds.
function* trialsOf(reference: Schema, name: string): Generator<Trial> {
  const schema = resolve(reference);
  const { properties, items } = schema;
  const item = items && (sampleOf(schema, name) as unknown[])[0];
  function* around(keyword: keyof Schema, make: (size: number) => unknown): Generator<Trial> {
    const bound = schema[keyword];
    if (typeof bound !== 'number') return;
    // A minimum of 0 only says that the type is unsigned.
    if (bound !== 0) yield { label: `${name} at ${keyword}`, value: make(bound), isValid: true };
    yield {
      label: `${name} beyond ${keyword}`,
      value: make(bound + (keyword.includes('min') ? -1 : 1)),
      isValid: false,
    };
  }
  // A few random digits can be a password that is too easy to guess.
  const start = name === 'url' ? url : name.endsWith('password') ? 'xQ7!w' : '';
  const text = (size: number) => start + letters(Math.max(0, size - start.length));
  for (const keyword of ['minimum', 'maximum'] as const) yield* around(keyword, (size) => size);
  for (const keyword of ['minItems', 'maxItems'] as const)
    yield* around(keyword, (size) => Array<unknown>(size).fill(item));
  yield* around(schema['x-min-bytes'] ? 'x-min-bytes' : 'minLength', text);
  yield* around('maxLength', text);
  if (schema['x-max-bytes'])
    yield { label: `${name} beyond x-max-bytes`, value: `${text(schema['x-max-bytes'] - 1)}ñ`, isValid: false };
  for (const trial of items ? trialsOf(items, `an item of ${name}`) : [])
    yield { ...trial, value: [trial.value, ...(sampleOf(schema, name) as unknown[]).slice(1)] };
  for (const [key, member] of Object.entries(properties ?? {})) {
    for (const trial of trialsOf(member, key))
      yield { ...trial, value: { ...(sampleOf(schema, name) as object), [key]: trial.value } };
  }
}

// The parameters and the members of the body, as one object.
function inputOf({ parameters = [], requestBody }: Operation): Schema {
  const body = requestBody?.content['application/json']?.schema;
  const input = { type: 'object', properties: { ...body?.properties }, required: [...(body?.required ?? [])] };
  for (const { name, required, schema } of parameters) {
    if (!name || !schema || name === 'Idempotency-Key') continue;
    input.properties[name] = schema;
    if (required) input.required.push(name);
  }
  return input;
}

async function attempt(id: OperationId, value: unknown): Promise<string> {
  const input = value as { text?: string; link_preview?: { url: string }; user?: string; q?: string };
  if (id === 'search_messages') input.q ??= 'hello';
  if (id === 'send_message') input.text ??= input.link_preview?.url ?? 'hi';
  if (id === 'create_report') input.user = other.handle;
  const code = await codeOf(admin.attemptAny(id, input).then(bodyOf));
  return code === 'PERMISSION_DENIED' ? codeOf(bot.attemptAny(id, input).then(bodyOf)) : code;
}

// No token is valid for the cluster operations, and SCIM has conventions of its own.
const operations = Object.values(document.paths)
  .flatMap((methods) => Object.values(methods))
  .filter(({ tags }) => !tags.includes('Cluster') && !tags.includes('SCIM'));
const schemaOf = (id: OperationId, name: string) =>
  inputOf(operations.find(({ operationId }) => operationId === id) ?? assert.fail(id)).properties?.[name];

for (const operation of operations) {
  const trials = [...trialsOf(inputOf(operation), '')];
  if (trials.length === 0) continue;
  test(`${operation.operationId}_has_the_limits_of_its_schema`, async () => {
    const mismatches = [];
    for (const { label, value, isValid } of trials) {
      const code = await attempt(operation.operationId, value);
      if ((code !== 'INVALID_ARGUMENT') !== isValid) mismatches.push(`${label}: ${code}`);
    }
    assert.deepEqual(mismatches, []);
  });
}

test('the_document_states_the_configured_limits', () => {
  assert.equal(schemaOf('send_message', 'text')?.maxLength, 5000);
  assert.equal(schemaOf('create_user', 'handle')?.maxLength, 20);
  assert.equal(schemaOf('list_users', 'limit')?.maximum, 200);
  assert.equal(schemaOf('add_members', 'users')?.maxItems, 1023);
});

test('an_absent_member_gets_the_documented_default', async () => {
  const { max_uses, created_ms, expires_ms } = await admin.call('create_invitation');
  assert.equal(max_uses, schemaOf('create_invitation', 'max_uses')?.default);
  assert.equal((expires_ms - created_ms) / 1000, schemaOf('create_invitation', 'expires_in_s')?.default);
});
