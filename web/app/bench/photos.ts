// What a phone transfers to open a chat of 40 photos, and to scroll through a gallery of 240. The page has sent them.
import type { Browser } from 'playwright-core';

import { HttpProxy } from '../../../tests/harness/proxy/http_proxy.mjs';
import type { Server } from '../../sdk/tests/server.js';
import { detailedPhoto } from '../tests/media_files.js';
import { phone, until, Visitor } from '../tests/people.js';
import { Scene } from '../tests/scene.js';

const chatPhotos = 40;
const galleryPhotos = 240;
const quietMs = 2_000;

export interface PhotoCosts {
  photoBytes: number; // the mean size of the originals
  chatBytes: number;
  galleryBytes: number;
}

// The oldest photos go in albums, and the last `chatPhotos` in a message each.
async function sendPhotos(scene: Scene): Promise<void> {
  await scene.open('Choir');
  for (let sent = 0; sent < galleryPhotos;) {
    const count = sent < galleryPhotos - chatPhotos ? 10 : 1;
    for (let i = 0; i < count; i++) await scene.attach(`${String(++sent)}.jpg`, detailedPhoto(sent), 'image/jpeg');
    await scene.ana.click('Send');
    await until(() => scene.received.flatMap(({ files }) => files).length === sent);
  }
  await scene.page.close();
}

export async function measurePhotos(browser: Browser, server: Server): Promise<PhotoCosts> {
  const scene = await Scene.create(server, browser, { suffix: '_photos' });
  await sendPhotos(scene);
  const proxy = await HttpProxy.start(server.url);
  const link = (await scene.anaElsewhere.linkDevice()).link.replace(server.url, proxy.url);
  const { page } = await Visitor.arrive(browser, link, phone);
  // Counts both directions, with headers, until nothing has been transferred for a while.
  const transferred = async (act: () => Promise<unknown>): Promise<number> => {
    const before = proxy.tcp.counts.bytes;
    await act();
    for (let bytes = -1; bytes !== proxy.tcp.counts.bytes; await page.waitForTimeout(quietMs))
      bytes = proxy.tcp.counts.bytes;
    return proxy.tcp.counts.bytes - before;
  };
  await transferred(() => page.evaluate(() => navigator.serviceWorker.ready.then(() => true)));
  const chatBytes = await transferred(() => page.locator('nav .row-title', { hasText: 'Choir' }).click());
  const galleryBytes = await transferred(async () => {
    await page.locator('.chat .bar > button').last().click();
    await page.getByRole('button', { name: /^Media/ }).click();
    await page.locator('.gallery .thumbnail').first().waitFor();
    while ((await page.locator('.gallery .thumbnail img').evaluateAll(countSharp)) < galleryPhotos) {
      await page.locator('.gallery-panel').evaluate((panel) => panel.scrollBy(0, panel.clientHeight / 2));
      await page.waitForTimeout(200);
    }
  });
  await page.close();
  proxy.stop();
  const photoBytes = scene.received.flatMap(({ files }) => files).reduce((sum, file) => sum + file.sizeBytes, 0);
  return { photoBytes: photoBytes / galleryPhotos, chatBytes, galleryBytes };
}

function countSharp(images: HTMLImageElement[]): number {
  return images.filter(({ naturalWidth }) => naturalWidth > 100).length;
}
