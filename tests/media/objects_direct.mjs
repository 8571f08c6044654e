// Direct transfers on three nodes: the protocol, the command line, outages, deletion and backups.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

import { programPath } from '../harness/node/processes.mjs';
import { Server } from '../harness/node/server.mjs';
import { until as untilWithin } from '../harness/node/until.mjs';
import { listen } from '../harness/proxy/tcp_proxy.mjs';
import { ObjectWorld, until } from './object_world.mjs';

// Every connection of a node passes through a relay, which counts what the nodes send.
let sentBytes = 0;
async function relay(address, { countsRequests, countsResponses }) {
  const server = createServer((client) => {
    const target = connect(Number(address.split(':').at(-1)), '127.0.0.1');
    if (countsRequests) client.on('data', (bytes) => (sentBytes += bytes.length));
    if (countsResponses) target.on('data', (bytes) => (sentBytes += bytes.length));
    client.pipe(target).pipe(client);
    client.on('error', () => target.destroy()).unref();
    target.on('error', () => client.destroy()).unref();
  });
  await listen(server.unref());
  return `127.0.0.1:${server.address().port}`;
}

const nodes = await Server.createCluster();
const world = await ObjectWorld.start(nodes);
const { store } = world;
const realPeers = nodes[0].settings['cluster.peers'];
const both = { countsRequests: true, countsResponses: true };
const peers = await Promise.all(realPeers.map(async (peer) => ({ ...peer, address: await relay(peer.address, both) })));
const relayedStore = `http://${await relay(store.address, { countsRequests: true })}/chat`;
const urls = await Promise.all(
  nodes.map(async (node) => `http://${await relay(node.address, { countsResponses: true })}`),
);
await Promise.all(
  nodes.map((node, i) =>
    node.restart({
      'cluster.peers': peers,
      'cluster.listen_peers': realPeers[i].address,
      'media.object_store': relayedStore,
      'media.direct_transfers': true,
      'media.direct_url': store.bucket,
    }),
  ),
);

// The relays run in this process, so no command may block it.
const run = async (...words) => (await promisify(execFile)(programPath('chasqui'), words)).stdout;
const chasqui = (who, ...words) => run('--server', urls[who.length % 3], '--home', join(world.folder, who), ...words);
const last = async (who, other) =>
  JSON.parse((await chasqui(who, 'history', other, '--json')).trim().split('\n').at(-1));
const base64 = (text) => Buffer.from(text).toString('base64');
const finalObjects = () => store.names().filter((name) => /\/direct\/\d+\/[0-9a-f]{64}\/[0-9a-f]{32}$/.test(name));
const staged = () => store.names().filter((name) => name.includes('/staging/'));

async function send(film) {
  writeFileSync(join(world.folder, 'film.bin'), film);
  await chasqui('ana', 'send', 'beto', '--file', join(world.folder, 'film.bin'));
  const { conversation, seq, files } = await last('ana', 'beto');
  return { conversation, seq, hash: files[0].hash, path: `/v1/files/${conversation}/${seq}/${files[0].hash}` };
}
async function saved(who, from, seq) {
  const to = mkdtempSync(join(world.folder, 'saved-'));
  await chasqui(who, 'save', from, String(seq), '-o', to);
  return readFileSync(join(to, 'film.bin'));
}
const saveBriefly = (seq) => chasqui('beto', 'save', 'ana', String(seq), '-o', world.folder, '--timeout', '3');
function request(who, node, method, path, headers = {}) {
  const me = JSON.parse(readFileSync(join(world.folder, who, 'credentials.json'), 'utf8'));
  return fetch(node.url + path, {
    method,
    headers: { Authorization: `Bearer ${me.user}.${me.device}.${me.secret}`, ...headers },
  });
}
async function beginUpload(conversation, sizeBytes) {
  const metadata = `conversation ${base64(conversation)},direct ${base64('1')}`;
  const response = await request('ana', nodes[0], 'POST', '/v1/uploads', {
    'Upload-Length': sizeBytes,
    'Upload-Metadata': metadata,
  });
  return { location: response.headers.get('location'), ...(await response.json()).direct };
}
const finish = (who, node, { location }, hash) =>
  request(who, node, 'POST', location, { 'Upload-Metadata': `hash ${base64(hash)}` });

