// A streamed video keeps playing on a cluster of three real nodes when its link expires and when its node fails.
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';

import { Account } from '@chasqui/client';
import type { Browser, Locator } from 'playwright-core';

import { freePort } from '../../sdk/tests/free_port.js';
import { password } from '../../sdk/tests/server.js';
import { stateOf } from './media_chat.js';
import { video } from './media_files.js';
import { laptop, openBrowser, until, Visitor } from './people.js';

const folder = mkdtempSync(join(tmpdir(), 'chasqui-failover-'));
const nodes = new Map<string, ChildProcess>(); // by origin
let browser: Browser;
let player: Locator;

async function startCluster(): Promise<string> {
  const addresses = await Promise.all(Array.from({ length: 6 }, async () => `127.0.0.1:${await freePort()}`));
  const origins = addresses.slice(0, 3).map((address) => `http://${address}`);
  const peers = addresses.slice(3).map((address, i) => `{node = ${i + 1}, address = "${address}"}`);
  for (const [i, origin] of origins.entries()) {
    const config = join(folder, `${i}.toml`);
    const cluster = `[cluster]\nid = "media"\nnodes_per_process = 1\npeers = [${peers.join()}]`;
    writeFileSync(config, `[http]\npublic = ${JSON.stringify(origins)}\n[node]\nid = ${i + 1}\n${cluster}\n`);
    const options = ['--config', config, '--listen', new URL(origin).host, '--data-dir', join(folder, String(i))];
    nodes.set(origin, spawn(join(process.env['CHASQUI_BIN_DIR'] ?? '', 'chasquid'), options, { stdio: 'ignore' }));
  }
  for (const origin of origins) await until(async () => (await fetch(`${origin}/readyz`).catch(() => undefined))?.ok);
  return String(origins[0]);
}

before(async () => {
  browser = await openBrowser();
  const server = await startCluster();
  const ana = await Visitor.arrive(browser, server, laptop);
  await ana.register('ana');
  const beto = await Account.register({ server, handle: 'beto', password, store: join(folder, 'beto') });
  try {
    const group = await beto.createGroup({ title: 'Cinema', members: ['ana'] });
    await group.send('', { files: [{ data: video('mp4', 400, 400), name: 'long.mp4' }] }).until('accepted');
  } finally {
    await beto.close();
  }
  await ana.page.getByRole('button', { name: 'Cinema' }).waitFor();
  // A slow connection keeps the browser from buffering the whole file.
  const session = await ana.page.context().newCDPSession(ana.page);
  const slow = { offline: false, latency: 0, downloadThroughput: 200_000, uploadThroughput: -1 };
  await session.send('Network.enable');
  await session.send('Network.emulateNetworkConditions', slow);
  await ana.page.getByRole('button', { name: 'Cinema' }).click();
  await ana.click('Play video: long.mp4');
  player = ana.page.locator('video');
  await until(async () => (await stateOf(player)).positionS > 1);
});
after(async () => {
  for (const node of nodes.values()) node.kill('SIGKILL');
  await browser.close();
  rmSync(folder, { recursive: true, force: true });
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
  assert(nodes.get(origin)?.kill('SIGKILL'));
  assert.notEqual(new URL(await playFrom(380)).origin, origin);
});
