// The command line's transfers with a store that is slow, versioned, unreliable or strict.
import assert from 'node:assert/strict';
import { btoa } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { Server } from '../harness/node/server.mjs';
import { isCopy, run, s3Error, startFaultyBucket, until } from './faulty_bucket.mjs';

// The fixed limits are shortened, so that a delay of a few seconds exceeds them.
const server = await Server.create();
const { world, proxy, restart, chasqui, send, saved } = await startFaultyBucket([server], {
  'limits.exchange_idle_ms': 3_000,
});
const impatient = ['--timeout', '9'];
beforeEach(() => proxy.clear());

const copies = () => proxy.seen().filter(isCopy);
const delayCopies = (ms) => (proxy.rule = (request) => (isCopy(request) ? sleep(ms) : undefined));
async function sendDirectly(...args) {
  const before = world.here();
  const sent = await send(...args);
  assert(sent.object, 'the file is in the bucket');
  assert.deepEqual(world.here(), before, 'no file has passed through the node');
  return sent;
}
async function assertForwarded({ seq, bytes }, ...options) {
  const copy = JSON.parse(await chasqui('beto', 'forward', 'ana', seq, 'carla', '--json', ...options));
  assert((await saved('carla', 'beto', String(copy.seq))).equals(bytes));
}
// A request as version 0.2.0 sends it, which does not poll.
function postUpload(metadata, init = {}) {
  const me = JSON.parse(readFileSync(join(world.folder, 'ana', 'credentials.json'), 'utf8'));
  const pairs = Object.entries(metadata).map(([key, value]) => `${key} ${btoa(value)}`);
  const headers = {
    Authorization: `Bearer ${me.user}.${me.device}.${me.secret}`,
    'Upload-Length': '1',
    'Upload-Metadata': pairs.join(','),
  };
  return fetch(`${server.url}/v1/uploads`, { method: 'POST', headers, ...init });
}

test('an upload and a forward wait for one slow copy each', async () => {
  delayCopies(13_000);
  await assertForwarded(await sendDirectly(100_000, ...impatient), ...impatient);
  assert.equal(copies().length, 2);
  assert.match((await run('chasqui', 'cluster', 'verify', '--data-dir', server.data)).stderr, /2 read and intact/);
});

test('a client that does not poll gets its response, however often it has given up before', async () => {
  const { conversation, seq, hash } = await sendDirectly(100_000);
  const metadata = { conversation, copy: `${conversation}/${seq}/${hash}` };
  delayCopies(8_000);
  for (let attempt = 0; attempt < 12; attempt++)
    await assert.rejects(postUpload(metadata, { signal: globalThis.AbortSignal.timeout(200) }), {
      name: 'TimeoutError',
    });
  assert.equal((await postUpload(metadata)).status, 204);
});

test('the store may take longer to confirm a larger upload', async () => {
  // This stores the upload at once, and withholds only the response.
  proxy.rule = ({ method, url }) =>
    method === 'PUT' && url.includes('X-Amz-Signature') ? { respondsAfterMs: 18_000 } : undefined;
  await sendDirectly(20_000_000, ...impatient);
});

test('a copy that fails after its status 200 is repeated', async () => {
  const empty = (response) => response.end();
  const faults = [empty, s3Error(200, 'InternalError'), 'reset'];
  proxy.rule = (request) => (isCopy(request) ? faults.shift() : undefined);
  const sent = await sendDirectly(100_000);
  faults.push(empty, (response) => response.end('<?xml version="1.0"?>  '));
  await assertForwarded(sent);
  assert.equal(copies().length, 7);
});

test('a confirmed copy that does not exist is no evidence of damage', async () => {
  const { conversation, seq, hash } = await sendDirectly(100_000);
  proxy.rule = (request) => (isCopy(request) ? (response) => response.end('<CopyObjectResult/>') : undefined);
  assert.equal((await postUpload({ conversation, copy: `${conversation}/${seq}/${hash}` })).status, 503);
});

test('uploads carry a signed checksum if the bucket demands one', async () => {
  const isUnchecked = (request) => request.method === 'PUT' && !isCopy(request) && !request.headers['content-md5'];
  proxy.rule = (request) => (isUnchecked(request) ? s3Error(400, 'InvalidRequest') : undefined);
  await restart();
  await until('the server has noticed', () => server.log().includes('requires Content-MD5'));
  const { conversation } = await sendDirectly(700_000);
  assert(proxy.seen('PUT').some(({ url }) => url.includes('SignedHeaders=content-length%3Bcontent-md5%3Bhost')));
  assert.deepEqual(await (await postUpload({ conversation, direct: '1' })).json(), { direct_needs_md5: true });
  assert.match(await chasqui('ana', 'doctor', server.url).catch((error) => error.stdout), /^ok +signed_url/m);
});

test('a file whose copy keeps failing goes through the node', async () => {
  proxy.rule = (request) => (isCopy(request) ? s3Error(200, 'InternalError') : undefined);
  const { seq, bytes, object } = await send(100_000);
  assert.equal(object, undefined);
  assert((await saved('beto', 'ana', seq)).equals(bytes));
});

test('a forward waits while a large moved file returns slowly', async () => {
  await restart({ 'media.direct_transfers': false, 'media.keep_local_h': 0 });
  const sent = await send(40_000_000);
  await until('the file has moved', () => world.here().length === 0);
  await restart({ 'media.keep_local_h': undefined });
  proxy.rule = ({ headers }) => (headers.range ? sleep(350) : undefined);
  await assertForwarded(sent, ...impatient);
});

test('a bucket in the host name may contain dots', async () => {
  const { store } = world;
  store.bucket = `${store.address}/chat.files`;
  store.ask(['-X', 'PUT', store.bucket]);
  await restart({
    'media.direct_transfers': true,
    'media.object_store': `http://chat.files.s3.localhost:${proxy.tcp.port}`,
  });
  await sendDirectly(100_000);
  assert.match(copies()[0].headers['x-amz-copy-source'], /^\/chat\.files\//);
});
