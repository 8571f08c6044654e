// Direct transfers with a store that is slow, versioned, unreliable or strict.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, beforeEach, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { until } from '../../../tests/harness/node/until.mjs';
import { type Fault, HttpProxy, type Seen } from '../../../tests/harness/proxy/http_proxy.mjs';
import { ObjectStore } from '../../../tests/media/object_store.mjs';
import { Account, type Message } from '../src/index.js';
import { md5Of } from '../src/files/md5.js';
import { Server } from './server.js';

process.env['MINIO'] = execFileSync('../../tests/media/find_minio', { encoding: 'utf8' }).trim();
const server = await Server.create({ 'media.direct_transfers': true, 'limits.exchange_idle_ms': 3_000 });
const store = await ObjectStore.make(server.folder, 'http');
store.enableVersioning();
const bucket = await HttpProxy.start(new URL(store.bucket).origin);
const keys = join(server.folder, 'keys');
writeFileSync(keys, `${store.id}\n${store.secret}\n`, { mode: 0o600 });
await server.restart({ 'media.object_store': `${bucket.url}/chat`, 'media.object_store_keys': keys });
const node = await HttpProxy.start(server.url);
const ana = await Account.register({
  server: node.url,
  handle: 'ana',
  password: 'a long password',
  store: server.store('ana'),
});
await server.register('beto');
await server.register('carla');
beforeEach(() => {
  bucket.clear();
  node.clear();
});
after(async () => {
  await ana.close();
  await server.stop();
  node.stop();
  bucket.stop();
  await store.kill();
});

const isCopy = ({ headers }: Seen): boolean => 'x-amz-copy-source' in headers;

async function sendDirectly(sizeBytes = 100_000): Promise<Message> {
  const message = (await ana.conversation('beto')).send('', { files: [randomBytes(sizeBytes)] });
  await message.until('accepted');
  assert.deepEqual(node.seen('PATCH'), []);
  return message;
}
async function forward(message: Message): Promise<void> {
  await (await ana.conversation('carla')).forward(message).until('accepted');
}

test('an_upload_and_a_forward_wait_for_one_slow_copy_each', async () => {
  bucket.rule = (seen) => (isCopy(seen) ? sleep(11_000, undefined) : undefined);
  await forward(await sendDirectly());
  assert.equal(bucket.seen().filter(isCopy).length, 2);
});

test('the_store_may_take_longer_to_confirm_a_larger_upload', async () => {
  bucket.rule = ({ url }) => (url.includes('X-Amz-Signature') ? { respondsAfterMs: 16_000 } : undefined);
  await sendDirectly(12_000_000);
});

test('a_failure_of_the_last_request_does_not_send_the_file_again', async () => {
  node.inject('POST /v1/uploads/', 504, 'reset');
  await sendDirectly(5_000_000);
  assert.equal(node.seen('POST /v1/uploads/').length, 3);
});

test('a_forward_survives_a_copy_without_a_result', async () => {
  const message = await sendDirectly();
  const faults: Fault[] = [(response) => void response.end()];
  bucket.rule = (seen) => (isCopy(seen) ? faults.shift() : undefined);
  await forward(message);
  assert.deepEqual(faults, []);
});

test('uploads_carry_a_checksum_if_the_bucket_demands_one', async () => {
  bucket.rule = (seen) => (seen.method === 'PUT' && !isCopy(seen) && !seen.headers['content-md5'] ? 400 : undefined);
  await server.restart();
  await until('the server has noticed', () => server.log().includes('requires Content-MD5'));
  await sendDirectly(2_500_000);
});

test('the_checksum_is_right_at_the_ends_of_blocks_and_chunks', async () => {
  for (const sizeBytes of [64, 1 << 20].flatMap((edge) => [-63, -9, -8, -1, 0, 1].map((offset) => edge + offset))) {
    const bytes = randomBytes(sizeBytes);
    const read = (begin: number, end: number): Promise<Uint8Array> => Promise.resolve(bytes.subarray(begin, end));
    assert.equal(
      await md5Of({ sizeBytes, read }, new AbortController().signal),
      createHash('md5').update(bytes).digest('base64'),
    );
  }
});
