// What all routes share: the OpenAPI document, tokens, errors, paging parameters, CORS and rate limits.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

import { createConfig, lintFromString } from '@redocly/openapi-core';

import { assertHas } from './harness/assertions.ts';
import { bodyOf, Client, fails, Operator } from './harness/client.ts';
import { documentText, routes, assertDocumented } from './harness/openapi.ts';
import { Server } from './harness/server.ts';
import { newAdmin, newBot, newUsers } from './harness/users.ts';

const origin = 'https://app.example.org';
const server = await Server.start({ 'http.origins': [origin] });
const admin = await newAdmin(server);
const [ana, beto] = await newUsers(server);

test('the_document_passes_the_linter', async () => {
  const config = await createConfig({ extends: ['recommended'] });
  const problems = await lintFromString({ source: documentText, absoluteRef: 'openapi.json', config });
  const findings = problems.map(({ ruleId, location }) => `${ruleId} ${location[0]?.pointer}`);
  // The callback only redirects. PushMessage describes a decrypted notification, which no route returns.
  assert.deepEqual(findings, [
    'operation-2xx-response #/paths/~1v1~1sso~1callback/get/responses',
    'no-unused-components #/components/schemas/PushMessage',
  ]);
  assert.match(documentText, /"openapi":\s*"3\.1\./);
});

test('the_document_has_every_route_of_the_route_tables', () => {
  const tables = readdirSync('../../core/api', { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('routes.h'))
    .map((path) => readFileSync(`../../core/api/${path}`, 'utf8'));
  const rows = [...tables.join('').matchAll(/X\((\w+),\s*"(\w+)",\s*"([^"]+)"/g)];
  const released = [...readFileSync('../../net/http/routes.cc', 'utf8').matchAll(/\.path = "([^"]+)"/g)];
  assert(rows.length > 0 && released.length > 0);
  for (const [, id, method, path] of rows)
    assertHas(
      routes.find(({ operationId }) => operationId === (id === 'sign_up' ? 'register' : id)),
      { method, path },
    );
  const undocumented = released
    .map(([, path = '']) => path)
    .filter((prefix) => !routes.some(({ path }) => path.startsWith(prefix)));
  assert.deepEqual(undocumented, ['/v1/connect'], 'only the WebSocket is outside the document');
});

test('the_schemas_reject_wrong_responses', async () => {
  const request = new Request(`${server.url}/v1/me`);
  const me = await ana.call('get_me');
  for (const change of [{ id: 1 }, { handle: undefined }, { surprise: true }]) {
    await assert.rejects(assertDocumented(request, Response.json({ ...me, ...change })), /violates its schema/);
  }
});

test('the_generated_client_sends_and_reads_a_message', async () => {
  const sent = await ana.generated.POST('/v1/messages', { body: { to: beto.handle, text: 'hi' } });
  assert(sent.data);
  const read = await beto.generated.GET('/v1/conversations/{conversation}/messages/{seq}', {
    params: { path: sent.data },
  });
  assert.equal(read.data?.text, 'hi');
});

test('a_wrong_token_gets_a_challenge', async () => {
  const secret = ana.token.slice(-64);
  for (const token of [
    undefined,
    'x',
    '..',
    ana.token.slice(0, -1),
    `${ana.id}.1.${'0'.repeat(64)}`,
    `${beto.id}.1.${secret}`,
    `${ana.id}.0.${secret}`,
    `0.0.${secret}`,
    `${ana.id}.4294967297.${secret}`,
  ]) {
    const response = await new Client(server, token).attempt('get_me');
    assert.equal(response.status, 401, token);
    assert.match(response.headers.get('WWW-Authenticate') ?? '', /^Bearer/);
  }
});

test('the_bearer_scheme_ignores_case_and_extra_spaces', async () => {
  const response = await new Client(server).raw('GET', '/v1/me', undefined, { Authorization: `bearer  ${ana.token}` });
  assert.equal(response.status, 200);
});

test('unknown_paths_and_methods_are_problems', async () => {
  await fails(ana.raw('GET', '/v1/mesages').then(bodyOf), 404);
  const response = await ana.raw('PUT', '/v1/me', '{}');
  assert.equal(response.status, 405);
  assert.match(response.headers.get('Allow') ?? '', /GET.*PATCH/);
});

test('a_malformed_body_is_rejected', async () => {
  const withText = (text: string): string => `{"to":"${beto.handle}","text":"${text}"}`;
  for (const body of [
    '',
    '{',
    '[]',
    'null',
    '['.repeat(10_000),
    `${withText('a')}}`,
    withText('\\ud800'),
    withText('\\u0000'),
    Buffer.from(withText('\xff'), 'latin1'),
  ]) {
    assert.equal((await ana.raw('POST', '/v1/messages', body)).status, 400, String(body).slice(0, 80));
  }
});

test('an_oversized_body_is_rejected', async () => {
  await fails(ana.send(beto.handle, 'x'.repeat(512 * 1024)), 413);
});

test('an_error_names_the_wrong_member', async () => {
  const cases: [string, unknown, string?][] = [
    ['txet', 'a'],
    ['text', 5],
    ['to', undefined],
    ['reply_to', -1],
    ['reply_to', 1.5],
    ['reply_to', 1e30],
    ['attachments', {}],
    ['attachments', [{ hash: 'xyz', size_bytes: 1 }], 'hash'],
  ];
  for (const [name, value, culprit = name] of cases) {
    const body = JSON.stringify({ to: beto.handle, text: 'a', [name]: value });
    const { detail } = await fails(ana.raw('POST', '/v1/messages', body).then(bodyOf), 400);
    assert.match(detail, new RegExp(`\\b${culprit}\\b`));
  }
});

test('every_list_rejects_bad_paging_parameters', async () => {
  await server.restart({ 'accounts.directory': true });
  const conversation = await admin.createGroup();
  const lists = routes.filter(({ parameters }) => parameters?.some(({ name }) => name === 'limit'));
  assert(lists.length > 0);
  const accepted = [];
  const bot = await newBot(new Operator(server), ['messages:read']);
  for (const { path } of lists) {
    const caller = path === '/v1/events' ? bot : admin;
    for (const query of ['limit=0', 'limit=201', 'limit=-1', 'limit=ten', 'cursor=!', 'cursor=%ff', 'page=2']) {
      const { status } = await caller.raw('GET', `${path.replace('{conversation}', conversation)}?${query}`);
      if (status !== 400) accepted.push(`${path}?${query}: ${status}`);
    }
  }
  assert.deepEqual(accepted, []);
});

test('every_route_rejects_bad_path_parameters', async () => {
  const accepted = [];
  for (const { method, path } of routes.filter((route) => route.path.includes('{'))) {
    for (const value of ['0', 'id:0', '%00%ff', '0'.repeat(32), 'f'.repeat(32), '9'.repeat(300)]) {
      const target = path.replace(/{seq}|{device}/, '1').replace(/{\w+}/g, value);
      const { status } = await admin.raw(method, target);
      if (status < 400 || status >= 500) accepted.push(`${method} ${target}: ${status}`);
    }
  }
  assert.deepEqual(accepted, []);
});

test('only_configured_origins_may_call_from_a_browser', async () => {
  const preflight = await fetch(`${server.url}/v1/me`, {
    method: 'OPTIONS',
    headers: { Origin: origin, 'Access-Control-Request-Method': 'PATCH' },
  });
  assert.match(preflight.headers.get('Access-Control-Allow-Methods') ?? '', /PATCH/);
  assert.match(preflight.headers.get('Access-Control-Allow-Headers') ?? '', /^(?=.*authorization).*idempotency-key/i);
  const allowed = await ana.raw('GET', '/v1/me', undefined, { Origin: origin });
  assert.equal(allowed.headers.get('Access-Control-Allow-Origin'), origin);
  assert.equal(allowed.headers.get('Cache-Control'), 'no-store');
  const other = await ana.raw('GET', '/v1/me', undefined, { Origin: 'https://other.example.org' });
  assert.equal(other.headers.get('Access-Control-Allow-Origin'), null);
});

test('a_script_is_limited_by_its_sends_and_not_by_looking_up_the_same_handle', async () => {
  const limited = await Server.start({
    'limits.profile': 'default',
    'limits.send_device_refill_ms': 600_000,
    'cluster.nodes_per_process': 1,
  });
  const [script, recipient] = await newUsers(limited);
  for (let i = 0; i < 60; i++) await script.send(recipient.handle, 'alert');
  const response = await script.attempt('send_message', { to: recipient.handle, text: 'one too many' });
  const { retry_after_ms = 0 } = await fails(bodyOf(response), 429);
  assert.equal(response.headers.get('Retry-After'), String(Math.ceil(retry_after_ms / 1000)));
  assert.equal((await recipient.texts(script.handle)).length, 60);
});
