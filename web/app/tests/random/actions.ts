// The basic actions of the random-action test. Each one drives the page or Beto, and updates the model.
import assert from 'node:assert/strict';

import { checkLinesOnServer, checkScreen, checkUnreadPosition, eventually } from './checks.js';
import { Driver, type Result } from './driver.js';
import { newItem, tokensIn, type Chat, type Item } from './model.js';

const editableMs = 10 * 60_000; // safely below the server's limit

export const weights = {
  type: 14,
  send: 14,
  reply: 6,
  edit: 8,
  cancel: 3,
  attach: 5,
  detach: 2,
  deleteForAll: 5,
  deleteForMe: 3,
  switchChat: 8,
  back: 2,
  backFromMenu: 1,
  search: 1,
  reload: 2,
  disconnect: 1,
  reconnect: 5,
  receive: 8,
  receiveInOtherChat: 8,
  receiveWhileAway: 1,
  receiveExpiring: 1,
  peerEdit: 2,
  peerDelete: 3,
};

export class Actions extends Driver implements Record<keyof typeof weights, () => Result> {
  async type(): Result {
    const draft = this.model.open?.draft;
    if (!draft) return false;
    const field = draft.edit ?? draft;
    const typed = `${field.text ? ' ' : ''}${this.model.token()}${this.model.pick(['', 'ñ', '明日', '<b>', '🦙']) ?? ''}`;
    await this.focusField();
    await this.scene.page.keyboard.insertText(typed);
    field.text += typed;
  }
  async send(): Result {
    const { model } = this;
    const chat = model.open;
    if (!chat) return false;
    const { text, files, replyTo, edit } = chat.draft;
    if (!edit && !text && files.length === 0) return false;
    await this.focusField();
    await this.pressSend();
    if (edit) {
      model.edit(edit.item, edit.text);
      chat.draft.edit = undefined;
      return;
    }
    (model.isOnline ? chat.items : chat.queued).push(newItem(text, files, true, replyTo));
    if (replyTo && !model.isOnline) replyTo.isBusy = true;
    chat.draft = { text: '', files: [] };
  }
  reply(): Result {
    return this.fromMenu(
      this.t.reply,
      () => true,
      async (chat, item) => {
        await this.leaveEdit(chat);
        chat.draft.replyTo = item;
      },
    );
  }
  edit(): Result {
    const isEditable = ({ isMine, text, sentMs }: Item): boolean =>
      isMine && !!text && Date.now() - sentMs < editableMs;
    return this.fromMenu(this.t.edit, isEditable, async (chat, item) => {
      await this.leaveEdit(chat);
      chat.draft.edit = { item, text: item.text };
    });
  }
  async cancel(): Result {
    const chat = this.model.open;
    if (!chat || !(chat.draft.edit ?? chat.draft.replyTo)) return false;
    await this.focusField();
    await this.scene.page.keyboard.press('Escape');
    if (chat.draft.edit) await this.leaveEdit(chat);
    else chat.draft.replyTo = undefined;
  }
  async attach(): Result {
    const draft = this.model.open?.draft;
    if (!draft || draft.edit || draft.files.length >= 3) return false;
    const name = this.model.token();
    await this.scene.attach(name, `bytes of ${name}`);
    draft.files.push(name);
  }
  async detach(): Result {
    const draft = this.model.open?.draft;
    const name = draft?.edit ? undefined : draft?.files.shift();
    if (!name) return false;
    await this.click(`.tray [aria-label="${this.t.remove}: ${name}"]`);
    this.model.erased.add(name);
  }
  deleteForAll(): Result {
    return this.fromMenu(
      this.t.deleteForAll,
      (item) => item.isMine && this.isDeletable(item),
      async (chat, item) => {
        await this.click('.confirmation .grave');
        this.model.whenOnline(() => this.model.erase(chat, item, 'deleted'), item);
      },
    );
  }
  deleteForMe(): Result {
    return this.fromMenu(
      this.t.deleteForMe,
      () => true,
      async (chat, item) => {
        await this.click('.confirmation .grave');
        this.model.erase(chat, item, 'hidden');
      },
    );
  }

