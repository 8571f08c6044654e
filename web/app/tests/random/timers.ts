// Sets and checks the timers for disappearing messages. They are so long that no message expires, whatever the clock.
import assert from 'node:assert/strict';

import { refusalText } from '../../src/reason.js';
import { resultTexts } from '../../src/results/texts.js';
import type { Actions } from './actions.js';
import { checkLinesOnServer, eventually } from './checks.js';
import type { Choir } from './choir.js';
import type { Result } from './driver.js';
import { mayEdit } from './group_changes.js';
import { count, newLine, type Chat } from './model.js';
import { Remembered } from './remembered.js';

const longSeconds = [7 * 86_400, 90 * 86_400];

// Runs in the page.
function readTimer(): { text: string; isPending: boolean } {
  const text = document.querySelector('.stored-setting :is(option:checked, .value)')?.textContent ?? '';
  return { text, isPending: Boolean(document.querySelector('.stored-setting .pending-mark')) };
}

export class Timers {
  readonly #stored = new Map<Chat, Remembered<number>>();
  readonly #wanted = new Map<Chat, number>(); // queued

  constructor(
    private readonly driver: Actions,
    private readonly choir: Choir,
  ) {
    for (const chat of driver.model.chats) this.#stored.set(chat, new Remembered(driver.model, 0));
  }

  // The chat's details must be open. Returns the value that they show.
  async checkShown(chat: Chat): Promise<number | undefined> {
    const { t, scene } = this.driver;
    const wanted = this.#wanted.get(chat);
    assert.equal(
      (await eventually(() => chat.remote.standing())).timerSeconds,
      chat.timerSeconds,
      'the timer on the server',
    );
    return eventually(async () => {
      const shown = await scene.page.evaluate(readTimer);
      if (wanted !== undefined) {
        assert.deepEqual(shown, { text: t.after(wanted), isPending: true });
        return wanted;
      }
      const textOf = (seconds?: number): string => (seconds === undefined ? resultTexts().unknown : t.after(seconds));
      return this.#storedOf(chat).match(shown, (seconds) => ({ text: textOf(seconds), isPending: false }));
    });
  }

  async setOnPage(chat: Chat): Result {
    const { driver, choir } = this;
    const { model } = driver;
    await driver.open(chat);
    const state = chat === choir.chat ? await choir.openDetails() : void (await driver.click('.chat .head'));
    const seconds = this.#next(await this.checkShown(chat));
    if ((!state || mayEdit(state, 'ana')) && !chat.queued.some(({ line }) => line)) {
      await driver.fill('.stored-setting select', String(seconds));
      const item = newLine('timer', true, () => driver.t.timerSet(seconds));
      if (model.isOnline) {
        chat.items.push(item);
        await eventually(() => checkLinesOnServer(chat));
        this.#accept(chat, seconds);
      } else {
        item.isRefused = () => this.#decide(chat, seconds);
        chat.queued.push(item);
        this.#wanted.set(chat, seconds);
        count('timer shown as pending');
      }
      await this.checkShown(chat);
    }
    await driver.closeDialogs();
  }
  async setElsewhere(chat: Chat): Result {
    const { driver, choir } = this;
    const isAna = driver.model.random(3) === 0 && (chat !== choir.chat || mayEdit(choir.state, 'ana'));
    const seconds = this.#next(chat.timerSeconds);
    await driver.setTimerFrom(
      isAna ? await driver.scene.anaElsewhere.conversation(chat.remote.id) : chat.remote,
      chat,
      seconds,
    );
    this.#accept(chat, seconds);
    await eventually(() => checkLinesOnServer(chat));
    await driver.readToEnd();
  }

  #storedOf(chat: Chat): Remembered<number> {
    return this.#stored.get(chat) ?? assert.fail();
  }
  #next(seconds: number | undefined): number {
    return seconds ? 0 : (this.driver.model.pick(longSeconds) ?? 0);
  }
  #accept(chat: Chat, seconds: number): void {
    chat.timerSeconds = seconds;
    this.#storedOf(chat).update(seconds);
  }
  #decide(chat: Chat, seconds: number): boolean {
    const isRefused = chat === this.choir.chat && !mayEdit(this.choir.state, 'ana');
    this.#wanted.delete(chat);
    if (isRefused) chat.refusedTimers++;
    if (!isRefused) this.#accept(chat, seconds);
    else this.driver.refusals.expect('a timer', refusalText({ act: 'timer', code: 'PERMISSION_DENIED', message: '' }));
    return isRefused;
  }
}
