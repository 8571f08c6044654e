// Drives the page with seeded random actions, and checks after each step that nothing is lost or misdirected, that
// erased content has left the browser, and that the screen matches a model.
//
// CHASQUI_STEPS and CHASQUI_SEED choose the run. A long run consists of rounds with new accounts and consecutive seeds,
// so a failure can be repeated on its own. A seed fixes the actions, but not their timing.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import type { Browser } from 'playwright-core';

import { FaultyProxy } from '../../sdk/tests/proxy.js';
import { Server } from '../../sdk/tests/server.js';
import { openBrowser } from './people.js';
import { Actions, weights } from './random/actions.js';
import { checkAll, eventually } from './random/checks.js';
import { Chat, Model, newItem, tokenPattern } from './random/model.js';
import { Scene } from './scene.js';

function setting(name: string, fallback: number, min: number): number {
  const value = Number(process.env[name] ?? fallback);
  assert.ok(
    Number.isSafeInteger(value) && value >= min,
    `${name} is "${process.env[name] ?? ''}": set it to an integer from ${String(min)} to 2^53 - 1`,
  );
  return value;
}

const steps = setting('CHASQUI_STEPS', 120, 1);
const firstSeed = setting('CHASQUI_SEED', 1, 0);
const roundSteps = 250;
const names = Object.entries(weights).flatMap(([name, weight]) =>
  Array<string>(weight).fill(name),
) as (keyof typeof weights)[];

let server: Server;
let proxy: FaultyProxy;
let browser: Browser;

before(async () => {
  server = await Server.start('--limits', 'bench');
  proxy = await FaultyProxy.start(server.url);
  browser = await openBrowser();
});
after(async () => {
  await browser.close();
  await server.stop();
  proxy.stop();
});

// Appends the name of each action to `log` before it runs.
async function play(scene: Scene, seed: number, count: number, log: string[]): Promise<void> {
  const direct = new Chat(scene.beto.me.handle, scene.direct);
  direct.items.push(newItem('hello', [], true));
  const model = new Model([direct, new Chat('Choir', scene.choir)], seed);
  const actions = new Actions(scene, model, proxy);
  await checkAll(scene, model);
  while (log.length < count) {
    const name = model.pick(names) ?? 'receive';
    log.push(name);
    if ((await actions[name]()) === false) log.pop();
    else await checkAll(scene, model);
  }
  await actions.reconnect();
  await checkAll(scene, model);
  await eventually(() => {
    for (const { isMine, isUnread, remote, text } of model.chats.flatMap(({ items }) => items))
      if (!isMine) assert.equal(remote?.state === 'read', !isUnread, `the read receipt of "${text}"`);
  });
  await scene.revoke();
  await scene.page.getByLabel('Password').waitFor();
  assert.equal(await scene.stores(tokenPattern), false, 'a revoked browser stores nothing');
}

for (let round = 0; round * roundSteps < steps; round++) {
  const seed = firstSeed + round;
  const count = Math.min(roundSteps, steps - round * roundSteps);
  test(`${String(count)}_random_actions_of_seed_${String(seed)}_match_the_model`, async (context) => {
    proxy.clear();
    const viewport = { width: 800, height: 640 };
    const scene = await Scene.create(server, browser, { suffix: String(round), url: proxy.url, viewport });
    const log: string[] = [];
    try {
      await play(scene, seed, count, log);
    } catch (error) {
      context.diagnostic(`repeat with CHASQUI_SEED=${String(seed)} CHASQUI_STEPS=${String(log.length)}`);
      context.diagnostic(`last actions: ${log.slice(-20).join(' ')}`);
      await scene.ana.picture(`random_${String(seed)}`);
      throw error;
    } finally {
      await Promise.all([scene.page.context().close(), scene.beto.close(), scene.anaElsewhere.close()]);
    }
  });
}
