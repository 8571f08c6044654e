// Each health and verification command covers the bucket of three nodes, and a lost object returns from the backup.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, test } from 'node:test';

import { outputPath } from '../harness/node/processes.mjs';
import { Server } from '../harness/node/server.mjs';
import { run, s3Error, startFaultyBucket, until } from './faulty_bucket.mjs';

const nodes = await Server.createCluster({ 'metrics.listen': '127.0.0.1:0' });
const [node] = nodes;
const { world, store, proxy, restart, send, saved } = await startFaultyBucket(nodes, {
  'media.direct_transfers': false,
  'media.keep_local_h': 0,
  'http.public': [node.url],
});
beforeEach(() => proxy.clear());

const cluster = (...words) => run('chasqui', 'cluster', ...words, '--data-dir', node.data);
const doctor = (who = 'nobody') => run('chasqui', '--home', join(world.folder, who), 'doctor', node.url);
const warnings = async (code) =>
  JSON.parse((await cluster('status', '--json')).stdout).warnings.filter((one) => one.code === code);
const warningNodes = async (code) => (await warnings(code)).flatMap((one) => one.nodes).length;
async function metric(name) {
  const port = readFileSync(join(node.data, 'metrics'), 'utf8').trim();
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  return Number(text.match(new RegExp(`^chasqui_object_store_${name}{.*} (.*)`, 'm'))[1]);
}
function checkConfig(edit = (text) => text) {
  const config = join(world.folder, 'checked.toml');
  writeFileSync(config, edit(readFileSync(outputPath(`${node.name}.toml`), 'utf8')));
  return run('chasquid', '--config', config, '--data-dir', node.data, '--check-config');
}
const remove = (name) => store.ask(['-X', 'DELETE', `${store.bucket}/${name}`]);

const moved = await send(100_000);
await until('the file has moved', () => nodes.every((one) => world.here(one).length === 0));
[moved.object] = store.names().filter((name) => name.includes(moved.hash));
await restart({ 'media.direct_transfers': true, 'media.keep_local_h': undefined });
const [missing, altered, withoutSums] = [await send(5_000_000), await send(100_000), await send(100_000)];

test('a working bucket passes every check', async () => {
  assert.doesNotMatch(
    (await checkConfig((text) => `${text}media.direct_url = "${store.bucket}"`)).stderr,
    /not checked|failed its test/,
  );
  assert(!store.names().some((name) => name.includes('/checks/')));
  assert.match((await doctor()).stdout, /^ok +object_store.*\nok +direct_transfers/m);
  assert.match((await cluster('verify')).stderr, /4 looked up, 4 read and intact/);
  assert.deepEqual([await metric('failing'), await metric('lost')], [0, 0]);
});

test('--check-config warns of a bucket that is absent, or lacks a permission', async () => {
  assert.match((await checkConfig((text) => text.replace('/chat"', '/absent"'))).stderr, /NoSuchBucket/);
  for (const denied of ['PUT', 'DELETE']) {
    proxy.rule = ({ method }) => (method === denied ? s3Error(403, 'AccessDenied') : undefined);
    assert.match((await checkConfig()).stderr, /AccessDenied.*object_store_keys/);
  }
});

test('--check-config warns of a direct_url that is public, or takes no uploads', async () => {
  const check = () => checkConfig((text) => `${text}media.direct_url = "${proxy.url}/chat"`);
  proxy.rule = ({ url, headers }) =>
    headers.authorization ? undefined : (response) => response.end(store.ask([store.address + url]));
  assert.match((await check()).stderr, /serves attachments to anyone/);
  proxy.rule = ({ method, headers }) => (method === 'PUT' && !headers.authorization ? 405 : undefined);
  assert.match((await check()).stderr, /does not serve a signed PUT \(HTTP 405\)/);
});

test('doctor notices a missing CORS rule', async () => {
  proxy.inject('OPTIONS', 403);
  await assert.rejects(doctor(), { code: 1, stdout: /FAIL +direct_transfers.*\n.*CORS rule/ });
});

test('doctor tries a signed URL if it has a login, and never prints it', async () => {
  assert.match((await doctor()).stdout, /^skip +signed_url/m);
  assert.match((await doctor('carla')).stdout, /^ok +signed_url/m);
  proxy.rule = ({ url }) => (url.includes('X-Amz-Signature') ? s3Error(403, 'SignatureDoesNotMatch') : undefined);
  const { code, stdout } = await doctor('carla').catch((error) => error);
  assert.equal(code, 1);
  assert.match(stdout, /^ok +direct_transfers.*\nFAIL +signed_url.*HTTP 403/m);
  assert.doesNotMatch(stdout, /X-Amz/);
});

test('an outage is reported as one, is no evidence of damage, and clears', async () => {
  for (const rule of [({ method }) => (method === 'HEAD' ? 404 : undefined), () => 404, () => 503]) {
    proxy.rule = rule;
    const { code, stdout } = await cluster('verify').catch((error) => error);
    assert.equal(code, 1);
    assert.match(stdout, /in the bucket could not be checked/);
    assert.doesNotMatch(stdout, /damaged|lost|disk/);
  }
  await until('all nodes warn', async () => (await warningNodes('object_store_failing')) === 3);
  assert.deepEqual([await metric('failing'), await metric('lost')], [1, 0]);
  await assert.rejects(doctor(), { code: 1, stdout: /FAIL +object_store[^]*skip +signed_url/ });
  proxy.clear();
  await until('no node warns', async () => (await warningNodes('object_store_failing')) === 0);
  await cluster('verify');
});

const backups = join(world.folder, 'backups');

test('verify finds missing and altered objects, and names the remedy', async () => {
  mkdirSync(backups);
  await run('chasqui', 'backup', 'create', '--data-dir', node.data, '--to', backups);
  for (const name of [moved.object, missing.object, `${withoutSums.object}.sums`]) remove(name);
  store.put(altered.object, Buffer.alloc(altered.bytes.length));
  await assert.rejects(cluster('verify'), { code: 1, stdout: /lost 4 attachments.*backup\.destination is not set/ });
  assert.equal(await warningNodes('objects_lost'), 3);
  assert((await metric('lost')) >= 3);
});

test('with the backup as its destination, the cluster puts them back', async () => {
  await restart({ 'backup.destination': backups });
  await until('the missing object returns by itself', () => store.names().includes(missing.object));
  assert.match((await cluster('verify')).stdout, /all damage was repaired/);
  for (const { seq, bytes } of [moved, missing, altered, withoutSums])
    assert((await saved('beto', 'ana', seq)).equals(bytes));
  assert.deepEqual(await warnings('objects_lost'), []);
});

test('a download that meets a lost object has it put back', async () => {
  remove(missing.object);
  assert((await saved('beto', 'ana', missing.seq)).equals(missing.bytes));
});

test('the offline check says that it has left out the bucket', async () => {
  await node.shutDown();
  assert.match(
    (await run('chasquid', 'check', '--data-dir', node.data)).stderr,
    /not checked: 4 attachments in the object store/,
  );
});
