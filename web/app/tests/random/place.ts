// Random actions for leaving a chat: Escape closes it, and it returns to the place where Ana was reading.
import assert from 'node:assert/strict';

import type { Actions } from './actions.js';
import { eventually } from './checks.js';
import type { Result } from './driver.js';
import type { Feature } from './features.js';

const endPx = 60; // A chat that was left this close to its end opens at the end.

interface Place {
  number: number;
  px: number;
  abovePx: number;
  belowPx: number;
}

// Runs in the page. Returns the topmost message and its position, or undefined at the end of the chat.
function readPlace(): Place | undefined {
  const frame = document.querySelector('.messages[aria-busy=false]');
  if (!frame) throw new Error('no messages are shown');
  const [abovePx, belowPx] = [frame.scrollTop, frame.scrollHeight - frame.scrollTop - frame.clientHeight];
  if (belowPx <= 1) return undefined;
  const { top } = frame.getBoundingClientRect();
  const row = [...frame.querySelectorAll<HTMLElement>('li[data-number]')].find(
    (one) => one.getBoundingClientRect().bottom > top + 2,
  );
  return { number: Number(row?.dataset['number']), px: row?.getBoundingClientRect().bottom ?? 0, abovePx, belowPx };
}

function isSamePlace(before: Place | undefined, after: Place | undefined): boolean {
  if (!before || !after) return !after && (before?.belowPx ?? 0) < endPx;
  // The line "New messages" is gone after the return. At the top of the chat, scrolling cannot make up for its height.
  const isAtTop = after.abovePx === 0 && before.abovePx < endPx && after.px < before.px;
  // Rows have fractional heights, but a scroll position is a whole number.
  return after.number === before.number && (isAtTop || Math.abs(after.px - before.px) <= 1);
}

export function place(driver: Actions): Feature {
  const { scene, model } = driver;
  const { page } = scene;

  async function escape(): Result {
    const chat = model.open;
    if (!chat || chat.draft.edit || chat.draft.replyTo) return false;
    await driver.focusField();
    await page.keyboard.press('Escape');
    model.open = undefined;
  }
  async function leaveAndReturn(): Result {
    const chat = model.open;
    if (!chat) return false;
    await page.evaluate(
      (px) => {
        document.querySelector('.messages')?.scrollBy(0, -px);
        return new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
      },
      100 + model.random(600),
    );
    const before = await page.evaluate(readPlace);
    await scene.back(1);
    await page.locator('.chat').waitFor({ state: 'detached' });
    await driver.click('nav .row-title', chat.title);
    await eventually(async () => {
      const after = await page.evaluate(readPlace);
      assert.ok(isSamePlace(before, after), JSON.stringify({ before, after }));
    });
    await driver.returnToEnd();
  }

  return {
    actions: { escape: { weight: 2, run: escape }, leaveAndReturn: { weight: 2, run: leaveAndReturn } },
    async check() {
      if (model.open) model.open.isScrolledUp = (await page.evaluate(readPlace)) !== undefined;
    },
  };
}
