// What a phone does and Chromium's emulation does not.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

import type { BrowserContext, Locator, Page } from 'playwright-core';

// Like Safari on iOS, the page gets no `contextmenu` event from a finger.
export async function withoutContextMenu(context: BrowserContext): Promise<void> {
  await context.addInitScript(() => {
    const drop = (event: Event): void => {
      if (!event.isTrusted) return;
      event.preventDefault();
      event.stopImmediatePropagation();
    };
    addEventListener('contextmenu', drop, true);
  });
}

export async function longPress(target: Locator): Promise<void> {
  await target.scrollIntoViewIfNeeded();
  const { x, y, width, height } = (await target.boundingBox()) ?? assert.fail('the target is not visible');
  const session = await target.page().context().newCDPSession(target.page());
  const touchPoints = [{ x: x + width / 2, y: y + height / 2 }];
  await session.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints });
  await Promise.race([target.page().locator('dialog.menu').waitFor(), sleep(5_000, undefined, { ref: false })]);
  await session.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
  await session.detach();
}

// Like the keyboard of iOS, this shrinks and pans only the visual viewport.
export function showKeyboard(page: Page, heightPx: number, panPx = heightPx): Promise<void> {
  return page.evaluate(
    ([heightPx = 0, panPx = 0]) => {
      const visual = visualViewport ?? new EventTarget();
      Object.defineProperty(visual, 'height', { value: innerHeight - heightPx, configurable: true });
      Object.defineProperty(visual, 'offsetTop', { value: panPx, configurable: true });
      visual.dispatchEvent(new Event('resize'));
    },
    [heightPx, panPx],
  );
}

export async function limitQuota(page: Page, quotaSize: number): Promise<void> {
  const session = await page.context().newCDPSession(page);
  await session.send('Storage.overrideQuotaForOrigin', { origin: new URL(page.url()).origin, quotaSize });
}

export function cachedSizes(page: Page): Promise<number[]> {
  return page.evaluate(async () => {
    const responses = (await caches.has('pictures')) ? await (await caches.open('pictures')).matchAll() : [];
    return Promise.all(
      responses.map(async (one) => (await one.arrayBuffer().catch(() => new ArrayBuffer(0))).byteLength),
    );
  });
}
