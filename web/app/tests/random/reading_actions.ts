// Random actions for the tools of the open chat: search, dates, the gallery and selection.
import assert from 'node:assert/strict';

import { readingTexts } from '../../src/reading/texts.js';
import type { Driver, Result } from './driver.js';
import type { Feature } from './features.js';
import { newItem, tokensIn, type Chat, type Item } from './model.js';

const rowOf = ({ remote }: Item): string => `[data-number="${String(remote?.number)}"]`;
const storedIn = ({ bubbles }: Chat): Item[] => bubbles.filter(({ state, remote }) => state === 'visible' && remote);

export function reading(driver: Driver): Feature {
  const { scene, model } = driver;
  const { page } = scene;
  const fromChatMenu = async (label: string): Promise<void> => {
    await driver.click('.chat .chat-menu-button');
    await driver.click('dialog button', label);
  };
  const select = async (items: Item[], icon: string): Promise<void> => {
    await fromChatMenu(readingTexts().selectMessages);
    for (const item of items) await driver.click(`${rowOf(item)} .line-select`);
    await driver.click(`.selection-bar .icon-${icon}`);
  };

  const searchInChat = async (chat: Chat): Result => {
    const item = model.pick(model.chats.flatMap(({ items }) => items));
    const [token] = tokensIn(item?.text ?? '');
    if (!item || !token) return false;
    await driver.click('.open-search');
    await page.locator('.chat-search input').fill(token);
    const isMatch = storedIn(chat).includes(item);
    const result = page.locator(
      isMatch ? `[aria-busy=false] ${rowOf(item)}[data-current-match] .text` : '.chat-search small',
    );
    await result.filter({ hasText: isMatch ? token : driver.t.nothingFound }).waitFor();
    await scene.back(2);
    await driver.returnToEnd();
  };
  const goToFirstDay = async (chat: Chat): Result => {
    const [first] = chat.listed;
    if (!first?.remote) return false;
    await fromChatMenu(readingTexts().goToDate);
    await page.locator('[type=date]').fill('2001-02-03');
    await page.keyboard.press('Enter');
    await page.locator(`.chat:not(:has(dialog)) [aria-busy=false] ${rowOf(first)}`).waitFor();
    await driver.returnToEnd();
  };
  // Beto sends only photos, and Ana only documents.
  const browseGallery = async (chat: Chat): Result => {
    await fromChatMenu(readingTexts().gallery);
    for (const tab of ['media', 'files'] as const) {
      await driver.click('.gallery-tabs button', readingTexts().tabs[tab]);
      const items = storedIn(chat).filter(({ isMine }) => isMine === (tab === 'files'));
      const shown = await page.locator('.gallery-panel:not(:has(.nothing))').innerHTML();
      assert.deepEqual(
        tokensIn(shown),
        items.reverse().flatMap(({ files }) => files),
      );
    }
    await scene.back(2);
    return undefined;
  };
  const deleteSeveral = async (chat: Chat): Result => {
    const first = driver.recent(chat, () => true);
    const second = driver.recent(chat, (item) => item !== first);
    if (!first || !second) return false;
    await select([first, second], 'trash');
    await driver.click('.confirmation button', driver.t.deleteForMe);
    for (const item of [first, second]) model.erase(chat, item, 'hidden');
  };
  // These texts contain no token, because a copy outlives the deletion of its original.
  const forwardSeveral = async (chat: Chat): Result => {
    if (!model.isOnline) return false;
    const originals = [model.token(), model.token()].map((token) => newItem(token.toUpperCase(), [], false));
    for (const item of originals) item.remote = await chat.remote.send(item.text).until('accepted');
    driver.deliver(chat, originals);
    await driver.readToEnd();
    await select([...originals].reverse(), 'forward');
    await driver.click('dialog .row', chat.title);
    await driver.click('.forward-bar .main');
    chat.items.push(...originals.map(({ text }) => newItem(text, [], true)));
  };

  const all = Object.entries({ searchInChat, goToFirstDay, browseGallery, deleteSeveral, forwardSeveral });
  return {
    actions: Object.fromEntries(
      all.map(([name, act]) => [name, { weight: 2, run: async (): Result => (model.open ? act(model.open) : false) }]),
    ),
  };
}
