// What the page downloads and stores of photos, and that what it has works offline.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { after, before, test } from 'node:test';

import type { FileDetails, Message } from '@chasqui/client';
import type { Browser, BrowserContext, Locator, Page, WebSocketRoute } from 'playwright-core';

import { temporaryFolder } from '../../../tests/harness/node/processes.mjs';
import { HttpProxy, type Seen } from '../../../tests/harness/proxy/http_proxy.mjs';
import { Server } from '../../sdk/tests/server.js';
import { hasWidth } from './media_chat.js';
import { cameraPhoto, cornerColours, detailedPhoto, location, photo } from './media_files.js';
import { openBrowser, phone, until } from './people.js';
import { Scene } from './scene.js';
import { cachedSizes, limitQuota } from './touch_screen.js';

const large = detailedPhoto(1); // 2,000 pixels wide
const small = new Blob([new Uint8Array(photo('400x300'))], { type: 'image/jpeg' });
const sockets: WebSocketRoute[] = [];
let server: Server;
let proxy: HttpProxy;
let browser: Browser;
let scene: Scene;
let page: Page;

before(async () => {
  [server, browser] = await Promise.all([Server.start({ 'limits.profile': 'bench' }), openBrowser()]);
  proxy = await HttpProxy.start(server.url);
  const prepare = (context: BrowserContext): Promise<void> =>
    context.routeWebSocket(/./, (socket) => sockets.push(socket, socket.connectToServer()));
  scene = await Scene.create(server, browser, { ...phone, url: proxy.url, prepare });
  ({ page } = scene);
  await scene.open('beto');
});
after(async () => {
  await browser.close();
  await server.stop();
  proxy.stop();
  assert.deepEqual(scene.ana.faults, []);
});

const image = (name: string): Locator =>
  page.locator(`.picture[aria-label="Photo: ${name}"] img:not(.is-preview)`).last();
const showsWidth = (name: string, pixels: number): Promise<boolean> => until(() => hasWidth(image(name), pixels));
const downloads = (id: string | undefined): number =>
  proxy.seen('GET').filter(({ url }) => url.includes(id ?? '')).length;
// The application and its databases take several MB, and how many depends on Chromium's version.
const usedBytes = (): Promise<number> => page.evaluate(async () => (await navigator.storage.estimate()).usage ?? 0);

function receive(name: string, details: Partial<FileDetails> = {}): Promise<Message> {
  const file = { name, type: 'image/jpeg', data: large, width: 2_000, height: 1_500, ...details };
  return scene.direct.send('', { files: [file] }).until('accepted');
}
async function send(name: string, data: Buffer, type = 'image/jpeg'): Promise<Message> {
  await scene.attach(name, data, type);
  return sendDraft(name.replace('.heic', '.jpg'));
}
async function sendDraft(name: string): Promise<Message> {
  await scene.ana.click('Send');
  return until(() => scene.received.find(({ files }) => files[0]?.name === name));
}
async function setOnline(isOnline: boolean): Promise<void> {
  proxy.dropsUpgrade = !isOnline;
  proxy.rule = () => (isOnline ? undefined : 'reset');
  if (!isOnline) proxy.disconnectAll();
  await page.evaluate(() => dispatchEvent(new Event('online')));
}
async function inStorageSettings(act: () => Promise<void>): Promise<void> {
  await page.locator('nav button:has(.icon-gear)').dispatchEvent('click');
  await page.click('[data-page=storage]');
  await act();
  await scene.ana.click('Close');
}

test('a_sent_photo_has_a_small_rendition_that_is_erased_with_it', async () => {
  const message = await send('sent.jpg', large);
  const rendition = message.files[0]?.rendition ?? assert.fail();
  assert.ok((await rendition.bytes()).length <= 56_000);
  await until(async () => (await cachedSizes(page)).length === 2);
  await page.locator('.bubble').last().press('Enter');
  await scene.ana.click('Delete for everyone');
  await scene.ana.confirm('Delete for everyone');
  await until(async () => (await cachedSizes(page)).length === 0);
  await until(() => message.content.kind === 'deleted');
  await assert.rejects(rendition.bytes(), { code: 'NOT_FOUND' });
});

