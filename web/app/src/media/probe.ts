// Opens a local audio or video file in a hidden player to read its duration and frames.
import { makeSeekable } from './webm.js';

const timeoutMs = 10_000;

function nextEvent(
  player: HTMLMediaElement,
  name: 'onloadedmetadata' | 'ondurationchange' | 'onseeked',
): Promise<void> {
  return new Promise((resolve, reject) => {
    const fail = (): void => {
      reject(new Error('The browser cannot decode this file.'));
    };
    const timer = setTimeout(fail, timeoutMs);
    player.onerror = fail;
    player[name] = () => {
      clearTimeout(timer);
      resolve();
    };
  });
}

export function seek(player: HTMLMediaElement, positionS: number): Promise<void> {
  player.currentTime = positionS;
  return nextEvent(player, 'onseeked');
}

// Stops the player and frees its decoder and its connection.
export function release(player: HTMLMediaElement): void {
  player.removeAttribute('src');
  player.load();
}

// Returns the result of `read`, or undefined if the browser cannot play the file.
export async function probe<Result>(
  data: Blob,
  read: (player: HTMLVideoElement) => Result | Promise<Result>,
): Promise<Result | undefined> {
  const src = URL.createObjectURL(await makeSeekable(data));
  const player = Object.assign(document.createElement('video'), {
    muted: true,
    playsInline: true,
    preload: 'auto',
    src,
  });
  try {
    await nextEvent(player, 'onloadedmetadata');
    // A recording may have no duration in its header. Seeking past the end makes the browser measure it.
    if (player.duration === Infinity) {
      player.currentTime = 1e7;
      await nextEvent(player, 'ondurationchange');
    }
    return await read(player);
  } catch {
    return undefined;
  } finally {
    release(player);
    URL.revokeObjectURL(src);
  }
}
