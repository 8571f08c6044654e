// Tests link previews from the composer to the reader. The server fetches them from a site on loopback.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, test } from 'node:test';

import type { Locator } from 'playwright-core';

import { until } from './people.js';
import { ana, page, scene, server } from './scene_fixture.js';
import { checkScreens } from './screens.js';
import { sea } from './sea.js';

let finishSlowPage: (() => void) | undefined;
const site = createServer(({ url = '' }, response) => {
  const send = (type: string, body: string | Buffer): void =>
    void response.writeHead(200, { 'Content-Type': type }).end(body);
  const html = `<title>Page ${url.slice(1)}</title><meta property="og:image" content="/sea.png">
    <meta property="og:description" content="The &lt;b&gt;highest&lt;/b&gt; navigable lake">`;
  if (url === '/sea.png') send('image/png', Buffer.concat([sea(), Buffer.alloc(100_000)]));
  else if (url === '/slow') finishSlowPage = () => send('text/html', html);
  else if (url === '/missing') response.writeHead(404).end();
  else send('text/html', html);
});
after(() => {
  site.close();
  site.closeAllConnections();
});

let origin = '';
const requests: string[] = []; // by the browser: the URL, and the body if there is one

const draftCard = (title = ''): Locator => page.locator('.composer .link-card', { hasText: title });
const card = (text: string): Locator => page.locator('.bubble', { hasText: text }).locator('.link-card');
const previewResponse = (): Promise<unknown> => page.waitForResponse('**/v1/link-previews');

async function typeLink(path: string): Promise<string> {
  const text = `See *${origin}/${path}*`;
  await ana.field.fill(text);
  await draftCard(`Page ${path.replace(/#.*/, '')}`).waitFor();
  return text;
}

test('no_preview_is_requested_until_the_operator_enables_them', async () => {
  await once(site.listen(0, '127.0.0.1'), 'listening');
  origin = `http://127.0.0.1:${(site.address() as AddressInfo).port}`;
  page.context().on('request', (request) => requests.push(`${request.url()} ${request.postData() ?? ''}`));
  await ana.field.fill(`${origin}/early`);
  // Timers fire in order, so the composer's shorter delay is over after this one.
  await page.evaluate(() => new Promise((resolve) => setTimeout(resolve, 700)));
  assert.doesNotMatch(requests.join(), /link-previews/);
  await server.configure({ 'link_previews.enabled': true, 'link_previews.allow': [origin] });
  await page.reload();
  await draftCard('Page early').waitFor();
});

test('a_preview_is_sent_with_a_small_image_and_the_browser_never_contacts_the_site', async () => {
  const text = await typeLink('lake#secret');
  await ana.click('Send');
  const { image, ...preview } = (await scene.betoGets(text)).linkPreview ?? assert.fail('no preview');
  const description = 'The <b>highest</b> navigable lake';
  assert.deepEqual(preview, { url: `${origin}/lake#secret`, title: 'Page lake', description });
  assert.ok(image && image.length <= 16 * 1024);
  assert.equal(await card('/lake').textContent(), `Page lake${description}${new URL(origin).host}`);
  await until(() =>
    card('/lake')
      .locator('img')
      .evaluate((img: HTMLImageElement) => img.naturalWidth === 320),
  );
  assert.equal(await draftCard().count(), 0);
  assert.deepEqual(
    requests.filter((request) => request.startsWith(origin) || request.includes('secret')),
    [],
  );
});

test('a_dismissed_preview_stays_dismissed_after_a_reload', async () => {
  const text = await typeLink('dismissed');
  await ana.click('Remove link preview');
  await page.reload();
  await ana.field.waitFor();
  assert.equal(await scene.stores('Page dismissed'), false);
  await ana.click('Send');
  assert.equal((await scene.betoGets(text)).linkPreview, undefined);
});

test('a_slow_or_missing_page_does_not_delay_the_message', async () => {
  await ana.field.fill(`${origin}/slow`);
  const finish = await until(() => finishSlowPage);
  const late = previewResponse();
  await ana.click('Send');
  assert.equal((await scene.betoGets(`${origin}/slow`)).linkPreview, undefined);
  finish();
  await late;
  await Promise.all([previewResponse(), ana.field.fill(`${origin}/missing`)]);
  await ana.click('Send');
  assert.equal((await scene.betoGets(`${origin}/missing`)).linkPreview, undefined);
  assert.equal(await scene.stores('Page slow'), false);
});

test('an_edit_keeps_replaces_or_removes_the_preview', async () => {
  const text = await typeLink('first');
  await ana.click('Send');
  const message = await scene.betoGets(text);
  await ana.choose('/first', 'Edit');
  await ana.field.fill(`${text} today`);
  await ana.click('Save');
  assert.equal((await scene.betoGets(`${text} today`)).linkPreview?.title, 'Page first');
  await ana.choose('today', 'Edit');
  await typeLink('first2');
  await ana.click('Save');
  await until(() => message.linkPreview?.title === 'Page first2');
  await ana.choose('Page first2', 'Edit');
  await ana.click('Remove link preview');
  await ana.click('Save');
  await until(() => !message.linkPreview);
  await card('/first2').waitFor({ state: 'detached' });
});

test('a_preview_survives_the_offline_outbox_and_forwarding_but_not_deletion', async () => {
  const text = await typeLink('offline');
  await server.kill();
  await page.reload();
  await ana.click('Send');
  await page.reload();
  await card('/offline').waitFor();
  await server.start();
  const message = await scene.betoGets(text);
  assert.equal(message.linkPreview?.title, 'Page offline');
  const copy = await scene.direct.forward(message).until('accepted');
  await card('Forwarded').waitFor();
  await copy.delete();
  await card('Forwarded').waitFor({ state: 'detached' });
  await ana.choose('/offline', 'Delete for everyone');
  await ana.confirm('Delete for everyone');
  await until(async () => !(await scene.stores('Page offline')));
});

test('a_card_shows_the_real_host_and_only_for_a_link_of_the_text', async () => {
  const linkPreview = { url: 'https://bank.example', title: 'Bank' };
  scene.direct.send('Prefix https://bank.example.other.example', { linkPreview });
  const url = 'https://b\u0430nk.example/';
  scene.direct.send(`Lookalike ${url}`, { linkPreview: { ...linkPreview, url } });
  assert.equal(await card('Lookalike').locator('bdi').textContent(), 'xn--bnk-6cd.example');
  await ana.sees('Prefix');
  assert.equal(await card('Prefix').count(), 0);
});

test('previews_are_accessible_in_each_language', async () => {
  await typeLink('Titicaca');
  await ana.click('Send');
  await typeLink('Taquile');
  await checkScreens(ana, async ({ check }) => {
    await card('Titicaca').waitFor();
    await check('link_preview', '.draft-preview, .link-card');
  });
});
