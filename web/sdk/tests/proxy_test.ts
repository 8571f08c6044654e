// The SDK behind a reverse proxy that fails in the ways that real ones do.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, beforeEach, test } from 'node:test';

import { Account, type Message, type SharedFile } from '@chasqui/client';

import { HttpProxy } from '../../../tests/harness/proxy/http_proxy.mjs';
import { parseServers } from '../src/net/servers.js';
import { password, Server } from './server.js';

const options = { timeout: 120_000 };
let server: Server;
let proxy: HttpProxy;
let beto: Account;

async function register(handle: string, url = proxy.url): Promise<Account> {
  return server.use(await Account.register({ server: url, handle, password, store: server.store(handle) }));
}
async function send(from: Account, bytes: Uint8Array): Promise<Message> {
  return (await from.conversation('beto')).send('', { files: [bytes] });
}
// Sends a random file to beto, who downloads and compares it.
async function transfer(from: Account, sizeBytes: number): Promise<SharedFile> {
  const bytes = randomBytes(sizeBytes);
  const received = beto.once('message', ({ content }) => content.kind === 'files');
  await (await send(from, bytes)).until('accepted');
  const { content } = await received;
  assert(content.kind === 'files' && content.files[0]);
  assert(bytes.equals(await content.files[0].bytes()));
  return content.files[0];
}

before(async () => {
  server = await Server.start();
  proxy = await HttpProxy.start(server.url);
  beto = await register('beto');
});
beforeEach(() => {
  proxy.clear();
});
after(async () => {
  await server.stop();
  proxy.stop();
});

test('sign_up_and_login_survive_proxy_errors_and_create_one_device_each', options, async () => {
  proxy.inject('POST /v1/accounts', 502, 'cut', 503);
  const ana = await register('ana');
  proxy.inject('POST /v1/login', 504, 'reset', 'cut');
  server.use(await Account.login({ server: proxy.url, handle: 'ana', password, store: server.store('ana2') }));
  assert.equal((await ana.devices()).length, 2);
});

test('login_gives_up_soon_without_any_response', options, async () => {
  proxy.inject('POST /v1/login', 'reset', 'reset', 'reset');
  const login = { server: proxy.url, handle: 'beto', password, store: server.store('unreachable') };
  await assert.rejects(Account.login(login), { name: 'ChasquiError', code: 'UNAVAILABLE' });
  assert.equal(proxy.seen('POST /v1/login').length, 3);
});

test('a_wrong_password_is_not_retried', options, async () => {
  const login = { server: proxy.url, handle: 'beto', password: `${password}!`, store: server.store('wrong') };
  await assert.rejects(Account.login(login), { code: 'UNAUTHENTICATED' });
  assert.equal(proxy.seen('POST /v1/login').length, 1);
});

test('an_upload_resumes_after_proxy_errors', options, async () => {
  proxy.inject('PATCH', undefined, 502, undefined, 'reset', undefined, 409);
  proxy.inject('HEAD', 503, 504);
  await transfer(await register('resumes'), 3_000_000);
  assert.equal(proxy.seen('POST /v1/uploads').length, 1);
});

test('a_lost_upload_restarts', options, async () => {
  proxy.inject('PATCH', undefined, 404, 503);
  proxy.inject('HEAD', 404);
  await transfer(await register('restarts'), 600_000);
  assert.equal(proxy.seen('POST /v1/uploads').length, 3);
});

test('an_upload_that_is_always_lost_fails_and_does_not_block_later_text', options, async () => {
  proxy.rule = ({ line }) => (line.startsWith('PATCH') ? 404 : undefined);
  const file = await send(await register('lost'), randomBytes(1_000));
  const text = file.conversation.send('after the file');
  await assert.rejects(file.until('accepted'), /lost the upload 7 times/);
  await text.until('accepted');
  const times = proxy.seen('POST /v1/uploads').map(({ timeMs }) => timeMs);
  assert.equal(times.length, 7);
  assert(Math.max(...times) - Math.min(...times) > 6_000);
});

