// Importing this gives a test file one server, browser and scene, with the chat with Beto open.
import assert from 'node:assert/strict';
import { after, before } from 'node:test';

import type { Browser, Page } from 'playwright-core';

import { Server } from '../../sdk/tests/server.js';
import { openBrowser, type Visitor } from './people.js';
import { Scene } from './scene.js';

export let server: Server;
export let browser: Browser;
export let scene: Scene;
export let ana: Visitor;
export let page: Page;

before(async () => {
  server = await Server.start({ 'limits.profile': 'bench' });
  browser = await openBrowser();
  scene = await Scene.create(server, browser);
  ({ ana, page } = scene);
  await scene.open('beto');
});
after(async () => {
  await browser.close();
  await server.stop();
  assert.deepEqual(ana.faults, []);
});
