// Random actions on the chat list. After each step, its indicators and Ana's other device must match the model.
import assert from 'node:assert/strict';

import { organizeTexts } from '../../src/organize/texts.js';
import { eventually } from './checks.js';
import type { Driver, Result } from './driver.js';
import type { Feature } from './features.js';
import { tokensIn, type Chat } from './model.js';

interface Flags {
  isPinned: boolean;
  isMarkedUnread: boolean;
}

// Runs in the page.
function readRows(): { title: string; isPinned: boolean; isMuted: boolean; isUnread: boolean }[] {
  return [...document.querySelectorAll('nav .row')].map((row) => ({
    title: row.querySelector('.row-title')?.textContent ?? '',
    isPinned: row.querySelector('.icon-pin') !== null,
    isMuted: row.querySelector('.icon-muted') !== null,
    isUnread: row.querySelector('.badge:not([title])') !== null,
  }));
}

export function organize(driver: Driver): Feature {
  const { model, scene } = driver;
  const flags = new Map(model.chats.map((chat) => [chat, { isPinned: false, isMarkedUnread: false }]));
  const flagsOf = (chat: Chat): Flags => flags.get(chat) ?? assert.fail();
  const isUnread = (chat: Chat): boolean => chat.unread.length > 0 || flagsOf(chat).isMarkedUnread;
  const others = (chat: Chat): Chat[] => model.chats.filter((one) => one !== chat);

  async function choose(chat: Chat, label: string, { closes = false } = {}): Promise<void> {
    await driver.click('nav .row-title', chat.title, 'contextmenu');
    await driver.click('.actions button', label);
    if (closes && model.open === chat) model.open = undefined;
  }
  function lists(chats: Chat[]): Promise<void> {
    const titles = (all: { title: string }[]): string[] => all.map(({ title }) => title).sort();
    return eventually(async () => assert.deepEqual(titles(await scene.page.evaluate(readRows)), titles(chats)));
  }
  function markRead(chat: Chat): void {
    for (const item of chat.items) item.isUnread = false;
    flagsOf(chat).isMarkedUnread = false;
  }
  async function confirmErasure(chat: Chat): Promise<void> {
    await driver.click('.confirmation .grave');
    for (const item of chat.items) model.erase(chat, item, 'hidden');
    markRead(chat);
  }

  const actions: Record<string, (chat: Chat, t: ReturnType<typeof organizeTexts>) => Promise<false | void>> = {
    async pinChat(chat, t) {
      await choose(chat, flagsOf(chat).isPinned ? t.unpin : t.pin);
      flagsOf(chat).isPinned = !flagsOf(chat).isPinned;
    },
    async pinChatElsewhere(chat) {
      if (!model.isOnline || flagsOf(chat).isPinned) return false;
      await (await scene.anaElsewhere.conversation(chat.remote.id)).pinChat();
      flagsOf(chat).isPinned = true;
    },
    async muteChat(chat, t) {
      const isMuted = chat.mute !== 'off';
      const allowsMentions = chat.remote.isGroup && model.random(3) > 0;
      await choose(chat, isMuted ? t.unmute : t.mute);
      if (!isMuted) {
        await driver.click('.mute label', model.pick([t.eightHours, t.oneWeek, t.always]));
        if (chat.remote.isGroup && !allowsMentions) await driver.click('.mute label', t.exceptMentions);
        await driver.click('.mute .main');
      }
      chat.mute = isMuted ? 'off' : allowsMentions ? 'exceptMentions' : 'all';
    },
    async muteChatElsewhere(chat) {
      if (!model.isOnline || (chat.mute === 'off' && model.random(2) === 0)) return false;
      const elsewhere = await scene.anaElsewhere.conversation(chat.remote.id);
      chat.mute = chat.mute === 'off' ? 'exceptMentions' : 'off';
      if (chat.mute === 'off') await elsewhere.unmuteNotifications();
      else await elsewhere.muteNotifications({ seconds: 3_600, exceptMentions: true });
    },
    async markChat(chat, t) {
      await choose(chat, isUnread(chat) ? t.markRead : t.markUnread, { closes: !isUnread(chat) });
      if (isUnread(chat)) markRead(chat);
      else flagsOf(chat).isMarkedUnread = true;
    },
    async archiveChat(chat, t) {
      await choose(chat, t.archive, { closes: true });
      flagsOf(chat).isPinned = false;
      await lists(others(chat));
      await driver.click('.archived');
      await lists([chat]);
      await choose(chat, t.unarchive);
    },
    async filterChats(_, t) {
      await driver.click('.filter', t.filters.unread);
      await lists(model.chats.filter(isUnread));
      await driver.click('.filter', t.filters.groups);
      await lists(model.chats.filter(({ remote }) => remote.isGroup));
      await driver.click('.filter', t.filters.all);
    },
    async clearChat(chat, t) {
      if (chat.listed.length === 0 || chat.items.some(({ isBusy }) => isBusy)) return false;
      await choose(chat, t.clear);
      await confirmErasure(chat);
    },
    async deleteChat(chat, t) {
      if (!model.isOnline) return false;
      await choose(chat, t.delete, { closes: true });
      await confirmErasure(chat);
      for (const token of tokensIn(chat.draft.text, ...chat.draft.files)) model.erased.add(token);
      chat.draft = { text: '', files: [] };
      flagsOf(chat).isPinned = false;
      await lists(others(chat));
      await driver.peerSends(chat, 1);
    },
  };

  async function check(): Promise<void> {
    if (model.open) flagsOf(model.open).isMarkedUnread = false;
    const rows = await scene.page.evaluate(readRows);
    assert.equal(
      rows[0]?.isPinned,
      rows.some(({ isPinned }) => isPinned),
      'pinned chats come first',
    );
    for (const [chat, own] of flags) {
      const expected = { ...own, isMuted: chat.mute !== 'off', allowsMentions: chat.mute === 'exceptMentions' };
      const { isPinned, isMuted } = expected;
      const row = rows.find(({ title }) => title === chat.title);
      assert.deepEqual(row, { title: chat.title, isPinned, isMuted, isUnread: isUnread(chat) });
      const { settings } = await scene.anaElsewhere.conversation(chat.remote.id);
      if (model.isOnline) assert.deepEqual(settings, { ...settings, ...expected, isArchived: false, isDeleted: false });
    }
  }

  const entries = Object.entries(actions).map(([name, act]) => {
    const run = async (): Result => (await act(model.pick(model.chats) ?? assert.fail(), organizeTexts())) ?? undefined;
    return [name, { weight: 1, run }] as const;
  });
  return { actions: Object.fromEntries(entries), check };
}
