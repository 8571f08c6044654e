// A chat round checks after each step that nothing is lost or misdirected, that erased content has left the browser,
// that the screen matches a model and the server, and that exactly the prescribed alerts and refusals have appeared.
// The server has its default limits, the device's clock is wrong in three of four rounds, and the page changes its
// language every 40 steps. features.ts lists the actions. A phone round adds the conditions of phone.ts.
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';

import type { BrowserContext } from 'playwright-core';

import { HttpProxy } from '../../../../tests/harness/proxy/http_proxy.mjs';
import { Server } from '../../../sdk/tests/server.js';
import { texts } from '../../src/i18n.js';
import { languageCodes, setTestLanguage, switchLanguage } from '../languages.js';
import { openBrowser } from '../people.js';
import { Scene } from '../scene.js';
import { withoutContextMenu } from '../touch_screen.js';
import { Actions } from './actions.js';
import { checkAll, eventually } from './checks.js';
import { installClock, randomOffsetMs } from './clock.js';
import { describeState } from './describe.js';
import { features, type Feature } from './features.js';
import { Chat, Model, newItem, timed, tokenPattern } from './model.js';
import { phone } from './phone.js';
import { installProbe } from './probe.js';
import { takeStep, type Round } from './steps.js';

const languageSteps = 40;

async function play(actions: Actions, length: number, log: string[]): Promise<void> {
  const { scene, model } = actions;
  const parts: Feature[] = [];
  const used = actions.hasTouch ? [...features, phone] : features;
  for (const create of used) parts.push(await create(actions));
  const choices = Object.fromEntries(parts.flatMap((part) => Object.entries(part.actions)));
  const check = async (): Promise<void> => {
    await checkAll(scene, model);
    for (const [i, { check }] of parts.entries())
      if (check) await timed(`check of ${used[i]?.name ?? ''}`, () => eventually(check));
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
    await takeStep(model, choices, log, check);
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

export async function chatRound(context: TestContext, { seed, length, log }: Round, hasTouch = false): Promise<void> {
  const server = await Server.start();
  const [proxy, browser] = await Promise.all([HttpProxy.start(server.url), openBrowser()]);
  context.after(async () => {
    await browser.close();
    await server.stop();
    proxy.stop();
  });
  const model = new Model([], seed);
  const prepare = async (browserContext: BrowserContext): Promise<void> => {
    await installClock(browserContext, seed % 4 === 0 ? 0 : randomOffsetMs(model));
    await installProbe(browserContext);
    if (hasTouch) await withoutContextMenu(browserContext);
  };
  const scene = await Scene.create(server, browser, {
    url: proxy.url,
    viewport: { width: 800, height: 640 },
    hasTouch,
    isMobile: hasTouch,
    prepare,
  });
  const direct = new Chat(scene.beto.me.handle, scene.direct);
  direct.items.push(newItem('hello', [], true));
  model.chats.push(direct, new Chat('Choir', scene.choir));
  try {
    await play(new Actions(scene, model, proxy, await server.register('carla'), hasTouch), length, log);
  } catch (error) {
    console.log(await describeState(scene, model).catch(String));
    await scene.ana.picture(`random_${String(seed)}`);
    throw error;
  }
}

export function phoneRound(context: TestContext, round: Round): Promise<void> {
  return chatRound(context, round, true);
}
