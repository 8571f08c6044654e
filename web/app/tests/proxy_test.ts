// The web client behind a faulty reverse proxy: the user never has to retry, and a blocked WebSocket is explained.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, before, beforeEach, test } from 'node:test';

import type { Conversation } from '@chasqui/client';
import type { Browser } from 'playwright-core';

import { HttpProxy } from '../../../tests/harness/proxy/http_proxy.mjs';
import { Server } from '../../sdk/tests/server.js';
import { openBrowser, phone, until, Visitor } from './people.js';
import { sea } from './sea.js';

const timeoutMs = 60_000;
const largeBytes = 8_100_000; // more than the page caches
let server: Server;
let proxy: HttpProxy;
let browser: Browser;
let ana: Visitor;
let group: Conversation;

before(async () => {
  server = await Server.start();
  proxy = await HttpProxy.start(server.url);
  browser = await openBrowser();
  ana = await Visitor.arrive(browser, proxy.url, phone);
  ana.page.setDefaultTimeout(timeoutMs);
});
beforeEach(() => {
  proxy.clear();
});
after(async () => {
  await browser.close();
  await server.stop();
  proxy.stop();
});

test('sign_up_survives_proxy_errors', async () => {
  proxy.inject('POST /v1/accounts', 502, 'cut');
  await ana.register('ana');
  assert.equal(proxy.seen('POST /v1/accounts').length, 3);
  group = await (await server.register('beto')).createGroup({ title: 'Beach', members: ['ana'] });
  await ana.page.locator('nav').getByRole('button', { name: /Beach/ }).click();
});

test('small_and_large_images_load_after_proxy_errors', async () => {
  for (const paddingBytes of [0, largeBytes]) {
    proxy.inject('GET /v1/files', 502, 504);
    const name = `sea-${String(paddingBytes)}.png`;
    const data = Buffer.concat([sea(), Buffer.alloc(paddingBytes)]);
    await group.send('', { files: [{ data, name, type: 'image/png' }] }).until('accepted');
    const image = ana.page.getByRole('button', { name }).locator('img');
    await until(() => image.evaluate((element: HTMLImageElement) => element.complete && element.naturalWidth > 0));
  }
});

test('a_large_saved_file_resumes', async () => {
  const data = randomBytes(largeBytes);
  group.send('', { files: [{ data, name: 'large.bin' }] });
  proxy.inject('GET /v1/files', 502, 'cut', 503, 'cut');
  const button = ana.page.getByRole('button', { name: /large\.bin/ }).and(ana.page.locator('.card-line'));
  const [download] = await Promise.all([ana.page.waitForEvent('download'), button.click()]);
  assert.equal(download.suggestedFilename(), 'large.bin');
  assert(data.equals(readFileSync(await download.path())));
});

test('an_outage_is_not_reported_as_a_blocked_websocket', async () => {
  await server.kill();
  for (const probes of [1, 2, 3, 4]) await until(() => proxy.seen('GET /readyz/node').length >= probes);
  assert.equal(await ana.page.locator('.connection-banner').count(), 0);
  await server.start();
});

test('a_dropped_upgrade_shows_a_banner_until_the_proxy_is_fixed', async () => {
  proxy.dropsUpgrade = true;
  proxy.disconnectAll();
  const banner = ana.page.getByRole('alert').filter({ hasText: 'Upgrade and Connection headers' });
  await banner.waitFor();
  await ana.write('sent later');
  assert(await ana.isInSight(banner));
  assert(await ana.isInSight(ana.field));
  await ana.isAccessible('the banner', '.connection-banner');
  proxy.dropsUpgrade = false;
  await banner.waitFor({ state: 'detached' });
  await until(async () => (await group.history()).some(({ text }) => text === 'sent later'));
  assert.deepEqual(ana.faults, []);
});
