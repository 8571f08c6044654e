// Run by native_test.ts: what the platform of React Native does differently.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { after, afterEach, test } from 'node:test';

import { Account, type Message } from '@chasqui/client';
import { blobOf, memoryStorage, sqliteStorage, useHost } from '@chasqui/client/native';
import { blake2b } from '@noble/hashes/blake2';

import { until } from '../../../tests/harness/node/until.mjs';
import { AppWebSocket, host } from './native_host_child.js';
import { password, Server } from './server.js';

const server = await Server.start({ 'limits.profile': 'bench' });
after(() => server.stop());
afterEach(() => useHost(host));
const [ana, beto] = [await server.register('ana'), await server.register('beto')];
const toBeto = await ana.conversation('beto');
await (await beto.conversation('ana')).send('hello').until('accepted');
const arrival = (text: string): Promise<Message> => beto.once('message', (message) => message.text === text);

function hasher(result?: Uint8Array): ReturnType<NonNullable<typeof host.blake2b>> {
  const hash = blake2b.create({ dkLen: 32 });
  return { add: (bytes) => void hash.update(bytes), end: () => result ?? hash.digest() };
}

test('a_queued_file_is_a_copy_and_downloads_in_ranges', async () => {
  const [path, content] = [server.store('video.mp4'), randomBytes(3_000_001)];
  writeFileSync(path, content);
  await ana.suspend();
  await toBeto.send('video', { files: [path] }).until('stored');
  rmSync(path);
  await ana.resume();
  const [file] = (await arrival('video')).files;
  const progress: number[] = [];
  assert(content.equals((await file?.bytes((doneBytes) => progress.push(doneBytes))) ?? Buffer.alloc(0)));
  assert.deepEqual([file?.name, file?.type, progress[0]], ['video.mp4', 'video/mp4', 256 * 1024]);
  await assert.rejects(toBeto.send('', { files: [path] }).until('stored'), { code: 'NOT_FOUND' });
});

test('a_uri_gives_its_decoded_name_and_a_missing_file_is_named', async () => {
  const size = (uri: string): Promise<number> => Promise.resolve(uri.includes('gone') ? 0 : 1);
  useHost({ ...host, files: { size, read: () => Promise.resolve(Uint8Array.of(1)) } });
  const files = ['file:///a/my%20photo.jpg', 'content://b/primary%3ADCIM%2Fc.jpg', 'file:///100%.txt', '/a%20b'];
  const sent = await toBeto.send('', { files }).until('accepted');
  assert.equal(sent.files.map(({ name }) => name).join(), 'my photo.jpg,c.jpg,100%.txt,a%20b');
  await assert.rejects(toBeto.send('', { files: ['file:///gone'] }).until('stored'), /cannot read file:\/\/\/gone/);
});

test('an_origin_that_the_server_does_not_know_names_the_setting', async (context) => {
  AppWebSocket.origin = 'https://chat.example.org';
  context.after(() => (AppWebSocket.origin = undefined));
  const eva = await server.register('eva');
  await until('the diagnosis', () => eva.trouble.includes('http.public must list this URL'));
});

test('a_supplied_hash_verifies_uploads_and_downloads', async () => {
  useHost({ ...host, blake2b: hasher });
  toBeto.send('checked', { files: [randomBytes(1_000)] });
  const [file] = (await arrival('checked')).files;
  assert.equal((await file?.bytes())?.length, 1_000);
  useHost({ ...host, blake2b: () => hasher(new Uint8Array(32)) });
  await assert.rejects(async () => file?.bytes(), { code: 'DATA_LOSS' });
  await assert.rejects(toBeto.send('', { files: [randomBytes(9)] }).until('accepted'), { code: 'DATA_LOSS' });
});

test('bytes_become_a_group_picture_and_a_rendition', async () => {
  const picture = Buffer.from('\x89PNG\r\n\x1a\npicture', 'latin1');
  const group = await ana.createGroup({ title: 'Pictures' });
  await group.edit({ picture: blobOf(picture) });
  assert(picture.equals(await group.picture()));
  toBeto.send('photo', { files: [{ data: randomBytes(99), rendition: blobOf(picture, 'image/png') }] });
  const { rendition } = (await arrival('photo')).files[0] ?? {};
  assert.deepEqual([rendition?.type, await rendition?.bytes()], ['image/png', new Uint8Array(picture)]);
});

test('the_history_works_offline_and_a_search_says_that_it_needs_the_server', async () => {
  await toBeto.send('the entrance code').until('accepted');
  assert.equal((await ana.search('entrance')).length, 1);
  await ana.suspend();
  assert.equal((await toBeto.history({ limit: 1 }))[0]?.text, 'the entrance code');
  assert.equal((await ana.searchPage('entrance')).isComplete, false);
  await ana.resume();
});

test('a_new_device_shows_recent_messages_first', async () => {
  await Promise.all(Array.from({ length: 300 }, (_, i) => toBeto.send(String(i)).until('accepted')));
  const options = { server: server.url, handle: 'beto', password, store: server.store('new'), recentFirst: true };
  const phone = server.use(await Account.login(options));
  let events = 0;
  phone.on('message', () => void events++);
  const chat = await phone.conversation('ana');
  await phone.untilSynced();
  assert.equal((await chat.history({ limit: 1 }))[0]?.text, '299');
  await until('the backfill', () => chat.storedSince === undefined);
  await phone.suspend();
  assert.deepEqual([(await chat.history({ limit: 1_000 }))[0]?.text, events < 100], ['hello', true]);
});

test('a_store_has_one_account_at_a_time', async () => {
  await assert.rejects(server.open('ana'), /is in use/);
  await assert.rejects(Account.forget({ store: server.store('ana') }), /is in use/);
  await assert.rejects(server.open('nobody'), { code: 'NOT_FOUND' });
  await (await server.register('nobody')).logOut();
  await assert.rejects(server.open('nobody'), { code: 'NOT_FOUND' });
});

test('an_account_in_memory_survives_a_reopening', async () => {
  useHost({ storage: memoryStorage(), random: randomBytes });
  const carla = await server.register('carla');
  const chat = await carla.conversation('beto');
  await carla.suspend();
  await assert.rejects(chat.send('', { files: ['/photo.jpg'] }).until('stored'), /supplied no "files"/);
  await chat.send('from memory', { files: [Uint8Array.of(1, 2)] }).until('stored');
  await carla.close({ timeoutMs: 0 });
  await server.open('carla');
  assert.deepEqual(await (await arrival('from memory')).files[0]?.bytes(), Uint8Array.of(1, 2));
});

test('a_wrong_host_is_refused_with_its_cause', async () => {
  assert.throws(() => useHost({ ...host, storage: {} as never }), /host\.storage\.open must be a function/);
  useHost({ ...host, random: (count) => Promise.resolve(randomBytes(count)) as never });
  await assert.rejects(server.register('dora'), /random\(\) must return a Uint8Array of 32 bytes.*Promise/);
  for (const rows of [{ rows: [] }, [[0, 0, 0]]] as never[]) {
    const database = { query: () => Promise.resolve(rows), close: () => Promise.resolve() };
    useHost({ ...host, storage: sqliteStorage(() => Promise.resolve(database)) });
    await assert.rejects(server.open('dora'), /query\(\) must return an array of rows/);
  }
});
