// The steps that the actions of the random-action test are made of.
import assert from 'node:assert/strict';

import type { Account, Conversation } from '@chasqui/client';

import type { HttpProxy } from '../../../../tests/harness/proxy/http_proxy.mjs';
import { texts, type Texts } from '../../src/i18n.js';
import type { SettingsPage } from '../../src/settings/texts.js';
import type { Scene } from '../scene.js';
import { sea } from '../sea.js';
import { longPress } from '../touch_screen.js';
import { Alerts } from './alerts.js';
import { checkScreen, eventually } from './checks.js';
import { newItem, newLine, type Chat, type Item, type Model } from './model.js';
import { Refusals } from './refusals.js';

const picture = sea();

// An action returns false, and changes nothing, if it is impossible in the current state.
export type Result = Promise<false | void>;

export class Driver {
  readonly alerts: Alerts;
  readonly refusals: Refusals;
  readonly afterReconnect: (() => Promise<void>)[] = []; // These run once the server has Ana's queued changes.

  constructor(
    readonly scene: Scene,
    readonly model: Model,
    readonly proxy: HttpProxy,
    readonly carla: Account, // She comes and goes in the group, and never writes.
    readonly hasTouch: boolean,
  ) {
    this.alerts = new Alerts(scene.page, model);
    this.refusals = new Refusals(scene.page);
  }

  // The texts of the page's current language.
  get t(): Texts {
    return texts.value;
  }

  async peerSends(chat: Chat, count: number): Promise<Item[]> {
    const { model } = this;
    const send = async (): Promise<Item> => {
      const kind = count === 1 ? model.pick(['plain', 'plain', 'photo', 'mention', 'code', 'reply']) : 'plain';
      const token = model.token();
      const text = kind === 'mention' ? `@ana ${token}` : kind === 'code' ? `\`@ana ${token}\`` : token;
      const replyTo = kind === 'reply' ? this.recent(chat, ({ isMine }) => isMine || model.random(4) === 0) : undefined;
      const item = newItem(text, kind === 'photo' ? [model.token()] : [], false, replyTo);
      const files = item.files.map((name) => ({
        name,
        type: 'image/png',
        data: Buffer.concat([picture, Buffer.from(name)]),
      }));
      item.remote = await chat.remote
        .send(item.text, { files, ...(replyTo?.remote && { replyTo: replyTo.remote }) })
        .until('accepted');
      return item;
    };
    const items = await Promise.all(Array.from({ length: count }, send));
    this.deliver(chat, items);
    return items;
  }
  // Every message of Beto must enter the model here, or its alert counts as one without a cause.
  deliver(chat: Chat, items: Item[]): void {
    this.model.whenOnline(() => chat.items.push(...items));
    this.alerts.expectMessages(chat, items);
  }
  // `conversation` is Beto's side, or that of Ana's other device.
  async setTimerFrom(conversation: Conversation, chat: Chat, seconds: number): Promise<void> {
    const message = await conversation.setTimer(seconds).until('accepted');
    const item = newLine('timer', conversation !== chat.remote, () => this.t.timerSet(seconds));
    if (!item.isMine) item.remote = message;
    chat.timerSeconds = seconds;
    this.model.whenOnline(() => chat.items.push(item));
  }
  // Ana scrolls down until she has seen all messages of the open chat.
  async readToEnd(): Promise<void> {
    const unread = this.model.open?.unread ?? [];
    if (unread.length === 0) return;
    for (const item of unread) item.isUnread = false;
    await this.returnToEnd();
  }
  async returnToEnd(): Promise<void> {
    await eventually(async () => {
      await this.scrollToEnd();
      await checkScreen(this.scene, this.model);
    });
  }
  async scrollToEnd(): Promise<void> {
    await this.scene.page.evaluate(() => {
      document.querySelector('.messages')?.scrollBy(0, 1e6);
      return new Promise(requestAnimationFrame);
    });
  }

