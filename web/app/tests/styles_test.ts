// The page contains only the login's styles. No view may appear before its own styles have arrived.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';

import { Server } from '../../sdk/tests/server.js';
import { intercept, laptop, openBrowser, until, Visitor } from './people.js';

const [server, browser] = await Promise.all([Server.start(), openBrowser()]);
after(async () => {
  await browser.close();
  await server.stop();
});

// Returns a visitor whose requests for the style sheet fail until `release` is called.
async function arriveWithoutStyles(): Promise<{ ana: Visitor; release: () => void }> {
  const ana = await Visitor.arrive(browser, 'about:blank', { ...laptop, serviceWorkers: 'block' });
  const release = await intercept(ana.page, '**/style-*.css', (route) => route.fulfill({ status: 503 }));
  await Promise.all([ana.page.waitForResponse('**/style-*.css'), ana.page.goto(server.url)]);
  await ana.page.getByLabel('Username').waitFor();
  return { ana, release };
}

// Runs in the page.
function computedStyles(): string[] {
  return [...document.querySelectorAll('main, main *')].flatMap((element) => {
    const style = getComputedStyle(element);
    const names = [...style].filter((name) => !name.startsWith('--'));
    return names.map(
      (name) => `${element.tagName}.${element.classList.value} ${name}: ${style.getPropertyValue(name)}`,
    );
  });
}

test('the_login_does_not_change_when_the_other_styles_arrive', async () => {
  const { ana, release } = await arriveWithoutStyles();
  const before = new Set(await ana.page.evaluate(computedStyles));
  release();
  await until(() => ana.page.evaluate(() => document.styleSheets.length === 2));
  const changed = (await ana.page.evaluate(computedStyles)).filter((line) => !before.has(line));
  assert.deepEqual(changed, [], 'move these rules to base.css');
  assert.deepEqual(ana.faults, []);
});

test('the_chats_wait_for_their_styles', async () => {
  const { ana, release } = await arriveWithoutStyles();
  const registered = ana.register('ana');
  await ana.page.locator('.welcome').waitFor({ state: 'detached' });
  assert.equal(await ana.page.locator('.chats').count(), 0);
  release();
  await registered;
});

test('the_styles_load_offline', async () => {
  const beto = await Visitor.arrive(browser, server.url, laptop);
  const { page } = beto;
  await beto.register('beto');
  await until(() => page.evaluate(() => navigator.serviceWorker.controller !== null));
  await (await page.context().newCDPSession(page)).send('Network.clearBrowserCache');
  await page.context().setOffline(true);
  await server.kill();
  await page.reload();
  assert.equal(await page.locator('.chats').evaluate((chats) => getComputedStyle(chats).display), 'grid');
});
