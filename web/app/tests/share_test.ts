// Tests sharing into the app. A form on another page makes the same request as the system's share sheet.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, test } from 'node:test';

import { password } from '../../sdk/tests/server.js';
import { until } from './people.js';
import { ana, page, scene, server } from './scene_fixture.js';
import { checkScreens } from './screens.js';

interface Items {
  fields?: Record<string, string>;
  files?: string[]; // A file's content is "bytes of" and its name.
  referrer?: 'origin';
  isOffline?: boolean;
}
interface ShareTarget {
  action: string;
  method: string;
  enctype: string;
  params: Record<string, string> & { files: { name: string }[] };
}

const otherSite = createServer((_, response) => response.setHeader('Content-Type', 'text/html; charset=utf-8').end());
await once(otherSite.listen(0, '127.0.0.1'), 'listening');
after(() => otherSite.close());

// Leaves the app, and submits the form that its manifest describes.
async function share({ fields = {}, files = [], referrer, isOffline = false }: Items): Promise<void> {
  const manifest = (await (await fetch(`${server.url}/manifest.webmanifest`)).json()) as { share_target: ShareTarget };
  const { action, method, enctype, params } = manifest.share_target;
  await page.goto(`http://127.0.0.1:${(otherSite.address() as AddressInfo).port}/`);
  await page.context().setOffline(isOffline);
  const request = { action: server.url + action, method, enctype };
  await page.evaluate(
    ({ request, params, fields, files, policy }) => {
      document.head.append(Object.assign(document.createElement('meta'), { name: 'referrer', content: policy }));
      const form = document.body.appendChild(Object.assign(document.createElement('form'), request));
      for (const [key, value] of Object.entries(fields))
        form.append(Object.assign(document.createElement('input'), { name: params[key], value }));
      const chosen = new DataTransfer();
      for (const name of files) chosen.items.add(new File([`bytes of ${name}`], name, { type: 'text/plain' }));
      const input = { type: 'file', multiple: true, name: params.files[0]?.name, files: chosen.files };
      form.append(Object.assign(document.createElement('input'), input));
      form.submit();
    },
    { request, params, fields, files, policy: referrer ?? 'no-referrer' },
  );
  await page.waitForURL(`${server.url}/`);
  await page.locator('.chats, .welcome').waitFor();
}

const choose = (title: string): Promise<void> => page.locator('dialog .row', { hasText: title }).click();
const isErased = (text: string): Promise<boolean> => until(async () => !(await scene.stores(text)));

test('items_shared_offline_join_the_draft_and_leave_only_when_they_are_sent', async () => {
  await ana.field.fill('Look:');
  const fields = { title: 'a.txt', text: 'The lake https://example.org/lake', url: 'https://example.org/lake' };
  await share({ fields, files: ['a.txt', 'año.txt'], isOffline: true });
  await page.getByRole('dialog').getByText('2 files').waitFor();
  await page.reload();
  await choose('beto');
  await page.locator('.tray').getByText('año.txt').waitFor();
  const text = 'Look:\nThe lake https://example.org/lake';
  assert.equal(await ana.field.inputValue(), text);
  assert.equal(await page.evaluate(() => caches.has('shared items')), false);

  await page.context().setOffline(false);
  await page.reload();
  await scene.direct.send('ready').until('delivered');
  assert.deepEqual(
    scene.received.filter(({ files }) => files.length > 0),
    [],
  );
  await ana.click('Send');
  const { files } = await scene.betoGets(text);
  const contents = await Promise.all(files.map(async (file) => Buffer.from(await file.bytes()).toString()));
  assert.deepEqual(contents, ['bytes of a.txt', 'bytes of año.txt']);
});

test('a_share_that_does_not_fit_the_draft_waits_for_another_choice_and_cancelling_erases_it', async () => {
  await scene.attach('first.txt', 'first');
  await share({ files: Array.from({ length: 50 }, (_, i) => `many${i}.txt`) });
  await choose('beto');
  await page.getByRole('dialog').getByText('You can send up to 50 files').waitFor();
  assert.ok(await scene.stores('bytes of many49'));
  await ana.click('Close');
  await isErased('bytes of many');
});

test('an_empty_or_oversized_share_is_explained_and_not_stored', async () => {
  await share({});
  await ana.reads('Nothing arrived from the other app');
  await share({ files: Array.from({ length: 51 }, (_, i) => `many${i}.txt`) });
  await ana.reads('You can send up to 50 files');
  await share({ fields: { text: 'many '.repeat(14_000) } });
  await ana.reads('The shared text is too long');
  assert.equal(await scene.stores('many'), false);
  await ana.click('Close');
  await isErased('tooLarge');
});

test('a_form_that_names_another_site_as_its_referrer_is_ignored', async () => {
  await share({ fields: { text: 'planted' }, referrer: 'origin' });
  assert.equal(await scene.stores('planted'), false);
});

test('a_share_expires', async () => {
  await share({ fields: { text: 'forgotten' } });
  await ana.reads('forgotten');
  await page.evaluate(() => {
    const laterMs = Date.now() + 3_700_000;
    Date.now = () => laterMs;
  });
  await choose('Choir');
  await ana.reads('These items are no longer available');
  await isErased('forgotten');
});

test('logging_out_erases_a_share_and_a_later_share_waits_for_the_login', async () => {
  await share({ files: ['private.txt'] });
  await ana.reads('private.txt');
  await scene.revoke();
  await page.locator('.welcome').waitFor();
  assert.equal(await scene.stores('private.txt'), false);

  await share({ fields: { title: 'The lake', url: 'https://example.org/lake' } });
  await ana.reads('Log in to choose a chat');
  await page.getByLabel('Username').fill('ana');
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.keyboard.press('Enter');
  await choose('Choir');
  await until(async () => (await ana.field.inputValue()) === 'The lake\nhttps://example.org/lake');
});

test('the_dialog_is_accessible', async () => {
  await share({ fields: { text: 'From our trip' }, files: ['a.txt', 'b.txt'] });
  await checkScreens(ana, async ({ check }) => {
    await page.locator('dialog .row').first().waitFor();
    await check('share', 'dialog');
  });
});
