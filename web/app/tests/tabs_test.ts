// The tab that holds the store closes while it writes a message. The recipient must get that message exactly once.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';

import type { Page } from 'playwright-core';

import { until } from './people.js';
import { ana, page, scene, server } from './scene_fixture.js';

type Stall = 'before the write' | 'after the write';

afterEach(async () => {
  for (const tab of page.context().pages()) if (tab !== page) await tab.close();
});

async function openTab(): Promise<Page> {
  const tab = await page.context().newPage();
  await tab.goto(`${server.url}/#@beto`);
  await tab.locator('.messages[aria-busy=false]').waitFor();
  return tab;
}

// Returns a tab that holds the store, with Ana's page as its follower.
async function openHolder(): Promise<Page> {
  const holder = await openTab();
  await page.reload();
  await page.locator('.messages[aria-busy=false]').waitFor();
  return holder;
}

// Sends `text` from `writer`, and closes `holder` once its write of that message has stalled.
async function interrupt(holder: Page, stall: Stall, writer: Page, text: string): Promise<void> {
  await holder.evaluate((when) => {
    const { prototype } = IDBObjectStore;
    const put = Reflect.get(prototype, 'put');
    const report = (): void => void (document.body.dataset['stalled'] = '');
    prototype.put = function (...args) {
      const keepOpen = (): void => void (this.count().onsuccess = keepOpen);
      if (this.name === 'said' && when === 'before the write') {
        keepOpen();
        report();
      } else if (this.name === 'said') {
        queueMicrotask(() => (this.transaction.oncomplete = report));
      }
      return put.apply(this, args);
    };
  }, stall);
  const field = writer.getByRole('textbox', { name: 'Message' });
  await field.fill(text);
  await field.press('Enter');
  await holder.locator('body[data-stalled]').waitFor();
  await scene.bubble(text).waitFor();
  await holder.close();
}

async function assertSentOnce(text: string): Promise<void> {
  await scene.betoGets(text);
  await ana.write(`after ${text}`);
  await scene.betoGets(`after ${text}`);
  await until(async () => (await page.locator('.is-sending, .unsent').count()) === 0);
  assert.equal(scene.received.filter((message) => message.text === text).length, 1);
  assert.equal(await scene.bubble(text).count(), 1);
}

for (const stall of ['before the write', 'after the write'] as const) {
  const name = stall.replaceAll(' ', '_');

  test(`a_message_is_sent_once_if_its_tab_closes_${name}`, async () => {
    const holder = await openHolder();
    await interrupt(holder, stall, holder, `own, ${stall}`);
    await assertSentOnce(`own, ${stall}`);
  });

  test(`a_third_tab_shows_a_message_once_if_the_holder_closes_${name}`, async () => {
    const holder = await openHolder();
    const writer = await openTab();
    await interrupt(holder, stall, writer, `third, ${stall}`);
    await assertSentOnce(`third, ${stall}`);
  });
}