  async switchChat(): Result {
    const chat = this.model.pick(this.model.chats.filter((one) => one !== this.model.open));
    if (!chat) return false;
    await this.open(chat);
  }
  async open(chat: Chat): Promise<void> {
    if (this.model.open === chat) return;
    await this.click('nav .row-title', chat.title);
    this.model.open = chat;
    if (chat.unread.length > 0 && !chat.isScrolledUp) await eventually(() => checkUnreadPosition(this.scene, chat));
    await this.readToEnd();
    if (chat.isScrolledUp) await this.returnToEnd();
  }
  async back(): Result {
    if (!this.model.open) return false;
    await this.scene.back(1);
    this.model.open = undefined;
  }
  backFromMenu(): Result {
    return this.fromMenu(
      this.t.deleteForMe,
      () => true,
      () => this.scene.back(2),
    );
  }
  async search(): Result {
    const { page } = this.scene;
    const item = this.model.pick(this.model.chats.flatMap(({ items }) => items));
    const token = tokensIn(item?.text ?? '').at(-1);
    if (!token) return false;
    await this.click('.find input');
    await page.keyboard.insertText(` ${token.toUpperCase()} k`); // with two words, it is not offered as a username
    const expected = this.model.erased.has(token) ? this.t.nothingFound : token;
    await eventually(async () => {
      const found = await page.locator('.found mark, .found .nothing').allTextContents();
      assert.deepEqual(
        found.filter((text) => text !== 'k'),
        [expected],
      );
    });
    await this.scene.back(this.model.open ? 2 : 1);
  }
  // Half of the reloads come right after Enter, while the message is on its way to the store.
  async reload(): Result {
    if (this.model.random(2) === 0) await this.send();
    await this.scene.page.reload();
    return undefined;
  }
  async disconnect(): Result {
    if (!this.model.isOnline) return false;
    this.proxy.dropsUpgrade = true;
    this.proxy.rule = () => 'reset';
    this.proxy.disconnectAll();
    this.model.isOnline = false;
    // Chromium's offline mode can hold back the closing of a WebSocket, so the page must see that first.
    await eventually(() => checkScreen(this.scene, this.model));
    await this.scene.page.context().setOffline(true);
  }
  async reconnect(): Result {
    if (this.model.isOnline) return false;
    await this.restoreConnection();
    await this.readToEnd();
  }
  async restoreConnection(): Promise<void> {
    await this.scene.page.context().setOffline(false);
    this.proxy.clear();
    this.model.reconnect();
    for (const chat of this.model.chats) await eventually(() => checkLinesOnServer(chat));
    for (const run of this.afterReconnect) await run();
  }

  async receive(): Result {
    const chat = this.model.pick(this.model.chats);
    if (!chat) return false;
    const isBurst = this.model.random(25) === 0;
    await this.peerSends(chat, isBurst ? 45 : 1);
    await this.readToEnd();
  }
  async receiveInOtherChat(): Result {
    const chat = this.model.pick(this.model.chats.filter((one) => one !== this.model.open));
    if (!chat) return false;
    await this.peerSends(chat, 1);
  }
  async receiveWhileAway(): Result {
    const { scene, model } = this;
    const chat = model.open;
    if (!chat || !model.isOnline) return false;
    await this.scrollToEnd();
    await this.alerts.setAttention('background');
    await this.peerSends(chat, model.pick([1, 3, 20]) ?? 1);
    await eventually(() => checkScreen(scene, model));
    await eventually(() => this.alerts.check());
    await this.alerts.setAttention('active');
    await eventually(() => checkUnreadPosition(scene, chat));
    await this.readToEnd();
  }
  async receiveExpiring(): Result {
    const chat = this.model.pick(this.model.chats);
    if (!chat || !this.model.isOnline) return false;
    const before = chat.timerSeconds;
    await this.setTimerFrom(chat.remote, chat, 1);
    for (const item of await this.peerSends(chat, 1)) this.model.erase(chat, item, 'expired');
    await this.setTimerFrom(chat.remote, chat, before);
    await this.readToEnd();
  }
  async peerEdit(): Result {
    const chat = this.model.pick(this.model.chats);
    const item = this.recent(chat, ({ isMine, sentMs }) => !isMine && Date.now() - sentMs < editableMs);
    if (!item?.remote) return false;
    const text = this.model.token();
    await item.remote.edit(text);
    this.model.edit(item, text);
  }
  async peerDelete(): Result {
    const chat = this.model.pick(this.model.chats);
    const item = this.recent(chat, (one) => !one.isMine && this.isDeletable(one));
    if (!chat || !item?.remote) return false;
    await item.remote.delete();
    this.model.whenOnline(() => this.model.erase(chat, item, 'deleted'), item);
  }
}
