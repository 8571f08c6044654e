// S3 retries, checksums, paging, versioning and temporary credentials, tested against MinIO (`check` starts this).
// A loopback proxy in front of MinIO injects the responses that MinIO does not produce on demand.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { Server } from '../harness/node/server.mjs';
import { HttpProxy } from '../harness/proxy/http_proxy.mjs';
import { ObjectWorld, until } from './object_world.mjs';

const server = await Server.create();
const world = await ObjectWorld.start([server]);
const { store } = world;

// `inject(request)` returns a function that writes the response, or a falsy value to forward the request to MinIO.
let inject;
const requests = [];
const proxy = await HttpProxy.start(store.address);
proxy.rule = (request) => {
  requests.push(request);
  return inject?.({ ...request, query: new URL(request.url, store.address).searchParams }) || undefined;
};
test.after(() => proxy.stop());
await world.restart(server, { 'media.object_store': store.bucket.replace(store.address, proxy.url) });
world.register('ana', 'beto');

const element = (xml, name) => xml.toString().match(`<${name}>([^<]*)<`)[1];
const error = (status, code) => (response) => response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
const partialBody = (response) =>
  response.writeHead(206, { 'Content-Length': 100 }).write('abc', () => response.destroy());
const emptyPage = (token) => (response) =>
  response.end(
    `<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>${token}</NextContinuationToken></ListBucketResult>`,
  );
const logged = (pattern) => until(`the log matches ${pattern}`, () => pattern.test(server.log()));
const deleted = (name) => until(`${name} is deleted`, () => !store.names().includes(name));

function scenario(name, body) {
  test(name, () => {
    inject = undefined;
    requests.length = 0;
    server.clearLog();
    return body();
  });
}

async function moveFile(size = 100_000) {
  const bytes = randomBytes(size);
  const { path } = world.send(bytes);
  await until('the file has moved', () => world.here().length === 0);
  return { bytes, path, upload: requests.findLast(({ method }) => method === 'PUT') };
}

// All files of this test belong to one conversation, and therefore to one shard.
const shardPrefix = (await moveFile()).upload.url.match(/^\/chat\/(.*\/)\w+\/\d+$/)[1];

function putUnreferenced(hashDigit) {
  const name = `${shardPrefix}${hashDigit.repeat(64)}/1`;
  store.put(name, 'unreferenced');
  return name;
}

function replaceKeys(...lines) {
  writeFileSync(join(world.folder, 'keys.new'), lines.join('\n'), { mode: 0o600 });
  renameSync(join(world.folder, 'keys.new'), join(world.folder, 'keys'));
}

scenario('an upload carries Content-MD5', async () => {
  const { upload } = await moveFile();
  assert.equal(
    upload.headers['content-md5'],
    createHash('md5')
      .update(store.ask([store.address + upload.url]))
      .digest('base64'),
  );
});

scenario('transient upload errors do not end the pass', async () => {
  const faults = [error(500, 'InternalError'), error(400, 'RequestTimeout')];
  inject = ({ method }) => method === 'PUT' && faults.shift();
  await moveFile();
  assert.equal(faults.length, 0);
  assert.doesNotMatch(server.log(), /InternalError|RequestTimeout/);
});

scenario('a download survives throttling and a dropped connection', async () => {
  const { bytes, path } = await moveFile();
  const faults = [error(503, 'SlowDown'), partialBody, error(429, 'TooManyRequests')];
  inject = ({ headers }) => headers.range && faults.shift();
  const part = await world.part(path, 0, bytes.length);
  assert.equal(part.status, 206);
  assert.deepEqual(part.body, bytes);
  assert.equal(faults.length, 0);
});

scenario('a permanent error gets one attempt, and a transient error gets four', async () => {
  // Every download also reads the first chunk to detect the file type, so count the requests for the second.
  const offset = 1 << 20;
  const isSecondChunk = ({ headers }) => headers.range?.startsWith(`bytes=${offset}-`);
  const { path } = await moveFile(offset + 10);
  for (const [fault, attempts] of [
    [error(403, 'AccessDenied'), 1],
    [error(503, 'SlowDown'), 4],
  ]) {
    requests.length = 0;
    inject = (request) => isSecondChunk(request) && fault;
    assert.equal((await world.part(path, offset, 10)).status, 503);
    assert.equal(requests.filter(isSecondChunk).length, attempts);
  }
});

scenario('garbage collection continues after an empty truncated page', async () => {
  // The token is MinIO's own, so MinIO validates the request for the second page.
  const firstPage = store.ask([`${store.bucket}?list-type=2&max-keys=1&prefix=${encodeURIComponent(shardPrefix)}`]);
  const token = element(firstPage, 'NextContinuationToken');
  inject = ({ query }) =>
    query.get('prefix') === shardPrefix && query.get('continuation-token') !== token && emptyPage(token);
  await deleted(putUnreferenced('f'));
  assert.doesNotMatch(server.log(), /versioned/);
});

scenario('a missing or repeated continuation token is reported, and files still move', async () => {
  for (const [token, page] of [
    ['', 1],
    ['repeated', 2],
  ]) {
    inject = ({ query }) => query.has('list-type') && emptyPage(token);
    await logged(new RegExp(`listing cannot continue after page ${page},`));
    await moveFile();
  }
});

scenario('deleting from a versioned bucket logs one warning', async () => {
  store.enableVersioning();
  for (const digit of 'abc') await deleted(putUnreferenced(digit));
  assert.equal(server.log().match(/bucket is versioned.*lifecycle rule/g)?.length, 1);
});

scenario('the error for an expired token names the key file', async () => {
  inject = () => error(400, 'ExpiredToken');
  await logged(/ExpiredToken.*write new credentials.*media\.object_store_keys/);
});

scenario('a malformed key file leaves the previous credentials in use', async () => {
  replaceKeys('incomplete');
  await moveFile();
  assert.equal(server.log().match(/cannot reload media\.object_store_keys/g)?.length, 1);
});

scenario('temporary credentials work without a restart, and after one', async () => {
  const signing = ['--aws-sigv4', 'aws:amz:us-east-1:sts', '--user', `${store.id}:${store.secret}`];
  const role = store.curl([...signing, '--data', 'Action=AssumeRole&Version=2011-06-15', `${store.address}/`]);
  const [id, secret, token] = ['AccessKeyId', 'SecretAccessKey', 'SessionToken'].map((name) => element(role, name));
  replaceKeys(id, secret, token);
  const { bytes, path, upload } = await moveFile();
  assert.equal(upload.headers['x-amz-security-token'], token);
  assert.match(upload.headers.authorization, new RegExp(`Credential=${id}/.*x-amz-security-token`));
  await world.restart(server);
  assert.deepEqual((await world.part(path, 0, bytes.length)).body, bytes);
  assert.ok(!server.log().includes(secret) && !server.log().includes(token));
});
