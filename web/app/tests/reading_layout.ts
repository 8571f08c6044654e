// Measurements and gestures for reading_test.ts.
import assert from 'node:assert/strict';

import type { Locator } from 'playwright-core';

// Runs in the page. Returns where each bubble shows its time, relative to its text.
export function timePlacement(bubbles: Element[]): string[] {
  return bubbles.map((bubble) => {
    const time = bubble.querySelector('.bubble-foot')?.getBoundingClientRect() ?? new DOMRect();
    const walker = document.createTreeWalker(bubble.querySelector('.text') ?? bubble, NodeFilter.SHOW_TEXT);
    const range = new Range();
    const beside: DOMRect[] = [];
    while (walker.nextNode()) {
      range.selectNode(walker.currentNode);
      beside.push(...[...range.getClientRects()].filter(({ bottom }) => bottom > time.top + time.height / 3));
    }
    if (beside.some(({ left, right }) => left < time.right && right > time.left)) return 'overlapping';
    return beside.length > 0 ? 'inline' : 'below';
  });
}

// Runs in the page. Returns the WCAG contrast ratio of each sender colour on a quote. A quote in one of the user's own
// messages is the background with the least contrast in both themes.
export function senderContrasts(quote: Element): number[] {
  const canvas = new OffscreenCanvas(1, 1).getContext('2d');
  const [name, bubble, { className }] = [quote.querySelector('.name'), quote.closest('.is-mine .bubble'), quote];
  if (!canvas || !name || !bubble) throw new Error('the quote must be in a message of the user');
  const luminance = (...layers: string[]): number => {
    for (const colour of layers) {
      canvas.fillStyle = colour;
      canvas.fillRect(0, 0, 1, 1);
    }
    const [red = 0, green = 0, blue = 0] = [...canvas.getImageData(0, 0, 1, 1).data].map((byte) =>
      byte <= 10 ? byte / 255 / 12.92 : ((byte / 255 + 0.055) / 1.055) ** 2.4,
    );
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
  };
  const background = luminance(...[bubble, quote].map((one) => getComputedStyle(one).backgroundColor));
  const colours = Array.from({ length: 8 }, (_, hue) => {
    quote.className = `quote sender-${hue}`;
    return getComputedStyle(name).color;
  });
  quote.className = className;
  if (new Set(colours).size < colours.length) throw new Error(`the colours repeat: ${colours.join()}`);
  return colours.map((colour) => {
    const ratio = (luminance(colour) + 0.05) / (background + 0.05);
    return Math.max(ratio, 1 / ratio);
  });
}

// Drags a finger horizontally from the middle of `target`. A positive distance leads to the right.
export async function swipe(target: Locator, distancePx: number): Promise<void> {
  const box = await target.boundingBox();
  assert(box);
  const session = await target.page().context().newCDPSession(target.page());
  for (const part of [0, 0.5, 1]) {
    const touchPoints = [{ x: box.x + box.width / 2 + part * distancePx, y: box.y + box.height / 2 }];
    await session.send('Input.dispatchTouchEvent', { type: part === 0 ? 'touchStart' : 'touchMove', touchPoints });
  }
  await session.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
}
