// The conditions of a phone round, and its extra actions: a finger, a small storage quota and a bad line.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';

import { sea } from '../sea.js';
import { cachedSizes, limitQuota } from '../touch_screen.js';
import type { Driver, Result } from './driver.js';
import type { Feature } from './features.js';
import { newItem } from './model.js';

const quotaBytes = 12_000_000; // The offline copy of the page takes a quarter.
const photoBytes = 4_000_000;
const badLine = { delayMs: 30, jitterMs: 60, lossPerMille: 10 };

async function receiveLargePhoto(driver: Driver): Result {
  const { model } = driver;
  const chat = model.open;
  if (!chat || !model.isOnline) return false;
  const item = newItem(model.token(), [model.token()], false);
  const data = Buffer.concat([sea(), randomBytes(photoBytes).map((byte) => byte | 0x80)]); // It contains no token.
  const files = item.files.map((name) => ({ name, type: 'image/png', data }));
  item.remote = await chat.remote.send(item.text, { files }).until('accepted');
  driver.deliver(chat, [item]);
  await driver.readToEnd();
}

// The phone leaves one network for another, which closes its connections.
async function changeNetwork({ model, proxy, scene }: Driver): Result {
  if (!model.isOnline) return false;
  const opened = scene.page.waitForEvent('websocket');
  proxy.disconnectAll();
  await scene.page.evaluate(() => dispatchEvent(new Event('online')));
  await (await opened).waitForEvent('framereceived');
}

export async function phone(driver: Driver): Promise<Feature> {
  const { page } = driver.scene;
  await limitQuota(page, quotaBytes);
  const slowDown = (): void => driver.proxy.tcp.set('both', badLine);
  slowDown();
  return {
    actions: {
      receiveLargePhoto: { weight: 8, run: () => receiveLargePhoto(driver) },
      changeNetwork: { weight: 4, run: () => changeNetwork(driver) },
    },
    async check() {
      if (driver.model.isOnline) slowDown(); // Reconnecting removes all faults.
      assert.ok((await cachedSizes(page)).reduce((a, b) => a + b, 0) < quotaBytes, 'the cache exceeds the quota');
    },
  };
}
