// Records the archive that released_test.ts opens: ana's browser storage, the server's store and beto's CLI home.
// The web client is the one built into the chasquid in CHASQUI_BIN_DIR. tests/released/README.md has the command.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

import { Server } from '../../sdk/tests/server.js';
import { dumpStorage } from './browser_storage.js';
import { photo } from './media_files.js';
import { laptop, openBrowser, until, Visitor } from './people.js';

const archive = process.argv[2];
assert(archive, 'pass the path of the archive to write');

// Few shards and one store keep the archive small.
const server = await Server.start({ 'node.shards': 8, 'cluster.nodes_per_process': 1 });
const browser = await openBrowser();
try {
  server.chasqui('beto', 'register', 'beto');
  const ana = await Visitor.arrive(browser, `${server.url}/#@beto`, { ...laptop, serviceWorkers: 'block' });
  await ana.register('ana');
  await ana.write('hola, beto');
  await ana.seesTick('hola, beto', 'accepted');
  server.chasqui('beto', 'send', 'ana', 'at the beech');
  server.chasqui('beto', 'edit', 'ana', '2', 'at the beach');
  server.chasqui('beto', 'send', 'ana', 'a mistake');
  server.chasqui('beto', 'delete', 'ana', '4');
  server.chasqui('beto', 'react', 'ana', '1', '👍');
  await ana.page.locator('.reactions', { hasText: '👍' }).waitFor();
  await ana.choose('at the beach', 'Star');

  // Do-not-disturb and a privacy setting come from another device. Opening the settings stores the latter.
  server.chasqui('tablet', 'login', 'ana', '--password-file', server.store('password'));
  server.chasqui('tablet', 'dnd', 'on');
  server.chasqui('tablet', 'privacy', '--adds', 'contacts');
  await ana.page.locator('.paused', { hasText: 'Do not disturb' }).waitFor();
  await ana.openSettings('privacy');
  await until(async () => (await ana.page.getByLabel('Who can add me to groups').inputValue()) === 'contacts');
  await ana.openSettings('storage');
  await ana.page.getByLabel('Data saver').check();
  await ana.click('Close');

  // A nickname is an account setting, which the browser stores too.
  server.chasqui('tablet', 'nickname', 'beto', 'Uncle Beto');
  await ana.page.locator('nav .row-title', { hasText: 'Uncle Beto' }).waitFor();

  // The page caches a photo that it has sent.
  const hills = { name: 'hills.jpg', mimeType: 'image/jpeg', buffer: photo() };
  await ana.page.locator('input[type=file]').setInputFiles(hills);
  await ana.write('the hills');
  await ana.seesTick('the hills', 'accepted');

  await server.kill();
  await ana.page.locator('nav .row-title').click({ button: 'right' });
  await ana.click('Pin chat');
  for (const text of ['withdrawn before the upgrade', 'a typo', 'withdrawn after the upgrade']) {
    await ana.write(text);
    await ana.seesTick(text, 'sending');
  }
  await ana.choose('withdrawn before the upgrade', 'Don’t send');
  await ana.confirm('Don’t send');
  await ana.page.getByText('Message discarded.').waitFor();
  await ana.choose('a typo', 'Edit');
  await ana.field.fill('unsent text');
  await ana.click('Save');
  await ana.seesTick('unsent text', 'sending');
  const file = { name: 'queued.txt', mimeType: 'text/plain', buffer: Buffer.from('stored in the browser') };
  await ana.page.locator('input[type=file]').setInputFiles(file);
  await ana.write('unsent file');
  await ana.seesTick('unsent file', 'sending');
  const attachment = { name: 'draft.txt', mimeType: 'text/plain', buffer: Buffer.from('attached to a draft') };
  await ana.page.locator('input[type=file]').setInputFiles(attachment);
  await ana.field.fill('a draft');
  await sleep(2000); // the page does not signal when its writes are stored

  await ana.page.route('**/blank', (route) => route.fulfill({ contentType: 'text/html', body: '' }));
  await ana.page.goto(`${server.url}/blank`);
  writeFileSync(server.store('browser.json'), await ana.page.evaluate(dumpStorage));
  const excluded = ['listen', '*.sock', 'lock', 'LOCK', 'LOG*', 'BALLAST'].map((name) => `--exclude=${name}`);
  const flags = ['--owner=0', '--group=0', '--numeric-owner', ...excluded];
  execFileSync('tar', ['cJf', archive, ...flags, '-C', server.folder, 'browser.json', 'data', 'home-beto']);
} finally {
  await browser.close();
  await server.stop();
}