for (const who of ['ana', 'beto', 'carla'])
  await chasqui(who, 'register', who, '--password-file', join(world.folder, 'password'));
await chasqui('ana', 'send', 'beto', 'hello');
const { conversation } = await last('ana', 'beto');
await until('all nodes are of this version', async () => (await beginUpload(conversation, 1)).url);

const film = randomBytes(8_000_000);
let sent;
let expiring;

test('the nodes send at most 1 % of the downloaded bytes, including the upload and its replication', async () => {
  const before = sentBytes;
  sent = await send(film);
  for (let download = 0; download < 4; download++) assert.deepEqual(await saved('beto', 'ana', sent.seq), film);
  const share = (sentBytes - before) / (4 * film.length);
  console.log(`the nodes sent ${sentBytes - before} bytes, ${(100 * share).toFixed(2)} % of the downloads`);
  assert(share <= 0.01);
  assert.deepEqual(
    nodes.flatMap((node) => world.here(node)),
    [],
  );
  assert.deepEqual(
    finalObjects().map((name) => store.get(name)),
    [film],
  );
  assert.deepEqual(staged(), []);
});

test('a client that does not ask for the object store gets the file from any node', async () => {
  for (const node of nodes)
    assert.deepEqual((await world.part(sent.path, 70_000, 1_500_000, node)).body, film.subarray(70_000, 1_570_000));
  assert.deepEqual(Object.keys(await (await request('beto', nodes[1], 'POST', sent.path)).json()), ['url', 'lasts_s']);
});

test('a URL is given only after the permission check, lasts a minute and only reads', async () => {
  assert.equal((await request('carla', nodes[2], 'POST', `${sent.path}?direct=1`)).status, 403);
  const { direct } = await (await request('beto', nodes[2], 'POST', `${sent.path}?direct=1`)).json();
  assert.equal(direct.lasts_s, 60);
  expiring = { url: direct.url, endMs: Date.now() + 61_000 };
  assert.equal(new URL(direct.url).searchParams.get('X-Amz-Expires'), '60');
  assert.equal((await fetch(direct.url.replace('Expires=60', 'Expires=600'))).status, 403);
  assert.equal((await fetch(direct.url, { method: 'PUT', body: 'other' })).status, 403);
  const { headers } = await fetch(direct.url, { headers: { Range: 'bytes=0-0' } });
  const shown = ['content-type', 'content-disposition', 'cache-control'].map((name) => headers.get(name));
  assert.deepEqual(shown, ['application/octet-stream', 'attachment', 'no-store']);
});

test('an upload counts only with its announced size and hash, and cannot be changed afterwards', async () => {
  const page = Buffer.from('<script>alert(1)</script>');
  const { hash, seq } = await send(page);
  const upload = await beginUpload(conversation, page.length);
  const put = (body) => fetch(upload.url, { method: 'PUT', body, headers: { 'Content-Type': 'text/html' } });
  assert.equal((await finish('ana', nodes[0], upload, hash)).status, 409);
  assert.equal((await put(Buffer.concat([page, page]))).status, 403);
  assert.equal((await put(Buffer.alloc(page.length))).status, 200);
  assert.equal((await finish('beto', nodes[0], upload, hash)).status, 404);
  assert.equal((await finish('ana', nodes[1], upload, hash)).status, 460);
  assert.equal(finalObjects().length, 2);
  await put(page);
  for (const node of nodes) assert.equal((await finish('ana', node, upload, hash)).headers.get('chasqui-blob'), hash);
  assert.equal(finalObjects().length, 3);
  await put(Buffer.alloc(page.length));
  const { direct } = await (
    await request('beto', nodes[0], 'POST', `/v1/files/${conversation}/${seq}/${hash}?direct=1`)
  ).json();
  const response = await fetch(direct.url);
  assert.equal(response.headers.get('content-type'), 'application/octet-stream');
  assert.deepEqual(Buffer.from(await response.arrayBuffer()), page);
  await untilWithin('the abandoned upload is removed', () => staged().length === 0, 40_000);
});

