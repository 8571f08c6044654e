// Drives the page with seeded random actions, and checks after each step that nothing is lost or misdirected, that
// erased content has left the browser, that the screen matches a model and the server, and that exactly the prescribed
// alerts and refusals have appeared. The server has its default limits, the device's clock is wrong in three of four
// rounds, and the page changes its language every 40 steps. random/features.ts lists the actions.
//
// CHASQUI_STEPS and CHASQUI_SEED choose the run. A long run consists of rounds with a new server and consecutive seeds,
// so a failure can be repeated on its own. A seed fixes the actions, but not their timing.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import type { Browser, BrowserContext } from 'playwright-core';

import { HttpProxy } from '../../../tests/harness/proxy/http_proxy.mjs';
import { Server } from '../../sdk/tests/server.js';
import { texts } from '../src/i18n.js';
import { languageCodes, setTestLanguage, switchLanguage } from './languages.js';
import { openBrowser } from './people.js';
import { Actions } from './random/actions.js';
import { checkAll, eventually } from './random/checks.js';
import { installClock, randomOffsetMs } from './random/clock.js';
import { describeState } from './random/describe.js';
import { features, type Feature } from './random/features.js';
import { Chat, count, Model, newItem, spentMs, tally, timed, tokenPattern } from './random/model.js';
import { installProbe } from './random/probe.js';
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
const languageSteps = 40;
const slowMs = 4_000;

let browser: Browser;

before(async () => {
  browser = await openBrowser();
});
after(async () => {
  await browser.close();
  for (const [name, times] of [...tally].sort(([a], [b]) => a.localeCompare(b)))
    console.log(`# ${name}: ${String(times)}`);
  for (const [name, ms] of [...spentMs].sort(([, a], [, b]) => b - a).slice(0, 25))
    console.log(`# seconds in ${name}: ${(ms / 1_000).toFixed(1)}`);
});

// Appends the name of each action to `log` before it runs.
async function play(actions: Actions, length: number, log: string[]): Promise<void> {
  const { scene, model } = actions;
  const parts: Feature[] = [];
  for (const create of features) parts.push(await create(actions));
  const choices = parts.flatMap((part) => Object.entries(part.actions));
  const weighted = choices.flatMap((choice) => Array<typeof choice>(choice[1].weight).fill(choice));
  const check = async (): Promise<void> => {
    await checkAll(scene, model);
    for (const [i, { check }] of parts.entries())
      if (check) await timed(`check of ${features[i]?.name ?? ''}`, () => eventually(check));
    await timed('check of the alerts', () => eventually(() => actions.alerts.check()));
    await timed('check of the refusals', () => eventually(() => actions.refusals.check()));
    await actions.refusals.checkStored();
  };
  setTestLanguage('en');
  await check();
  while (log.length < length) {
    const code = languageCodes[Math.floor(log.length / languageSteps) % languageCodes.length] ?? 'en';
    if (code !== texts.value.code) {
      await switchLanguage(scene.page, code);
      await check();
    }
    // Preferring unused actions lets a short run cover the rare ones.
    const unused = choices.filter(([name]) => !log.includes(name));
    const [name, action] = model.pick(unused.length > 0 && model.random(4) === 0 ? unused : weighted) ?? assert.fail();
    log.push(name);
    const startMs = Date.now();
    if ((await timed(name, action.run)) === false) log.pop();
    else await check();
    if (Date.now() - startMs > slowMs)
      console.log(`# slow step ${String(log.length)}, ${String(Date.now() - startMs)} ms: ${log.slice(-4).join(' ')}`);
  }
  await actions.reconnect();
  await check();
  await eventually(() => {
    for (const { isMine, isUnread, remote, state, text } of model.chats.flatMap(({ items }) => items))
      if (!isMine && state !== 'change')
        assert.equal(remote?.state === 'read', !isUnread, `the read receipt of "${text}"`);
  });
  await scene.revoke();
  await scene.page.locator('input[type=password]').waitFor();
  assert.equal(await scene.stores(tokenPattern), false, 'a revoked browser stores nothing');
}

for (let round = 0; round * roundSteps < steps; round++) {
  const seed = firstSeed + round;
  const length = Math.min(roundSteps, steps - round * roundSteps);
  test(`${String(length)}_random_actions_of_seed_${String(seed)}_match_the_model`, async (context) => {
    const server = await Server.start();
    const proxy = await HttpProxy.start(server.url);
    context.after(async () => {
      await server.stop();
      proxy.stop();
    });
    const model = new Model([], seed);
    const prepare = async (browserContext: BrowserContext): Promise<void> => {
      await installClock(browserContext, seed % 4 === 0 ? 0 : randomOffsetMs(model));
      await installProbe(browserContext);
    };
    const scene = await Scene.create(server, browser, {
      url: proxy.url,
      viewport: { width: 800, height: 640 },
      prepare,
    });
    const direct = new Chat(scene.beto.me.handle, scene.direct);
    direct.items.push(newItem('hello', [], true));
    model.chats.push(direct, new Chat('Choir', scene.choir));
    const log: string[] = [];
    try {
      await play(new Actions(scene, model, proxy, await server.register('carla')), length, log);
    } catch (error) {
      context.diagnostic(`repeat with CHASQUI_SEED=${String(seed)} CHASQUI_STEPS=${String(log.length)}`);
      context.diagnostic(`last actions: ${log.slice(-20).join(' ')}`);
      console.log(await describeState(scene, model).catch(String));
      await scene.ana.picture(`random_${String(seed)}`);
      throw error;
    } finally {
      for (const name of log) count(`action ${name}`);
      await scene.page.context().close();
    }
  });
}
