// Reloads a large image, video or audio file that the browser fetches itself, after its node fails or its URL expires.
import type { Message } from '@chasqui/client';

import { addressOf } from './pictures.js';

const retriesMax = 8; // per element, without progress in playback
const firstDelayMs = 500;
const delayMsMax = 10_000;

type Media = HTMLImageElement | HTMLMediaElement;

const failures = new WeakMap<Media, { count: number; positionS: number }>();

// Returns the `error` handler for an element that shows attachment `place` of `message`.
export function reloadOnError(message: Message, place: number): (event: { currentTarget: Media }) => void {
  return ({ currentTarget }) => {
    reload(currentTarget, message, place).catch(() => undefined); // The element keeps showing its error.
  };
}

async function reload(element: Media, message: Message, place: number): Promise<void> {
  if (element.src.startsWith('blob:')) return; // The file is complete, so the browser cannot decode it.
  const player = element instanceof HTMLMediaElement ? element : undefined;
  const last = failures.get(element) ?? { count: 0, positionS: 0 };
  const positionS = player && player.currentTime > 0 ? player.currentTime : last.positionS;
  const count = positionS > last.positionS + 1 ? 0 : last.count;
  if (count === retriesMax) return;
  failures.set(element, { count: count + 1, positionS });
  const delayMs = (Math.min(firstDelayMs * 2 ** count, delayMsMax) * (1 + Math.random())) / 2;
  await new Promise((resolve) => setTimeout(resolve, delayMs));
  if (!element.isConnected) return;
  element.src = await addressOf(message, place);
  if (player) player.currentTime = positionS;
}