test('a forwarded file is copied within the object store', async () => {
  const before = sentBytes;
  await chasqui('beto', 'forward', 'ana', String(sent.seq), 'carla');
  assert.deepEqual(await saved('carla', 'beto', 1), film);
  assert(sentBytes - before < film.length / 10);
});

test('a damaged object is refused, and sending the file again repairs the message', async () => {
  const small = randomBytes(100_000);
  const { seq, hash } = await send(small);
  store.put(
    finalObjects().find((name) => name.includes(hash)),
    Buffer.alloc(small.length),
  );
  await assert.rejects(saveBriefly(seq), { code: 1, stderr: /DATA_LOSS: this file is damaged/ });
  await send(small);
  assert.deepEqual(await saved('beto', 'ana', seq), small);
});

test('while the object store is down, files go through the nodes', async () => {
  await store.kill();
  const other = randomBytes(300_000);
  assert.deepEqual(await saved('beto', 'ana', (await send(other)).seq), other);
  assert.equal((await world.part(sent.path, 5_000_000, 9, nodes[1])).status, 503);
  await assert.rejects(saveBriefly(sent.seq), { code: 3, stderr: /UNAVAILABLE: .*cannot reach the object store/ });
  await store.start();
  await until(
    'the earlier file is readable again',
    async () => (await world.part(sent.path, 0, 9, nodes[1])).status === 206,
  );
  await run('cluster', 'verify', '--data-dir', nodes[0].data); // It fails if a file is missing.
});

test('a backup contains the files, and its restore needs no object store', async () => {
  const backups = join(world.folder, 'backups');
  mkdirSync(backups);
  await run('backup', 'create', '--data-dir', nodes[0].data, '--to', backups);
  const copy = await Server.create();
  assert.doesNotMatch(await run('backup', 'restore', '--from', backups, '--data-dir', copy.data, '--json'), /warnings/);
  await copy.restart();
  assert.deepEqual((await world.part(sent.path, 0, film.length, copy)).body, film);
  await copy.shutDown();
});

test('a URL ends after a minute, and a suspended user gets no new one', async () => {
  await sleep(expiring.endMs - Date.now());
  assert.match(await (await fetch(expiring.url)).text(), /expired/);
  const ask = () => request('beto', nodes[0], 'POST', `${sent.path}?direct=1`);
  const { direct } = await (await ask()).json();
  await run('admin', 'user', 'suspend', 'beto', '--yes', '--data-dir', nodes[0].data);
  assert.equal((await ask()).status, 401);
  assert.equal((await fetch(direct.url, { headers: { Range: 'bytes=0-0' } })).status, 206);
});

test('the object of a deleted message is removed, and the others stay', async () => {
  const isOfFilm = (name) => name.includes(sent.hash);
  assert.equal(store.names().filter(isOfFilm).length, 4);
  await chasqui('ana', 'delete', 'beto', String(sent.seq));
  assert.equal((await request('ana', nodes[0], 'POST', `${sent.path}?direct=1`)).status, 404);
  // A day later the shard forgets the file. The store would reject signatures of that time, so the clock returns.
  const restartAll = async (shiftS) => {
    await Promise.all(nodes.map((node) => node.shutDown()));
    await Promise.all(nodes.map((node) => node.restart({}, shiftS)));
  };
  await restartAll(2 * 86_400);
  await sleep(3_000);
  await restartAll(0);
  await until('the object is removed', () => store.names().filter(isOfFilm).length === 2);
  assert.deepEqual(await saved('carla', 'beto', 1), film);
});
