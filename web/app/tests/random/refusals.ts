// Checks that each refusal appears with its reason, and that the page reports no other failure.
import assert from 'node:assert/strict';

import type { Page } from 'playwright-core';

import { texts } from '../../src/i18n.js';
import { findStored } from '../scene.js';
import { eventually } from './checks.js';
import { count } from './model.js';
import type { Probed } from './probe.js';

// A notice also reports successes, so only these texts count as a failure there.
function isReason(text: string): boolean {
  return Object.values(texts.value.refusals).some((reasons) => Object.values(reasons).includes(text));
}

export class Refusals {
  #expected: { name: string; reason: string }[] = [];
  #redundant: string[] = [];
  #wasDismissed = false;

  constructor(private readonly page: Page) {}

  expect(name: string, reason: string): void {
    this.#expected.push({ name, reason });
  }
  // The page must drop this refusal without showing it. The test waits for that, because the refusal would rightly
  // appear if the next step undid its goal first.
  expectDismissed(name: string): void {
    this.#redundant.push(name);
  }

  // It changes nothing until it passes, so it can be repeated.
  async check(): Promise<void> {
    const { failures, stored, notice } = await this.page.evaluate(() => ({
      failures: (window as Probed).probe.failures,
      stored: (window as Probed).probe.storedRefusals,
      notice: document.querySelector('.notice')?.textContent, // A repeated refusal only prolongs its notice.
    }));
    const shown = failures.filter(({ isNotice, text }) => !isNotice || isReason(text)).map(({ text }) => text);
    const reasons = this.#expected.map(({ reason }) => reason);
    const hidden = reasons.filter((reason) => reason !== notice && !shown.some((text) => text.includes(reason)));
    const isMark = (text: string): boolean => reasons.length > 0 && text === texts.value.notSent; // in the chat list
    const unexpected = shown.filter((text) => !isMark(text) && !reasons.some((reason) => text.includes(reason)));
    assert.deepEqual({ hidden, unexpected }, { hidden: [], unexpected: [] });
    if (this.#redundant.length > 0)
      assert.ok(stored.some(Boolean) && stored.at(-1) === 0, `no refusal of ${this.#redundant.join()} was dismissed`);
    for (const name of this.#redundant.splice(0)) count(`dismissed refusal of ${name}`);
    for (const { name } of this.#expected.splice(0)) count(`refusal of ${name}`);
    if (failures.length + stored.length === 0) return;
    await this.page.evaluate((length) => {
      const { probe } = window as Probed;
      probe.failures.splice(0, length);
      probe.storedRefusals = [];
      for (const button of document.querySelectorAll<HTMLElement>('.refusal .icon-button')) button.click();
    }, failures.length);
    this.#wasDismissed = true;
  }
  // Each refusal must leave the store. A reload in the next step would also race with that, and list it again.
  async checkStored(): Promise<void> {
    if (!this.#wasDismissed) return;
    this.#wasDismissed = false;
    await eventually(async () => assert.deepEqual(await this.page.evaluate(findStored, '"action":"[^"]*"'), []));
  }
}
