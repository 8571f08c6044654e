// The page erases its data after a revocation or a confirmation, and keeps it after any other failure.
import assert from 'node:assert/strict';
import { mkdirSync, renameSync } from 'node:fs';
import { test } from 'node:test';

import { password } from '../../sdk/tests/server.js';
import { until } from './people.js';
import { ana, page, scene, server } from './scene_fixture.js';

async function logIn(): Promise<void> {
  await page.getByLabel('Username', { exact: true }).fill('ana');
  await page.getByLabel('Password').fill(password);
  await ana.click('Log in');
  await scene.open('beto');
}

// Makes every transaction of the page fail, until the returned function is called.
async function breakStorage(): Promise<() => Promise<void>> {
  const repair = await page.evaluateHandle(() => {
    const original = Reflect.get(IDBDatabase.prototype, 'transaction');
    IDBDatabase.prototype.transaction = () => {
      throw new DOMException('The disk is full.', 'QuotaExceededError');
    };
    return () => void (IDBDatabase.prototype.transaction = original);
  });
  return () => repair.evaluate((run) => run());
}

test('a_storage_failure_locks_the_page_and_the_unsent_message_arrives_once', async () => {
  const repair = await breakStorage();
  await ana.write('despite the disk');
  await page.getByText('Browser storage is full or unavailable').waitFor();
  await ana.isAccessible('the lock screen');
  await repair();
  await scene.open('beto');
  await ana.write('afterwards');
  await scene.betoGets('afterwards');
  assert.equal(scene.received.filter(({ text }) => text === 'despite the disk').length, 1);
  assert.equal((await scene.anaElsewhere.devices()).length, 2);
});

test('a_revocation_erases_everything_in_every_tab', async () => {
  await ana.field.fill('secret draft');
  await scene.attach('a.txt', 'secret file');
  scene.choir.send('secret message');
  const tab = await page.context().newPage();
  await tab.goto(server.url);
  await tab.getByText('secret message').waitFor();
  for (const kind of ['draft', 'file', 'message']) await until(() => scene.stores(`secret ${kind}`));
  await scene.revoke();
  for (const one of [page, tab]) await one.getByLabel('Password').waitFor();
  await tab.close();
  assert.equal(await scene.stores('secret|beto|Choir'), false);
  await until(() => page.url() === `${server.url}/`);
  assert.equal(await page.title(), 'Chasqui');
  await logIn();
  assert.equal(await ana.field.inputValue(), '');
});

async function swapDisk(): Promise<void> {
  await server.kill();
  renameSync(server.store('data'), server.store('swapping'));
  renameSync(server.store('spare'), server.store('data'));
  renameSync(server.store('swapping'), server.store('spare'));
  await server.start();
}

test('a_server_without_its_disk_locks_the_page_until_the_disk_is_back', async () => {
  await Promise.all([scene.beto.close(), scene.anaElsewhere.close()]);
  mkdirSync(server.store('spare'));
  await ana.field.fill('precious draft');
  await swapDisk();
  await page.getByText('doesn’t recognize this browser').waitFor();
  await server.kill();
  await page.reload();
  await page.getByText('doesn’t recognize this browser').waitFor();
  assert.ok(await scene.stores('afterwards'));
  await swapDisk();
  await scene.row('Draft: precious draft').waitFor();
});

test('the_lock_screen_erases_only_after_a_confirmation', async () => {
  await swapDisk();
  await ana.click('Log in again…');
  assert.ok(await scene.stores('precious draft'));
  await ana.click('Delete data and log in');
  await page.getByLabel('Password').waitFor();
  assert.equal(await scene.stores('precious draft|afterwards'), false);
});
