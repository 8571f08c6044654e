// The page and the SDK transfer attachments to and from MinIO, and use a node when they cannot.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';

import type { Message } from '@chasqui/client';

import { ObjectStore } from '../../../tests/media/object_store.mjs';
import { Server } from '../../sdk/tests/server.js';
import { hasWidth } from './media_chat.js';
import { photo } from './media_files.js';
import { laptop, openBrowser, until, Visitor } from './people.js';

process.env.MINIO = execFileSync('../../tests/media/find_minio', { encoding: 'utf8' }).trim();
const server = await Server.create({ 'limits.profile': 'bench', 'media.direct_transfers': true });
const store = await ObjectStore.make(server.folder, 'http');
const keys = join(server.folder, 'keys');
writeFileSync(keys, `${store.id}\n${store.secret}\n`, { mode: 0o600 });
await server.restart({ 'media.object_store': store.bucket, 'media.object_store_keys': keys });
const browser = await openBrowser();
const ana = await Visitor.arrive(browser, server.url, laptop);
await ana.register('ana');
const beto = await server.register('beto');
const group = await beto.createGroup({ title: 'Photos', members: ['ana'] });
await ana.page.getByRole('navigation').getByRole('button', { name: 'Photos' }).click();
after(async () => {
  await browser.close();
  await server.stop();
  await store.kill();
});

// The requests that carry a file's bytes.
const transfers: string[] = [];
ana.page.on('request', (request) => {
  const isDirect = request.url().startsWith(store.bucket);
  const isThroughNode = request.method() === 'PATCH' || request.url().includes('&sign=');
  if (isDirect || isThroughNode) transfers.push(`${request.method()} ${isDirect ? 'store' : 'node'}`);
});

async function sendFromPage(buffer: Buffer): Promise<Buffer> {
  const messages: Message[] = [];
  beto.on('message', (message) => messages.push(message));
  const file = { name: 'notes.bin', mimeType: 'application/octet-stream', buffer };
  await ana.page.locator('main input[type=file]').setInputFiles(file);
  await ana.click('Send');
  await until(() => messages.length > 0);
  return Buffer.from((await messages[0]?.files[0]?.bytes()) ?? []);
}

async function showPhoto(width: number): Promise<void> {
  const data = photo(`${String(width)}x320`);
  await group.send('', { files: [{ data, name: 'photo.jpg' }] }).until('accepted');
  await until(() => hasWidth(ana.page.locator('main img'), width));
}

test('the_page_and_the_sdk_upload_and_download_without_the_node', async () => {
  const notes = randomBytes(3_000_000);
  assert.deepEqual(await sendFromPage(notes), notes);
  await showPhoto(480);
  assert.deepEqual(transfers.splice(0), ['PUT store', 'GET store']);
  const { object_store: counts } = JSON.parse(await server.command('stats')) as { object_store: object };
  assert.deepEqual(counts, { ...counts, verified: 2, download_urls: 2, fetched: 0 });
  assert.deepEqual(ana.faults, []);
});

test('altered_bytes_are_not_shown_and_the_node_supplies_the_file', async () => {
  await ana.page.route(`${store.bucket}/**`, async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, body: (await response.body()).reverse() });
  });
  await showPhoto(500);
  assert.deepEqual(transfers.splice(0), ['GET store', 'GET node']);
});

test('a_page_that_cannot_reach_the_store_uses_the_node', async () => {
  await ana.page.route(`${store.bucket}/**`, (route) => route.abort());
  await showPhoto(520);
  for (const notes of [randomBytes(1_000), randomBytes(1_000)]) assert.deepEqual(await sendFromPage(notes), notes);
  assert.deepEqual(transfers, ['GET store', 'GET node', 'PUT store', 'PATCH node', 'PATCH node']);
});