test('chunks_shrink_to_a_proxys_limit_which_is_remembered', options, async () => {
  const account = await register('limited');
  proxy.rule = ({ bodyBytes }) => (bodyBytes > 100_000 ? 413 : undefined);
  await transfer(account, 1_000_000);
  await transfer(account, 1_000_000);
  const sizes = proxy.seen('PATCH').map(({ bodyBytes }) => bodyBytes);
  assert.deepEqual(
    sizes.filter((size) => size > 100_000),
    [262_144, 131_072],
  );
});

test('chunks_shrink_if_a_proxy_resets_large_requests', options, async () => {
  proxy.rule = ({ bodyBytes }) => (bodyBytes > 100_000 ? 'reset' : undefined);
  await transfer(await register('resets'), 1_000_000);
});

test('a_limit_below_the_smallest_chunk_is_reported', options, async () => {
  proxy.rule = ({ bodyBytes }) => (bodyBytes > 1_000 ? 413 : undefined);
  const file = await send(await register('tiny'), randomBytes(50_000));
  await assert.rejects(file.until('accepted'), /proxy rejected an upload chunk of only 16384 bytes.*body limit/);
});

test('the_servers_own_size_limit_is_final', options, async (context) => {
  const strict = await Server.start({ 'limits.blob_bytes_max': 2_000_000 });
  const front = await HttpProxy.start(strict.url);
  context.after(async () => {
    await strict.stop();
    front.stop();
  });
  await strict.register('beto');
  const file = await send(strict.use(await register('large', front.url)), randomBytes(2_000_001));
  await assert.rejects(file.until('accepted'), { code: 'INVALID_ARGUMENT' });
  assert.equal(front.seen('POST /v1/uploads').length, 1);
});

test('a_download_resumes_even_if_a_proxy_ignores_the_range', options, async () => {
  proxy.inject('POST /v1/files', 'cut');
  proxy.inject('GET /v1/files', 502, 'cut', 504, 'cut', 'ignore range');
  const file = await transfer(await register('sender'), 2_000_000);
  assert.match(proxy.seen('GET /v1/files')[4]?.headers.range ?? '', /^bytes=[1-9]/);
  proxy.inject('POST /v1/files', 502);
  assert.match(await file.url(), /\/v1\/files\//);
});

test('a_group_picture_survives_proxy_errors', options, async () => {
  const picture = randomBytes(300_000);
  const group = await beto.createGroup({ title: 'Pictures' });
  proxy.inject('PATCH', 502, 404);
  await group.edit({ picture: new Blob([picture]) });
  proxy.inject('GET /v1/files', 503, 'cut');
  assert(picture.equals(await group.picture()));
});

test('a_dropped_upgrade_is_reported_and_loses_no_message', options, async () => {
  const account = await register('blocked');
  const conversation = await account.conversation('beto');
  proxy.dropsUpgrade = true;
  proxy.disconnectAll();
  const { trouble } = await account.once('connection', () => account.isWebSocketBlocked);
  assert.match(trouble, /proxy must pass the Upgrade and Connection headers/);
  const message = conversation.send('queued');
  proxy.dropsUpgrade = false;
  await message.until('accepted');
  assert.deepEqual([account.isWebSocketBlocked, account.trouble], [false, '']);
});

test('an_upload_continues_after_the_server_is_killed', options, async () => {
  const file = await send(await register('killed'), randomBytes(8_000_000));
  await file.once('progress', ({ doneBytes }) => doneBytes > 0);
  await server.kill();
  assert.equal(file.state, 'sending');
  await server.start();
  await file.until('accepted');
});

test('server_addresses_work_as_people_type_them', options, async () => {
  for (const typed of ['HTTPS://Chat.Example.ORG', 'https://chat.example.org:443/', '\t https://chat.example.org// \n'])
    assert.deepEqual(parseServers(typed), ['https://chat.example.org']);
  const account = await register('typed', ` ${proxy.url.toUpperCase()}/ `);
  assert.equal((await account.devices()).length, 1);
});
