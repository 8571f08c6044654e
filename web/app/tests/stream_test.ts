// A bot's streamed answer in the web client.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';

import { Server } from '../../sdk/tests/server.js';
import { laptop, openBrowser, until, Visitor } from './people.js';

const server = await Server.start();
const browser = await openBrowser();
after(async () => {
  await browser.close();
  await server.stop();
});

const ana = await Visitor.arrive(browser, server.url, laptop);
await ana.register('ana');
await server.admin('POST', '/v1/admin/bots', { handle: 'support' });
const scopes = ['messages:write'];
const { token } = await server.admin<{ token: string }>('POST', '/v1/admin/bots/support/tokens', { scopes });

async function bot(method: string, path: string, body?: object): Promise<void> {
  const headers = { Authorization: `Bearer ${token}` };
  const response = await fetch(`${server.url}/v1${path}`, { method, headers, body: body && JSON.stringify(body) });
  assert(response.ok, await response.text());
}

test('an_answer_grows_and_its_message_replaces_it_without_a_gap', async () => {
  const { page } = ana;
  const partial = page.locator('.streamed');
  await ana.find('@support');
  await ana.write('How do I return an order?');
  await page.locator('li[data-number="1"]').waitFor();

  await bot('PUT', '/conversations/ana/stream');
  await partial.getByText('typing…').waitFor();
  await page.locator('.head').getByText('typing…').waitFor();
  await bot('DELETE', '/conversations/ana/stream');
  await partial.waitFor({ state: 'detached' });

  const text = `Print the label. ${'Then wait. '.repeat(400)}Done.`;
  await bot('PUT', '/conversations/ana/stream', { text: 'Print the label.' });
  await partial.getByText('Print the label.').waitFor();
  await ana.isAccessible('a streamed answer');
  await bot('PUT', '/conversations/ana/stream', { text });
  await partial.getByText('Done.').waitFor();

  // Counts the copies of the answer's end in every frame.
  const copies = await page.evaluateHandle(() => {
    const counts = new Set<number>();
    const count = (): void => {
      counts.add((document.querySelector('.messages')?.textContent ?? '').split('Done.').length - 1);
      requestAnimationFrame(count);
    };
    count();
    return counts;
  });
  await bot('POST', '/messages', { to: 'ana', text });
  await bot('DELETE', '/conversations/ana/stream');
  await page.locator('li[data-number="2"]').getByText('Done.').waitFor();
  await until(async () => (await partial.count()) === 0);
  assert.deepEqual(await copies.evaluate((counts) => [...counts]), [1]);
  assert.deepEqual(ana.faults, []);
});
