// Runs the support chat of web/sdk/examples/ unchanged, on another origin than the server.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';

import type { Group } from '@chasqui/client';
import type { Locator, Page } from 'playwright-core';

import { freePort } from '../../../tests/harness/node/free_port.mjs';
import { end, run, start } from '../../../tests/harness/node/processes.mjs';
import { Server } from '../../sdk/tests/server.js';
import { intercept, openBrowser, until } from './people.js';

const port = String(await freePort());
const shopUrl = `http://127.0.0.1:${port}`;
const server = await Server.start({ 'http.origins': [shopUrl] });
const agent = await server.register('agent');
await server.admin('POST', '/v1/admin/bots', { handle: 'shop' });
const { token } = await until(() =>
  server
    .admin<{ token: string }>('POST', '/v1/admin/bots/shop/tokens', { scopes: ['embed', 'groups'], confine: true })
    .catch(() => undefined),
);
const env = { CHASQUI_SERVER: server.url, CHASQUI_TOKEN: token, SUPPORT_AGENT: 'agent', PORT: port };
const example = '../sdk/examples/support_backend.js';
const backend = start('support_backend', process.execPath, [example], env);
await until(() => fetch(shopUrl).catch(() => undefined));
const browser = await openBrowser();
const context = await browser.newContext();
after(async () => {
  await browser.close();
  await end(backend, 'SIGKILL');
  await server.stop();
});

const shows = (page: Page, text: string): Promise<void> =>
  page.locator('.bubble .text').getByText(text, { exact: true }).waitFor();
const hasTick = (page: Page, text: string, state: string): Promise<void> =>
  page.locator('.bubble', { hasText: text }).locator(`.tick.is-${state}`).waitFor();
const field = (page: Page): Locator => page.getByRole('textbox', { name: 'Message' });

async function chat(page: Page, question: string, into = field(page)): Promise<void> {
  const received = agent.once('message', ({ text }) => text === question);
  await into.fill(question);
  await page.keyboard.press('Enter');
  (await received).conversation.send(`About ${question}`);
  await shows(page, `${question}`);
  await shows(page, `About ${question}`);
}

test('the_backend_explains_that_it_needs_one_url', async () => {
  const settings = Object.entries({ ...env, CHASQUI_SERVER: `${server.url},${server.url}` });
  await assert.rejects(run('env', [...settings.map((pair) => pair.join('=')), process.execPath, example]), /one URL/);
});

test('a_visit_without_a_message_creates_no_account', async () => {
  const page = await browser.newPage();
  await Promise.all([page.waitForResponse(/chat-login/), page.goto(shopUrl)]);
  assert.deepEqual((await server.admin<{ items: object[] }>('GET', '/v1/admin/users?q=guest__')).items, []);
  await page.close();
});

test('a_customer_chats_with_support_in_two_tabs_and_after_a_reload', async () => {
  const [first, second] = [await context.newPage(), await context.newPage()];
  await first.goto(shopUrl);
  await chat(first, 'my order', first.getByLabel('Your question'));
  await second.goto(shopUrl);
  await chat(second, 'my invoice');
  await shows(first, 'About my invoice');
  await second.close();
  await first.reload();
  await shows(first, 'About my order');
  await chat(first, 'my refund');
  assert.equal(agent.conversations.length, 1);
  await first.close();
});

test('a_reply_is_delivered_to_a_hidden_page_and_read_on_a_visible_one', async () => {
  const page = await context.newPage();
  const setHidden = (value: boolean): Promise<void> =>
    page.evaluate((value) => {
      Object.defineProperty(document, 'hidden', { value, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    }, value);
  await page.goto(shopUrl);
  await setHidden(true);
  const group = agent.conversations[0] as Group;
  assert.equal((await group.info()).members.find(({ role }) => role === 'owner')?.person.handle, 'shop');
  const reply = group.send('It ships today');
  await shows(page, 'It ships today');
  const later = group.send('Anything else?');
  await until(() => later.state === 'delivered');
  assert.equal(reply.state, 'delivered');
  await setHidden(false);
  await until(() => later.state === 'read');
  await page.close();
});

test('a_message_stays_visible_while_the_server_is_down', async () => {
  const page = await context.newPage();
  await page.goto(shopUrl);
  await shows(page, 'About my refund');
  await server.kill();
  await field(page).fill('anyone?');
  await page.keyboard.press('Enter');
  await hasTick(page, 'anyone?', 'sending');
  await server.start();
  await hasTick(page, 'anyone?', 'delivered');
  await page.close();
});

test('the_page_shows_why_the_chat_has_ended', async () => {
  const page = await browser.newPage();
  await page.goto(shopUrl);
  const [{ from }] = await Promise.all([
    agent.once('message', ({ text }) => text === 'spam'),
    chat(page, 'spam', page.getByLabel('Your question')),
  ]);
  await server.admin('POST', `/v1/admin/users/${from.handle}/suspend`, {});
  await page.getByText('Log in to use the chat.').waitFor();
  await until(async () => (await page.evaluate(() => indexedDB.databases())).length === 0);
  await page.reload();
  await page.getByText('Your account is suspended.').waitFor();
  await page.close();
});

test('a_renewal_survives_failures_and_does_not_interrupt_typing', async () => {
  await agent.close();
  await server.configure({ 'accounts.max_login_age_s': 15 });
  const page = await context.newPage();
  await page.goto(shopUrl);
  await shows(page, 'About my refund');
  await page.getByText('No connection').waitFor({ state: 'hidden' }); // The stored messages appear before it connects.
  await field(page).pressSequentially('still ');
  const allowLogins = await intercept(page, /chat-login/, (route) => route.fulfill({ status: 502 }));
  await page.route(/chat-login/, (route) => route.abort(), { times: 1 });
  await page.getByText('No connection').waitFor();
  await page.keyboard.type('here\nand ');
  await hasTick(page, 'still here', 'sending');
  allowLogins();
  await hasTick(page, 'still here', 'accepted');
  await page.keyboard.type('typing');
  assert.equal(await field(page).inputValue(), 'and typing');
  assert.equal(await page.getByRole('alert').count(), 0);
});