test('a_bubble_downloads_only_the_rendition_and_the_viewer_the_photo', async () => {
  const [file] = (await receive('both.jpg', { rendition: small })).files;
  await showsWidth('both.jpg', 400);
  assert.equal(downloads(file?.id), 0);
  await setOnline(false);
  await image('both.jpg').click();
  await until(() => hasWidth(page.locator('.lightbox img'), 400));
  await setOnline(true);
  await until(() => hasWidth(page.locator('.lightbox img'), 2_000));
  await scene.ana.click('Close');
});

test('a_missing_or_unusable_rendition_is_replaced_by_the_photo', async () => {
  await receive('broken.jpg', { rendition: new Blob(['no image'], { type: 'image/jpeg' }) });
  await showsWidth('broken.jpg', 2_000);
  await receive('script.jpg', {
    rendition: new Blob(['<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>'], { type: 'image/svg+xml' }),
  });
  await showsWidth('script.jpg', 2_000);
  const notFound = (response: ServerResponse): void =>
    void response.writeHead(404, { 'Content-Type': 'application/problem+json' }).end('{"code":"NOT_FOUND"}');
  const id = (await scene.choir.send('', { files: [{ data: small }] }).until('accepted')).files[0]?.id ?? '';
  proxy.rule = ({ url }) => (url.includes(id) ? notFound : undefined);
  await receive('missing.jpg', { rendition: small });
  await showsWidth('missing.jpg', 2_000);
  proxy.clear();
});

test('a_refused_rendition_does_not_refuse_the_message', async () => {
  let uploads = 0;
  proxy.rule = ({ method, url }) => (method === 'POST' && /upload/.test(url) && ++uploads === 2 ? 403 : undefined);
  const [file] = (await send('refused.jpg', detailedPhoto(2))).files;
  assert.equal(file?.rendition, undefined);
  assert.equal(uploads, 2);
  proxy.clear();
});

test('a_rendition_that_stays_unavailable_only_delays_the_message', async () => {
  const isSmall = ({ method, headers }: Seen): boolean =>
    method === 'POST' && Number(headers['upload-length']) < 60_000;
  proxy.rule = (seen) => (isSmall(seen) ? 503 : undefined);
  assert.equal((await send('delayed.jpg', detailedPhoto(7))).files[0]?.rendition, undefined);
  proxy.clear();
});

test('transfers_that_a_change_of_network_has_silenced_resume_with_the_connection', async () => {
  const silenced = new Set<string>();
  proxy.rule = ({ method, url }) => {
    if (!['PATCH', 'GET'].includes(method) || !/^\/v1\/(uploads|files)/.test(url) || silenced.has(method))
      return undefined;
    silenced.add(method);
    return () => undefined; // It never responds.
  };
  await receive('down.jpg', { data: detailedPhoto(8) });
  const sent = send('up.jpg', detailedPhoto(9));
  await until(() => silenced.size === 2);
  for (const socket of sockets) await socket.close();
  assert.ok((await sent).files[0]?.rendition);
  await showsWidth('down.jpg', 2_000);
  proxy.clear();
});

