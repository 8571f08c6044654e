// Predicts the alert of each message, reaction and join request by docs/using/notifications.md, and compares the
// page's banners, sounds and notifications with that. It deliberately shares no logic with src/alerts/.
import assert from 'node:assert/strict';

import type { Page } from 'playwright-core';

import { language, texts } from '../../src/i18n.js';
import { labelsIn } from '../../src/push/labels.js';
import { reactionText } from '../../src/push/reaction_text.js';
import { count, tokensIn, type Chat, type Item, type Model } from './model.js';
import type { Probe, Probed } from './probe.js';

export type Attention = 'active' | 'covered' | 'idle' | 'background';

const idleMs = 121_000;
const freshMs = 60_000; // An older message does not alert.
const requestGapMs = 10_000; // Join requests within this time share an alert.
const soundGapMs = 2_000; // Banners within this time share a sound.
const marginMs = 10_000; // This close to a limit, the test cannot tell on which side the page was.
const renderMsMax = 1_000;

interface Expected {
  kind: 'banner' | 'notification';
  chat: Chat;
  cause: string;
  matches: (text: string) => boolean;
  isRequired: () => boolean;
  label: string; // for the tally
  checksLeft: number; // An optional alert can come just after the step that has caused it.
}

export class Alerts {
  readonly switches = { notifications: false, previews: true, sound: true };
  pause: 'off' | 'doNotDisturb' | 'quietHours' = 'off'; // on the server
  #attention: Attention = 'active';
  #expected: Expected[] = [];
  #loads = 0;
  #lastRequestMs = 0;
  #lastSoundMs = -Infinity;
  #allowsSample = false;

  constructor(
    private readonly page: Page,
    private readonly model: Model,
  ) {
    page.on('load', () => {
      this.#loads++;
      this.#lastSoundMs = -Infinity;
    });
  }

  // For 'covered', the caller opens the dialog.
  async setAttention(attention: Attention): Promise<void> {
    this.#attention = attention;
    await this.page.evaluate(
      ({ attention, idleMs }) => {
        const page = window as Probed & { clockOffsetMs: number };
        const setFocus = (hasFocus: boolean): void => {
          document.hasFocus = () => hasFocus;
          dispatchEvent(new Event(hasFocus ? 'focus' : 'blur'));
        };
        page.probe.keepsBanner = attention === 'idle';
        if (attention !== 'idle') {
          setFocus(attention !== 'background');
          return document.querySelector<HTMLElement>('.alert-banner .icon-button')?.click();
        }
        // The last movement is backdated, and a brief loss of the focus stands in for the page's idle timer.
        page.clockOffsetMs -= idleMs;
        dispatchEvent(new Event('pointermove'));
        page.clockOffsetMs += idleMs;
        setFocus(false);
        document.hasFocus = () => true;
      },
      { attention, idleMs },
    );
  }
  // Turning the sound on plays it once.
  allowSample(): void {
    this.#allowsSample = true;
  }

  // Call this when the server has accepted the messages.
  expectMessages(chat: Chat, items: Item[]): void {
    const { timerSeconds } = chat;
    const [loads, wasOnline] = [this.#loads, this.model.isOnline];
    for (const item of items) {
      const { text, replyTo } = item;
      const type = replyTo?.isMine
        ? 'reply'
        : text.startsWith('@ana')
          ? 'mention'
          : text.startsWith('`@ana')
            ? 'name in code'
            : 'message';
      const isMention = type === 'reply' || type === 'mention';
      const wasSilenced = this.#silence(chat, isMention) !== undefined;
      this.model.whenOnline(() => {
        const ageMs = Date.now() - item.sentMs;
        const isOld = loads !== this.#loads || ageMs > freshMs + marginMs;
        const reason = isOld ? 'from before the visit or old' : this.#reasonForNone(chat, isMention);
        if (reason) return count(`no alert, ${reason}: ${type}`);
        const shows = (shown: string): boolean =>
          timerSeconds > 0
            ? shown.endsWith(texts.value.disappearingMessage) && tokensIn(shown).length === 0
            : tokensIn(shown).some((token) => item.tokens.includes(token));
        const label = [
          type,
          timerSeconds > 0 && 'disappearing',
          chat.mute !== 'off' && 'despite a mute',
          !wasOnline && 'sent while offline',
        ];
        // The page cannot know of a pause that has ended before it reconnects.
        const isCertain = !wasSilenced && ageMs < freshMs - marginMs;
        const entry = this.#expect(chat, label.filter(Boolean).join(', '), text, shows);
        // Of a burst, only the newest message must alert.
        entry.isRequired = () => isCertain && item.state === 'visible' && this.#isNewest(entry);
      });
    }
  }
  // Call this when the server has accepted Beto's reaction to a message of Ana's.
  expectReaction(chat: Chat, item: Item, emoji: string): void {
    const [loads, wasOnline] = [this.#loads, this.model.isOnline];
    this.model.whenOnline(() => {
      if (loads !== this.#loads) return count('no alert, from before the visit: reaction');
      const reason = this.model.wantsReactions ? this.#reasonForNone(chat, false) : 'turned off';
      if (reason) return count(`no alert, ${reason}: reaction`);
      const shows = (shown: string): boolean =>
        shown.includes(emoji) && tokensIn(shown).every((token) => item.tokens.includes(token));
      // After a reconnect, it competes with the other events of that time.
      this.#expect(chat, 'reaction', emoji, shows, reactionText(language.value)).isRequired = () => wasOnline;
    });
  }
  // Call this once the server has Carla's request, if Ana is an admin. `isNew` is false if she has just become one.
  expectJoinRequest(chat: Chat, isNew = true): void {
    const reason = this.model.isOnline ? this.#reasonForNone(chat, false) : 'offline';
    if (reason) return count(`no alert, ${reason}: join request`);
    const isRequired = isNew && Date.now() - this.#lastRequestMs > requestGapMs + marginMs;
    const shows = (shown: string): boolean => shown.endsWith(`@carla: ${labelsIn(language.value).join_request}`);
    this.#expect(chat, 'join request', 'carla', shows).isRequired = () => isRequired;
    this.#lastRequestMs = Date.now();
  }

  #silence({ mute }: Chat, isMention: boolean): string | undefined {
    if (this.pause !== 'off') return this.pause;
    return mute === 'all' || (mute === 'exceptMentions' && !isMention) ? `mute ${mute}` : undefined;
  }
  #reasonForNone(chat: Chat, isMention: boolean): string | undefined {
    return this.model.open === chat && this.#attention === 'active' ? 'seen' : this.#silence(chat, isMention);
  }
  #expect(
    chat: Chat,
    label: string,
    cause: string,
    shows: (text: string) => boolean,
    hidden = labelsIn(language.value).message,
  ): Expected {
    const { notifications, previews } = this.switches;
    const kind = notifications && ['idle', 'background'].includes(this.#attention) ? 'notification' : 'banner';
    const [name = ''] = chat.title.split(' '); // A new name can arrive together with the message.
    const matches = (text: string): boolean =>
      previews ? text.startsWith(name) && shows(text) : text === `Chasqui ${hidden}`;
    const state = previews ? this.#attention : `${this.#attention}, no preview`;
    const entry: Expected = {
      kind,
      chat,
      cause,
      matches,
      isRequired: () => false,
      label: `${kind}, ${state}: ${label}`,
      checksLeft: 2,
    };
    this.#expected.push(entry);
    return entry;
  }
  #isNewest(entry: Expected): boolean {
    return this.#expected.findLast(({ chat }) => chat === entry.chat) === entry;
  }

