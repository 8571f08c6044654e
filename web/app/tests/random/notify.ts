// Random actions for notifications: the two switches, and messages that arrive while the page is in the background.
import assert from 'node:assert/strict';

import { language } from '../../src/i18n.js';
import { labelsIn } from '../../src/push/labels.js';
import { pushTexts } from '../../src/push/texts.js';
import { visibleNotifications } from '../push_worker.js';
import { checkScreen, eventually } from './checks.js';
import type { Driver, Result } from './driver.js';
import type { Feature } from './features.js';
import { tokensIn } from './model.js';

export function notifying(driver: Driver): Feature {
  const { scene, model } = driver;
  const switches = { notifications: false, previews: true };

  async function toggle(name: keyof typeof switches): Result {
    if (name === 'previews' && !switches.notifications) return false;
    await driver.click(`nav button[aria-label="${driver.t.settings}"]`);
    const box = scene.page.getByLabel(pushTexts()[name], { exact: true });
    assert.equal(await box.isChecked(), switches[name], `the switch for ${name}`);
    await driver.click('.push-settings label', pushTexts()[name]);
    switches[name] = !switches[name];
    await scene.page.keyboard.press('Escape');
  }

  async function receiveInBackground(): Result {
    const chat = model.pick(model.chats.filter((one) => one !== model.open));
    if (!chat || !model.isOnline) return false;
    if (!switches.notifications && model.random(4) > 0) await toggle('notifications');
    const row = scene.page.locator('nav .row', { has: scene.page.locator('.row-title', { hasText: chat.title }) });
    const isMuted = (await row.locator('.icon-muted').count()) > 0; // organize.ts checks this icon
    await scene.setLooking(false);
    const [item] = await driver.peerSends(chat, 1);
    assert(item);
    await eventually(async () => {
      await checkScreen(scene, model);
      const shown = (await visibleNotifications(scene.page)).join();
      const isExpected = switches.notifications && !isMuted;
      assert.equal(shown.includes(item.text), isExpected && switches.previews, `the notifications: ${shown}`);
      if (isExpected && !switches.previews) assert(shown.includes(labelsIn(language.value).message), shown);
    });
    await scene.setLooking(true);
  }

  return {
    actions: {
      toggleNotifications: { weight: 1, run: () => toggle('notifications') },
      togglePreviews: { weight: 1, run: () => toggle('previews') },
      receiveInBackground: { weight: 3, run: receiveInBackground },
    },
    async check() {
      const unreadChats = model.chats.filter(({ unread }) => unread.length > 0);
      const allowed = switches.previews
        ? unreadChats.flatMap(({ items }) => items.flatMap(({ tokens }) => tokens))
        : [];
      for (const token of tokensIn(...(await visibleNotifications(scene.page))))
        assert(allowed.includes(token) && !model.erased.has(token), `a notification still shows ${token}`);
    },
  };
}
