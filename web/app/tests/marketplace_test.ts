// Runs the marketplace of docs/using/embedded_chat.md, outside the checkout, on three nodes with default limits.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import type { Locator, Page } from 'playwright-core';

import { freePort } from '../../../tests/harness/node/free_port.mjs';
import { end, start } from '../../../tests/harness/node/processes.mjs';
import { Server } from '../../sdk/tests/server.js';
import { exampleOf } from './manual.js';
import { laptop, openBrowser, phone, until, Visitor, type VisitOptions } from './people.js';
import { sea } from './sea.js';

const port = String(await freePort());
const shopUrl = `http://127.0.0.1:${port}`;
const nodes = await Server.createCluster({ 'http.origins': [shopUrl] });
const [first] = nodes;
await Promise.all(nodes.map((node) => node.restart()));
await until(() => first.admin('POST', '/v1/admin/bots', { handle: 'shop' }).catch(() => undefined));
const scopes = ['embed', 'groups', 'guests'];
const { token } = await until(() =>
  first
    .admin<{ token: string }>('POST', '/v1/admin/bots/shop/tokens', { scopes, confine: true })
    .catch(() => undefined),
);
const call = <Body>(method: string, path: string, body?: object): Promise<Body> =>
  first.callAs(token, method, path, body);
await until(() => call('POST', '/v1/groups', { external_id: 'ready', title: 'Ready' }).catch(() => undefined));

const [backendCode = '', pageCode = ''] = ['shop.mjs', 'shop.html'].map((name) =>
  exampleOf('using/embedded_chat.md', name),
);
const here = (code: string): string =>
  code
    .replaceAll('http://127.0.0.1:8080', first.url)
    .replace('listen(3000', `listen(${port}`)
    .replace("'shop.html'", JSON.stringify(first.store('shop.html')));
writeFileSync(first.store('shop.mjs'), here(backendCode));
writeFileSync(first.store('shop.html'), here(pageCode));
const backend = start('shop', process.execPath, [join(first.folder, 'shop.mjs')], { TOKEN: token });
await until(() => fetch(shopUrl).catch(() => undefined));
const browser = await openBrowser();
after(async () => {
  await browser.close();
  await end(backend, 'SIGKILL');
  for (const node of nodes) await node.stop();
});

async function arrive(role: 'buyer' | 'seller', options: VisitOptions = laptop): Promise<Visitor> {
  const visitor = await Visitor.arrive(browser, shopUrl, options);
  await visitor.reads('Log in to use the chat.');
  await visitor.click(`Log in as the ${role}`);
  await visitor.field.waitFor();
  return visitor;
}
const bubble = (within: Page | Locator, text: string): Locator => within.locator('.bubble', { hasText: text });
async function write(within: Page | Locator, text: string): Promise<void> {
  await within.getByRole('textbox').fill(text);
  await within.getByRole('button', { name: 'Send' }).click();
}
const hostState = (page: Page): Promise<unknown> =>
  page.evaluate(async () => [
    history.length,
    location.href,
    document.title,
    localStorage.length,
    sessionStorage.length,
    document.styleSheets.length,
    document.documentElement.getAttributeNames(),
    await caches.keys(),
    await navigator.serviceWorker.getRegistrations(),
  ]);

const [ana, beto] = [await arrive('buyer'), await arrive('seller', phone)];

test('the_example_is_short', () => {
  assert(pageCode.trim().split('\n').length <= 20 && backendCode.trim().split('\n').length <= 25);
});

test('the_first_load_is_small', async (t) => {
  const page = await browser.newPage();
  await page.context().addCookies([{ name: 'user', value: 'ana', url: shopUrl }]);
  const sizes: Promise<number>[] = [];
  page.on('requestfinished', (request) => sizes.push(request.sizes().then(({ responseBodySize }) => responseBodySize)));
  await page.goto(shopUrl);
  await page.getByRole('textbox').waitFor();
  const bytes = (await Promise.all(sizes)).reduce((sum, size) => sum + size);
  t.diagnostic(`${String(bytes)} bytes in ${String(sizes.length)} requests`);
  assert(bytes > 100_000 && bytes <= 300_000, String(bytes));
  await page.close();
});

test('a_buyer_and_a_seller_chat_without_changing_the_page', async () => {
  const before = await hostState(ana.page);
  await until(async () => {
    await ana.field.press('a');
    return beto.page.getByText('Ana Quispe typing').isVisible();
  });
  await write(ana.page, 'Is the *red* one in stock? <b>');
  await beto.sees('Is the red one in stock? <b>');
  await ana.seesTick('in stock', 'read');

  await bubble(beto.page, 'in stock').tap();
  await beto.picture('element-actions');
  await beto.isAccessible('actions');
  await beto.page.getByRole('group', { name: 'Message actions' }).getByRole('button', { name: 'Reply' }).tap();
  await beto.page.locator('input[type=file]').setInputFiles([
    { name: 'sea.png', mimeType: 'image/png', buffer: sea() },
    { name: 'invoice.pdf', mimeType: 'application/pdf', buffer: Buffer.from('%PDF invoice') },
  ]);
  await beto.write('Yes, here it is');
  const reply = bubble(ana.page, 'Yes, here it is');
  await reply.getByText('in stock').waitFor();
  await reply.locator('img:not(.is-preview)').waitFor();
  const [download] = await Promise.all([ana.page.waitForEvent('download'), reply.getByText('invoice.pdf').click()]);
  assert.equal(download.suggestedFilename(), 'invoice.pdf');

  await reply.press('Enter');
  await ana.page.locator('.message-actions :focus').press('Enter');
  await beto.page.getByRole('button', { name: /👍.*Ana Quispe/u }).waitFor();
  await ana.isAccessible('the conversation');
  await ana.picture('element-laptop');
  await beto.picture('element-phone');
  assert.deepEqual(await hostState(ana.page), before);
  assert.deepEqual([...ana.faults, ...beto.faults], []);
});