  // Offline, Ana could still send a draft that refers to the message. composer_test.ts covers rejected messages.
  isDeletable(item: Item): boolean {
    return (
      this.model.isOnline || !this.model.chats.some(({ draft }) => [draft.replyTo, draft.edit?.item].includes(item))
    );
  }
  recent(chat: Chat | undefined, isWanted: (item: Item) => boolean): Item | undefined {
    const recent = chat?.lastBubbles.slice(-5) ?? [];
    return this.model.pick(
      recent.filter((item) => item.remote && item.state === 'visible' && !item.isBusy && isWanted(item)),
    );
  }
  async fromMenu(
    label: string,
    isWanted: (item: Item) => boolean,
    then: (chat: Chat, item: Item) => Promise<void>,
  ): Result {
    const chat = this.model.open;
    const item = this.recent(chat, isWanted);
    if (!chat || !item) return false;
    const bubble = `[data-number="${String(item.remote?.number)}"] .bubble`;
    if (this.hasTouch) await longPress(this.scene.page.locator(bubble));
    else await this.click(bubble, '', 'contextmenu');
    await this.click('.actions button', label);
    await then(chat, item);
  }
  async leaveEdit(chat: Chat): Promise<void> {
    const { edit } = chat.draft;
    if (edit && edit.text !== edit.item.text) await this.click('.confirmation .grave');
    this.model.discardEdit(chat);
  }
  async focusField(): Promise<void> {
    await this.scene.page.evaluate(() => {
      const field = document.querySelector('textarea');
      field?.focus();
      field?.setSelectionRange(field.value.length, field.value.length);
    });
  }
  // The field must have the focus.
  async pressSend(): Promise<void> {
    const { page } = this.scene;
    if (!this.hasTouch) return page.keyboard.press('Enter');
    await page.locator('.composer .send').tap();
    assert.equal(await page.evaluate(() => document.activeElement?.tagName), 'TEXTAREA', 'the keyboard has closed');
  }
  openSettings(name?: SettingsPage): Promise<void> {
    return this.scene.ana.openSettings(name, (selector) => this.click(selector));
  }
  // Closes the dialogs above the lowest `kept` ones.
  async closeDialogs(kept = 0): Promise<void> {
    await eventually(() =>
      this.scene.page.evaluate((kept) => {
        const top = [...document.querySelectorAll('dialog')].slice(kept).at(-1);
        top?.querySelector<HTMLElement>('.dialog-head > button')?.click();
        if (top) throw new Error(`the dialog "${String(top.ariaLabel)}" is still open`);
      }, kept),
    );
  }
  // Sets the field or select box with the given index among those that match.
  async fill(selector: string, value: string, index = 0): Promise<void> {
    await eventually(() =>
      this.scene.page.evaluate(
        ({ selector, value, index }) => {
          const field = document.querySelectorAll<HTMLInputElement>(selector)[index];
          if (!field || field.disabled) throw new Error(`${selector} is missing or disabled`);
          field.value = value;
          for (const type of ['input', 'change']) field.dispatchEvent(new Event(type, { bubbles: true }));
        },
        { selector, value, index },
      ),
    );
  }
  // Checks that nothing covers the element and clicks it, in one round trip. A locator waits for several frames.
  async click(selector: string, text = '', type = 'click'): Promise<void> {
    await eventually(() =>
      this.scene.page.evaluate(
        ({ selector, text, type }) => {
          const target = [...document.querySelectorAll<HTMLElement>(selector)].find((one) =>
            one.textContent.includes(text),
          );
          target?.scrollIntoView({ block: 'nearest' });
          const { x, y, width, height } = target?.getBoundingClientRect() ?? new DOMRect();
          if (!target?.contains(document.elementFromPoint(x + width / 2, y + height / 2)))
            throw new Error(`${selector} "${text}" is missing or covered`);
          if (target.matches(':disabled')) throw new Error(`${selector} "${text}" is disabled`);
          target.focus();
          target.dispatchEvent(new MouseEvent(type, { bubbles: true, cancelable: true }));
        },
        { selector, text, type },
      ),
    );
  }
}