  // Call this once the screen shows all messages. It changes nothing until it passes, so it can be repeated.
  async check(): Promise<void> {
    const probe = await this.page.evaluate(async () => {
      await navigator.locks.request('chasqui notifications', () => undefined); // The page alerts within this lock.
      return (window as Probed).probe;
    });
    const left = [...this.#expected];
    const matched = probe.alerts.map(({ kind, text }) => {
      // Without previews, all alerts have the same text, so an optional one must not take the place of a required one.
      const fits = (one: Expected): boolean => one.kind === kind && one.matches(text);
      const required = left.findLastIndex((one) => fits(one) && one.isRequired());
      const index = required < 0 ? left.findLastIndex(fits) : required;
      const [entry] = index < 0 ? [] : left.splice(index, 1);
      return (
        entry ?? assert.fail(`a ${kind} "${text}" was not prescribed; expected: ${this.#describe(this.#expected)}`)
      );
    });
    const missing = left.filter(({ isRequired }) => isRequired());
    assert.ok(missing.length === 0, `missing: ${this.#describe(missing)}; shown: ${JSON.stringify(probe.alerts)}`);
    this.#checkSounds(
      probe,
      left.some(({ kind }) => kind === 'banner'),
    );

    for (const { label } of matched) count(label);
    for (const entry of left) entry.isRequired = () => false;
    this.#expected = left.filter((entry) => --entry.checksLeft > 0);
    this.#lastSoundMs = probe.soundsMs.at(-1) ?? this.#lastSoundMs;
    this.#allowsSample = false;
    if (probe.soundsMs.length > 0) count('steps with a sound');
    if (probe.alerts.length + probe.soundsMs.length === 0) return;
    await this.page.evaluate(
      ([alerts, sounds]) => {
        const { probe } = window as Probed;
        probe.alerts.splice(0, alerts);
        probe.soundsMs.splice(0, sounds);
      },
      [probe.alerts.length, probe.soundsMs.length],
    );
  }

  // `mayBeHidden`: a banner may have been withdrawn before it was drawn, for example because its message has expired.
  #checkSounds({ alerts, soundsMs, silentSounds }: Probe, mayBeHidden: boolean): void {
    const bannersMs = alerts.filter(({ kind }) => kind === 'banner').map(({ atMs }) => atMs);
    const all = [this.#lastSoundMs, ...soundsMs];
    const log = JSON.stringify({ bannersMs, soundsMs: all });
    assert.equal(silentSounds, 0, 'a sound has not started');
    if (!this.switches.sound) return assert.deepEqual({ soundsMs }, { soundsMs: [] });
    for (const atMs of bannersMs)
      assert.ok(
        all.some((ms) => ms <= atMs && atMs - ms < soundGapMs + renderMsMax),
        `a banner had no sound: ${log}`,
      );
    soundsMs.forEach((ms, i) => {
      assert.ok(ms - (all[i] ?? 0) > 0.9 * soundGapMs, `a burst made two sounds: ${log}`);
      assert.ok(
        this.#allowsSample || mayBeHidden || bannersMs.some((atMs) => atMs >= ms),
        `a sound had no banner: ${log}`,
      );
    });
  }
  #describe(entries: Expected[]): string {
    return entries.map(({ label, cause }) => `${label} (${cause})`).join('; ') || 'none';
  }
}
