// Importing this gives a test file a server, its administrator Ana in the console, and the SDK user Beto.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, beforeEach } from 'node:test';

import type { Account } from '@chasqui/client';
import type { Browser, Page } from 'playwright-core';

import { programPath, run } from '../../../tests/harness/node/processes.mjs';
import { Server } from '../../sdk/tests/server.js';
import { ConsoleDriver } from './admin_driver.js';
import { laptop, openBrowser, Visitor } from './people.js';

export const markup = '<img src=x><i>a&amp;b</i>';
export const server = await Server.create({ 'limits.profile': 'bench' });
export const receiver = { url: '', status: 204 }; // of outgoing webhooks
export let browser: Browser;
export let ana: Visitor;
export let page: Page;
export let admin: ConsoleDriver;
export let beto: Account;

const listener = createServer((_, response) => response.writeHead(receiver.status).end());

before(async () => {
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  receiver.url = `http://127.0.0.1:${(listener.address() as AddressInfo).port}`;
  // Linking an identity needs an issuer, but does not contact it.
  await server.configure({
    'http.public': [server.url],
    'outbound.allow': [receiver.url],
    'oidc.issuer': receiver.url,
    'oidc.client_id': 'chasqui',
  });
  [browser, beto] = await Promise.all([openBrowser(), server.register('beto')]);
  ana = await Visitor.arrive(browser, server.url, { ...laptop, permissions: ['clipboard-read', 'clipboard-write'] });
  await ana.register('ana');
  await run(programPath('chasqui'), ['admin', 'user', 'promote', 'ana', '--data-dir', server.data]);
  admin = new ConsoleDriver(ana);
  ({ page } = ana);
  await page.goto(`${server.url}/admin`);
});
// A failed test may have left a dialog open.
beforeEach(() => page.keyboard.press('Escape'));
after(async () => {
  await browser.close();
  await server.stop();
  listener.close();
  assert.deepEqual(ana.faults, []); // includes CSP violations
});
