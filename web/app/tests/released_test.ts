// The current web client opens the browser storage of each released version, as recorded by released_record.ts.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { Server } from '../../sdk/tests/server.js';
import { restoreStorage } from './browser_storage.js';
import { hasWidth } from './media_chat.js';
import { laptop, openBrowser, until, Visitor } from './people.js';

const released = fileURLToPath(new URL('../../../tests/released/', import.meta.url));
const archiveOf = (format: string): string => join(released, format, 'browser.tar.xz');
const formats = readdirSync(released).filter((format) => existsSync(archiveOf(format)));
assert.notDeepEqual(formats, [], `no browser.tar.xz under ${released}`);

for (const format of formats) {
  test(`the_database_of_format_${format}_opens_and_its_unsent_messages_are_sent_once`, async (context) => {
    const server = await Server.create();
    context.after(() => server.stop());
    execFileSync('tar', ['xJf', archiveOf(format), '-C', server.folder]);
    await server.start();
    const browser = await openBrowser();
    context.after(() => browser.close());
    // /healthz has the client's origin but does not run the client.
    const ana = await Visitor.arrive(browser, `${server.url}/healthz`, { ...laptop, serviceWorkers: 'block' });
    await ana.page.evaluate(restoreStorage, readFileSync(server.store('browser.json'), 'utf8'));

    // Without a connection, the page can show only the contents of its database.
    await ana.page.routeWebSocket('**/v1/connect', (socket) => socket.close());
    await ana.page.route('**/v1/**', (route) => route.abort());
    await ana.page.goto(`${server.url}/#@beto`);
    await ana.sees('hola, beto');
    await ana.sees('at the beach');
    await ana.sees('deleted');
    await ana.page.locator('.reactions', { hasText: '👍' }).waitFor();
    await ana.seesTick('unsent text', 'sending');
    await ana.seesTick('unsent file', 'sending');
    assert.equal(await ana.field.inputValue(), 'a draft');
    if (Number(format) >= 16) {
      await ana.page.locator('.paused', { hasText: 'Do not disturb' }).waitFor();
      await ana.openSettings('privacy');
      assert.equal(await ana.page.getByLabel('Who can add me to groups').inputValue(), 'contacts');
      await ana.click('Close');
    }
    if (Number(format) >= 17) {
      await ana.page.locator('nav .row-title', { hasText: 'Uncle Beto' }).waitFor();
      // This message is still held, so withdrawing it leaves no event in the history below.
      await ana.choose('withdrawn after the upgrade', 'Don’t send');
      await ana.confirm('Don’t send');
      await ana.page.getByText('Message discarded.').waitFor();
    }
    if (Number(format) >= 18) {
      await until(() => hasWidth(ana.page.locator('.picture img:not(.is-preview)'), 480));
      await ana.openSettings('storage');
      assert.ok(await ana.page.getByLabel('Data saver').isChecked());
      await ana.click('Close');
    }
    // Before format 16, the database has no search index.
    await ana.page.getByRole('searchbox').fill('the bea');
    await ana.page.locator('.found .row-last', { hasText: 'at the beach' }).waitFor();
    assert.deepEqual(ana.faults, []);
    await ana.page.close();

    // A new tab is not subject to the routes above, so it connects.
    const page = await ana.page.context().newPage();
    await page.goto(`${server.url}/#@beto`);
    await page.locator('.bubble', { hasText: 'unsent file' }).locator('.tick.is-accepted').waitFor();
    server.chasqui('beto', 'send', 'ana', 'both arrived');
    await page.locator('.bubble', { hasText: 'both arrived' }).waitFor();
    const last = Number(format) >= 18 ? 7 : 6; // the number of the last recorded event
    const history = server.chasqui('beto', 'history', 'ana', '--after', String(last), '--json').trim().split('\n');
    const texts = history
      .map((line) => JSON.parse(line) as { text: string | null; caption?: string })
      .map(({ text, caption }) => text ?? caption);
    assert.deepEqual(texts, ['unsent text', 'unsent file', 'both arrived']);
    server.chasqui('beto', 'save', 'ana', String(last + 2), '--out', server.folder);
    assert.equal(readFileSync(server.store('queued.txt'), 'utf8'), 'stored in the browser');
    if (Number(format) < 9) return;

    // Since format 9, the storage also has chat settings, of which the pin is unconfirmed, and a draft's attachment.
    await page.getByRole('button', { name: 'Send', exact: true }).click();
    await page.locator('.bubble', { hasText: 'a draft' }).locator('.tick.is-accepted').waitFor();
    server.chasqui('beto', 'save', 'ana', String(last + 4), '--out', server.folder);
    assert.equal(readFileSync(server.store('draft.txt'), 'utf8'), 'attached to a draft');
    server.chasqui('laptop', 'login', 'ana', '--password-file', server.store('password'));
    const { settings } = JSON.parse(server.chasqui('laptop', 'chats', '--json')) as {
      settings: { is_pinned: boolean; starred: number[] };
    };
    assert.deepEqual([settings.is_pinned, settings.starred], [true, [2]]);
  });
}
