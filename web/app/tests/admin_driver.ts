// Operates the admin console in a browser, and calls the HTTP API beside it.
import assert from 'node:assert/strict';

import type { Locator, Page } from 'playwright-core';

import type { Server } from '../../sdk/tests/server.js';
import { until, type Visitor } from './people.js';

type Fields = Record<string, string | true>; // By label. `true` checks a checkbox.

export function sendMessage(server: Server, token: string, to: string): Promise<Response> {
  const headers = { Authorization: `Bearer ${token}` };
  return fetch(`${server.url}/v1/messages`, { method: 'POST', headers, body: JSON.stringify({ to, text: 'hi' }) });
}

export class ConsoleDriver {
  readonly page: Page;
  readonly dialog: Locator;

  constructor(readonly visitor: Visitor) {
    this.page = visitor.page;
    this.dialog = this.page.getByRole('dialog');
  }

  // Follows a link to a section or an account.
  async open(name: string): Promise<void> {
    await this.page.getByRole('link', { name }).click();
    await this.page.getByRole('heading', { name, level: 1 }).waitFor();
  }
  row(hasText: string | RegExp): Locator {
    return this.page.locator('tbody tr', { hasText });
  }
  fact(name: string): Locator {
    return this.page.locator(`dt:text-is("${name}") + dd`);
  }
  async shows(hasText: string | RegExp, where = this.page.getByRole('main')): Promise<void> {
    await where
      .filter({ hasText })
      .waitFor()
      .catch(async () => assert.fail(`${hasText} is missing from:\n${await this.page.locator('body').innerText()}`));
  }
  async lists(...usernames: string[]): Promise<void> {
    await until(async () => (await this.page.locator('tbody a').allInnerTexts()).join() === usernames.join());
  }

  // Fills in the open dialog and confirms it.
  async submit(fields: Fields = {}): Promise<void> {
    for (const [label, value] of Object.entries(fields)) {
      const field = this.dialog.locator('form').getByLabel(new RegExp(`^${label}`));
      await (value === true ? field.check() : field.fill(value));
    }
    await this.dialog.getByRole('button').last().click();
  }
  // Presses a button, confirms its dialog and waits for success.
  async act(name: string, fields: Fields = {}, within = this.page.getByRole('main')): Promise<void> {
    await within.getByRole('button', { name, exact: true }).click();
    await this.submit(fields);
    await this.dialog
      .locator('form')
      .waitFor({ state: 'detached' })
      .catch(async () => assert.fail(await this.dialog.innerText()));
  }
  // Returns what the Copy button puts on the clipboard, and checks that the page then forgets it.
  async copySecret(): Promise<string> {
    await this.visitor.click('Copy');
    await this.shows('Copied.', this.dialog);
    const secret = await this.page.evaluate(() => navigator.clipboard.readText());
    await this.visitor.click('Done');
    await this.dialog.waitFor({ state: 'detached' });
    assert.ok(!(await this.page.content()).includes(secret));
    return secret;
  }

  // Checks the accessibility and the width of the view, on a phone in dark mode and on a laptop in light mode.
  // The screenshots start at `top`.
  async checkView(name: string, top?: Locator): Promise<void> {
    for (const [colorScheme, width] of [
      ['dark', 360],
      ['light', 1280],
    ] as const) {
      await this.page.emulateMedia({ colorScheme });
      await this.page.setViewportSize({ width, height: 800 });
      await top?.evaluate((element) => element.scrollIntoView());
      await this.visitor.picture(`admin_${name}_${colorScheme}`);
      await this.visitor.isAccessible(`${name}, ${colorScheme}`);
      const overflowing = await this.page
        .locator('html, dialog')
        .evaluateAll((all) => all.filter((one) => one.scrollWidth > one.clientWidth).length);
      assert.equal(overflowing, 0, `${name} is wider than ${width} px`);
    }
  }
}
