// A streamed video keeps playing on a cluster of three real nodes when its link expires and when its node fails.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { Account } from '@chasqui/client';
import type { Browser, Locator } from 'playwright-core';

import { password, Server } from '../../sdk/tests/server.js';
import { stateOf } from './media_chat.js';
import { video } from './media_files.js';
import { laptop, openBrowser, until, Visitor } from './people.js';

const nodes = await Server.createCluster();
let browser: Browser;
let player: Locator;

before(async () => {
  browser = await openBrowser();
  await Promise.all(nodes.map((node) => node.restart({ 'http.public': nodes.map(({ url }) => url) })));
  const server = nodes[0].url;
  const ana = await Visitor.arrive(browser, server, laptop);
  await ana.register('ana');
  const beto = await Account.register({ server, handle: 'beto', password, store: nodes[0].store('beto') });
  try {
    const group = await beto.createGroup({ title: 'Cinema', members: ['ana'] });
    await group.send('', { files: [{ data: video('mp4', 400, 400), name: 'long.mp4' }] }).until('accepted');
  } finally {
    await beto.close();
  }
  await ana.page.getByRole('navigation').getByRole('button', { name: 'Cinema' }).waitFor();
  // A slow connection keeps the browser from buffering the whole file.
  const session = await ana.page.context().newCDPSession(ana.page);
  const slow = { offline: false, latency: 0, downloadThroughput: 200_000, uploadThroughput: -1 };
  await session.send('Network.enable');
  await session.send('Network.emulateNetworkConditions', slow);
  await ana.page.getByRole('navigation').getByRole('button', { name: 'Cinema' }).click();
  await ana.click('Play video: long.mp4');
  player = ana.page.locator('video');
  await until(async () => (await stateOf(player)).positionS > 1);
});
after(async () => {
  await browser.close();
  for (const node of nodes) await node.stop();
});

// Jumps to a part that is not buffered, and returns the URL from which it then plays.
async function playFrom(positionS: number): Promise<string> {
  await player.evaluate((one, currentTime) => void Object.assign(one, { currentTime, playbackRate: 1.25 }), positionS);
  const hasPassed = (passedS: number): boolean => (document.querySelector('video')?.currentTime ?? 0) > passedS;
  await player.page().waitForFunction(hasPassed, positionS + 1, { timeout: 90_000, polling: 100 });
  const { speed, url } = await stateOf(player);
  assert.equal(speed, 1.25);
  return url;
}

test('a_video_keeps_playing_after_its_link_expires', async () => {
  const { url } = await stateOf(player);
  const expired = url.replace(/until=\d+/, 'until=1');
  assert.match(await (await fetch(expired)).text(), /expired/);
  await player.page().route(
    ({ href }) => href === url,
    (route) => route.continue({ url: expired }),
  );
  assert.notEqual(await playFrom(200), url);
});

test('a_video_keeps_playing_after_its_node_fails', async () => {
  const { origin } = new URL((await stateOf(player)).url);
  const node = nodes.find(({ url }) => url === origin);
  assert(node);
  await node.kill();
  assert.notEqual(new URL(await playFrom(380)).origin, origin);
});
