// The device's wrong clock, and the action that sets it.
import type { BrowserContext } from 'playwright-core';

import type { Actions } from './actions.js';
import type { Result } from './driver.js';
import type { Feature } from './features.js';
import type { Model } from './model.js';

const offsetsMinutes = [3, 50, 5 * 60, 26 * 60, 3 * 24 * 60];

export function randomOffsetMs(model: Model): number {
  return (model.pick(offsetsMinutes) ?? 0) * (model.random(2) === 0 ? -60_000 : 60_000);
}

// Runs in the page.
function shiftDate(clockOffsetMs: number): void {
  const page = Object.assign(window, { clockOffsetMs });
  const realNow = Date.now;
  Date.now = () => realNow() + page.clockOffsetMs;
  window.Date = new Proxy(Date, {
    construct: (target, args) => Reflect.construct(target, args.length > 0 ? args : [Date.now()]) as Date,
  });
}

export async function installClock(context: BrowserContext, offsetMs: number): Promise<void> {
  await context.addInitScript(shiftDate, offsetMs);
}

export function wrongClock(driver: Actions): Feature {
  const { scene, model } = driver;
  // Offline, no program can tell a clock that is set forward from a device that has slept.
  async function setClock(): Result {
    if (!model.isOnline) return false;
    const script = `window.clockOffsetMs = ${String(randomOffsetMs(model))}`;
    await scene.page.context().addInitScript(script);
    await scene.page.evaluate(script);
    await driver.alerts.setAttention('active');
    return driver.receiveInOtherChat(); // The message is the first thing that the page hears after the jump.
  }
  return { actions: { setClock: { weight: 1, run: setClock } } };
}