test('unsent_sent_and_forwarded_photos_work_after_an_offline_reload', async () => {
  await send('early.jpg', detailedPhoto(3));
  await page.locator('.bubble').last().press('Enter');
  await scene.ana.click('Forward');
  await page.locator('dialog .row', { hasText: 'Choir' }).click();
  await page.locator('dialog .main').click();
  await until(() => page.evaluate(() => !Object.keys(localStorage).some((key) => key.startsWith('outbox '))));
  await scene.back(1);
  await scene.open('beto');
  await setOnline(false);
  await scene.attach('unsent.jpg', detailedPhoto(4), 'image/jpeg');
  await scene.ana.click('Send');
  await page.getByText('Waiting for a connection').waitFor();
  await scene.ana.picture('unsent_photo');
  await page.reload();
  const opensInFull = async (name: string): Promise<void> => {
    await page.locator(`.picture[aria-label="Photo: ${name}"]`).scrollIntoViewIfNeeded();
    await image(name).click();
    await until(() => hasWidth(page.locator('.lightbox img'), 2_000));
    await scene.ana.click('Close');
  };
  await opensInFull('unsent.jpg');
  await opensInFull('early.jpg');
  await scene.back(1);
  await scene.open('Choir');
  await opensInFull('early.jpg');
  await scene.back(1);
  await scene.open('beto');
  await setOnline(true);
  await until(() => scene.received.find(({ files }) => files[0]?.name === 'unsent.jpg' && files[0].rendition));
});

test('an_attachment_is_sent_as_it_was_attached', async () => {
  const path = server.store('minutes.txt');
  writeFileSync(path, 'first version');
  await page.locator('.composer input[type=file]').setInputFiles(path);
  await until(() => scene.stores('first version'));
  rmSync(path);
  const [file] = (await sendDraft('minutes.txt')).files;
  assert.equal(Buffer.from((await file?.bytes()) ?? []).toString(), 'first version');
});

// Chromium decodes only the AV1 variant of that container, whereas Safari also decodes an iPhone's HEVC.
test('a_heic_photo_becomes_a_jpeg_if_the_browser_can_decode_it', async () => {
  const decodable = cameraPhoto('avif', 320, 200);
  decodable.write('heic', 8);
  const file = (await send('phone.heic', decodable, 'image/heic')).files[0] ?? assert.fail();
  const bytes = Buffer.from(await file.bytes());
  assert.deepEqual([file.type, bytes.toString('hex', 0, 3), bytes.includes(location)], ['image/jpeg', 'ffd8ff', false]);
  assert.equal(new Set(cornerColours(bytes)).size, 2);
  await scene.attach('other.heic', cameraPhoto('heic', 320, 200), 'image/heic');
  assert.equal((await sendDraft('other.heic')).files[0]?.type, 'image/heic');
});

test('the_data_saver_defers_photos_without_a_rendition', async () => {
  await inStorageSettings(() => page.getByLabel('Data saver').check());
  const [file] = (await receive('heavy.jpg', { data: detailedPhoto(5) })).files;
  await receive('light.jpg', { rendition: small });
  await showsWidth('light.jpg', 400);
  const load = page.getByRole('button', { name: /^Load photo/ });
  await load.waitFor();
  assert.equal(downloads(file?.id), 0);
  await load.click();
  await showsWidth('heavy.jpg', 2_000);
  await inStorageSettings(() => page.getByLabel('Data saver').uncheck());
});

test('settings_clear_the_photos_and_nothing_else', async () => {
  await scene.attach('draft.txt', 'kept draft');
  await inStorageSettings(async () => {
    await page.locator('.stored-media', { hasText: 'MB' }).waitFor();
    await scene.ana.click('Clear photos and files');
    await page.locator('.stored-media', { hasText: /^0/ }).waitFor();
  });
  assert.deepEqual(await cachedSizes(page), []);
  await page.reload();
  await showsWidth('light.jpg', 400);
  await sendDraft('draft.txt');
});

test('only_photos_near_the_screen_are_downloaded', async () => {
  await scene.back(1);
  const data = detailedPhoto(6);
  const messages = await Promise.all(Array.from({ length: 30 }, (_, i) => receive(`${String(i)}.jpg`, { data })));
  const elsewhere = await scene.anaElsewhere.conversation('beto');
  await elsewhere.send('seen').until('accepted');
  await until(() => elsewhere.markRead().then(() => messages.every(({ state }) => state === 'read')));
  await scene.row('seen').waitFor();
  await scene.row('seen').locator('.badge').waitFor({ state: 'detached' });
  await page.reload();
  await scene.open('beto');
  await showsWidth('26.jpg', 2_000);
  assert.ok(downloads(messages[0]?.files[0]?.id) <= 7);
});

