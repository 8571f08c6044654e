// The steps that the actions of the random-action test are made of.
import type { HttpProxy } from '../../../../tests/harness/proxy/http_proxy.mjs';
import { texts, type Texts } from '../../src/i18n.js';
import type { Scene } from '../scene.js';
import { sea } from '../sea.js';
import { checkScreen, eventually } from './checks.js';
import { newItem, type Chat, type Item, type Model } from './model.js';

const picture = sea();

// An action returns false, and changes nothing, if it is impossible in the current state.
export type Result = Promise<false | undefined>;

export class Driver {
  constructor(
    readonly scene: Scene,
    readonly model: Model,
    readonly proxy: HttpProxy,
  ) {}

  // The texts of the page's current language.
  get t(): Texts {
    return texts.value;
  }

  async peerSends(chat: Chat, count: number): Promise<Item[]> {
    const { model } = this;
    const send = async (): Promise<Item> => {
      const item = newItem(model.token(), count === 1 && model.random(6) === 0 ? [model.token()] : [], false);
      const files = item.files.map((name) => ({
        name,
        type: 'image/png',
        data: Buffer.concat([picture, Buffer.from(name)]),
      }));
      item.remote = await chat.remote.send(item.text, { files }).until('accepted');
      return item;
    };
    const items = await Promise.all(Array.from({ length: count }, send));
    model.whenOnline(() => chat.items.push(...items));
    return items;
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
    const recent = chat?.bubbles.slice(-5) ?? [];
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
    await this.click(`[data-number="${String(item.remote?.number)}"] .bubble`, '', 'contextmenu');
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
          target.focus();
          target.dispatchEvent(new MouseEvent(type, { bubbles: true, cancelable: true }));
        },
        { selector, text, type },
      ),
    );
  }
}
