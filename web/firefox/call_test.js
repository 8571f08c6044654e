// Firefox calls Chromium through the relay.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { end } from '../../tests/harness/node/processes.mjs';
import { installProbe, joinWithProbe, openCallBrowser, readMedia, receives, Relay } from '../app/tests/call_tools.js';
import { until } from '../app/tests/people.js';
import { password, Server } from '../sdk/tests/server.js';
import { launchFirefox, startSpeaker } from './firefox.js';

test('firefox_and_chromium_see_and_hear_each_other', { timeout: 300_000 }, async (t) => {
  const server = await Server.create();
  const relay = new Relay(server.folder);
  await server.restart(relay.settings);
  const socket = join(server.folder, 'speaker');
  const speaker = startSpeaker(server.folder, socket);
  await until(() => existsSync(socket));
  const firefox = await launchFirefox(socket, { 'media.peerconnection.ice.loopback': true });
  const chromium = await openCallBrowser();
  t.after(async () => {
    await Promise.all([firefox.close(), chromium.close(), end(speaker, 'SIGKILL')]);
    relay.stop();
    await server.stop();
  });

  const beto = await joinWithProbe(chromium, server.url, 'beto');
  const page = await firefox.newPage();
  await page.goto(`${server.url}/#@beto`);
  await page.evaluate(installProbe);
  await page.locator('input[autocomplete=username]').fill('ana');
  await page.locator('input[type=password]').fill(password);
  await page.keyboard.press('Enter');
  await page.locator('main textarea').fill('hello');
  await page.locator('button[aria-label=Send]').click();
  await beto.click('1 message request');
  await beto.page.locator('nav').getByRole('button', { name: /^ana/ }).click();
  await beto.click('Accept');
  await beto.write('call me');

  const flows = () =>
    Promise.all([page, beto.page].map((one) => receives(() => one.evaluate(readMedia), { video: true })));
  await page.locator('button[aria-label="Video call"]').click();
  await beto.click('Answer');
  await flows();
  relay.stop();
  await beto.reads('Restoring the connection');
  relay.start();
  await beto.page.getByRole('timer').waitFor();
  await flows();
  await beto.click('Hang up');
  await page.waitForSelector('.call', { hidden: true });
  await beto.click('Video call');
  await page.locator('.call-controls:not(.is-new) .is-go').click();
  await flows();
  assert.deepEqual(beto.faults, []);
});