test('the_cache_keeps_to_a_fifth_of_the_quota', async () => {
  await page.evaluate(() => void (navigator.storage.estimate = () => Promise.resolve({ quota: 10_000_000 })));
  await receive('newest.jpg');
  await showsWidth('newest.jpg', 2_000);
  await until(async () => (await cachedSizes(page)).reduce((a, b) => a + b, 0) <= 2_000_000);
  assert.equal((await cachedSizes(page)).at(-1), large.length);
});

test('photos_that_are_on_the_screen_make_room_for_a_draft_and_for_messages', async () => {
  // Unlike cachedSizes(), this opens no entry. Chromium keeps counting one that is erased while it is being read.
  const isCacheEmpty = (): Promise<boolean> =>
    page.evaluate(async () => (await (await caches.open('pictures')).keys()).length === 0);
  const fillQuota = async (name: string): Promise<void> => {
    await limitQuota(page, 1e9);
    await receive(name, { data: Buffer.concat([large, Buffer.alloc(7e6)]) });
    await showsWidth(name, 2_000);
    await page.reload(); // Now the photo comes from the cache.
    await showsWidth(name, 2_000);
    await limitQuota(page, (await usedBytes()) - 3.5e6); // Everything but the photo fits.
  };
  await fillQuota('first.jpg');
  await scene.attach('room.txt', 'a draft that needs room');
  await until(isCacheEmpty);
  await until(() => scene.stores('a draft that needs room'));
  await fillQuota('second.jpg');
  // Chromium notices the new quota only after a while.
  for (let i = 0; !(await isCacheEmpty()); i++) {
    assert.ok(i < 60, 'the quota was never reached');
    await scene.direct.send(`line ${String(i)}`).until('delivered');
    await scene.bubble(`line ${String(i)}`).waitFor();
    await page.waitForTimeout(1_000);
  }
  await page.reload();
  await sendDraft('room.txt');
});

test('a_write_is_repeated_when_another_one_has_already_made_room', async () => {
  // The next writes of the journal and of a draft fail, and then find nothing left to erase.
  await page.evaluate(async () => {
    await caches.delete('pictures');
    const failOnce = (prototype: object, storeName?: string): void => {
      const put = Reflect.get(prototype, 'put') as (...values: unknown[]) => unknown;
      Reflect.set(prototype, 'put', function (this: { name?: string }, ...values: unknown[]) {
        if (this.name !== storeName) return put.apply(this, values);
        Reflect.set(prototype, 'put', put);
        throw new DOMException('', 'QuotaExceededError');
      });
    };
    failOnce(IDBObjectStore.prototype, 'journal');
    failOnce(Cache.prototype);
  });
  await scene.attach('late.txt', 'a draft that came second');
  await until(() => scene.stores('a draft that came second'));
  await sendDraft('late.txt');
  await scene.direct.send('still here').until('delivered');
  await scene.bubble('still here').waitFor();
});

test('a_file_that_exceeds_the_storage_names_that_cause', async () => {
  await limitQuota(page, (await usedBytes()) + 2e6);
  await page.reload();
  await page.waitForTimeout(31_000); // Chromium remembers the free space for that long.
  // Playwright copies a buffer into the page as text, which takes too long on a busy machine.
  const file = `${temporaryFolder()}/huge.bin`;
  writeFileSync(file, Buffer.alloc(40e6, 1));
  await page.locator('.composer input[type=file]').setInputFiles(file);
  await scene.ana.click('Send');
  await page.locator('.unsent').getByText('Browser storage is full').waitFor();
});