test('a_new_name_reaches_the_other_side', async () => {
  await call('PUT', '/v1/embedded/users', { external_id: 'ana', name: 'Ana Flores' });
  await write(ana.page, 'I have a new name');
  await beto.page.locator('.name', { hasText: 'Ana Flores' }).first().waitFor();
});

test('two_elements_and_a_second_tab_show_the_same_messages', async () => {
  const tab = await ana.page.context().newPage();
  await tab.goto(shopUrl);
  await tab.evaluate(() =>
    document
      .querySelector('main')
      ?.insertAdjacentHTML(
        'beforeend',
        '<chasqui-chat id="inbox" token-url="/chat-token" theme="dark"></chasqui-chat>',
      ),
  );
  const inbox = tab.locator('#inbox');
  await inbox.getByRole('button', { name: /Order 1042/ }).click();
  await write(inbox, 'from the inbox');
  for (const where of [beto.page, ana.page, tab.locator('chasqui-chat').first()])
    await bubble(where, 'from the inbox').waitFor();
  if (process.env['CHASQUI_PICTURES'])
    await inbox.screenshot({ path: join(process.env['CHASQUI_PICTURES'], 'element-inbox.png') });
  await tab.evaluate(() => document.querySelector('chasqui-chat')?.remove());
  await write(beto.page, 'after a removal');
  await bubble(inbox, 'after a removal').waitFor();
  await tab.close();
});

test('an_expired_token_is_renewed_once_for_all_tabs', async () => {
  let logins = 0;
  let isDown = false;
  let lifetimeS = 4;
  const buyer = await arrive('buyer', {
    ...laptop,
    prepare: async (context) => {
      await context.route(/chat-token/, async (route) => {
        if (!(await route.request().headerValue('cookie'))) return route.continue();
        if (isDown) return route.fulfill({ status: 502 });
        logins++;
        return route.fulfill({
          json: await call('POST', '/v1/embedded/logins', { external_id: 'ana', expires_in_s: lifetimeS }),
        });
      });
    },
  });
  const tab = await buyer.page.context().newPage();
  await tab.goto(shopUrl);
  await tab.getByRole('textbox').fill('a draft');
  await until(() => logins >= 4);
  isDown = true;
  await sleep(6_000); // A renewal that is in flight also shows a short disconnection.
  await buyer.reads('No connection');
  await write(buyer.page, 'written without a login');
  await buyer.seesTick('without a login', 'sending');
  isDown = false;
  lifetimeS = 15;
  await beto.sees('written without a login');
  await buyer.page.close();
  await write(beto.page, 'for the remaining tab');
  await bubble(tab, 'for the remaining tab').waitFor();
  const seen = logins;
  await until(() => logins > seen);
  await tab.getByRole('textbox').press('Enter');
  await beto.sees('a draft');
  assert(logins < 15, String(logins));
  await tab.context().close();
});

test('a_second_guest_of_a_browser_sees_nothing_of_the_first', async () => {
  const shared = await arrive('buyer');
  await shared.sees('from the inbox');
  await shared.page.evaluate('document.querySelector("chasqui-chat").logOut()');
  assert.deepEqual(await shared.page.evaluate(() => indexedDB.databases()), []);
  await shared.page.evaluate('document.cookie = "user=carla"; document.querySelector("chasqui-chat").reconnect()');
  await shared.reads('The chat is not available.');
  assert.equal(await shared.page.locator('.bubble').count(), 0);
  await shared.click('Log in as the seller');
  await write(shared.page, 'the seller, in the same browser');
  await ana.sees('the seller, in the same browser');
  assert.equal(await shared.page.locator('.is-mine .bubble', { hasText: 'from the inbox' }).count(), 0);
  await shared.page.context().close();
});

test('many_elements_share_one_login_which_ends_after_the_session', async () => {
  const shop = await arrive('buyer');
  let logins = 0;
  shop.page.on('request', (request) => (logins += Number(request.url().endsWith('/chat-token'))));
  await shop.page.evaluate(() =>
    document.body.insertAdjacentHTML('beforeend', '<chasqui-chat token-url="/chat-token"></chasqui-chat>'.repeat(12)),
  );
  await until(async () => (await shop.page.getByRole('button', { name: /Order 1042/ }).count()) === 12);
  assert.equal(logins, 1);

  const tab = await shop.page.context().newPage();
  await shop.page.context().clearCookies();
  await tab.goto(shopUrl);
  await tab.evaluate('document.querySelector("chasqui-chat").logOut()');
  await until(async () => (await shop.page.getByText('Log in to use the chat.').count()) === 13);
  assert.deepEqual(await tab.evaluate(() => indexedDB.databases()), []);
  await tab.context().close();
});

test('a_message_survives_the_restart_of_its_node', async () => {
  await first.kill();
  await write(ana.page, 'during the restart');
  await ana.seesTick('during the restart', 'sending');
  await first.start();
  await beto.sees('during the restart');
  await ana.seesTick('during the restart', 'read');
});
