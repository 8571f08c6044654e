// People at their browsers, for the tests: each has a profile of their own, and remembers what went wrong in the page.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import {
  chromium,
  type Browser,
  type BrowserContext,
  type BrowserContextOptions,
  type Locator,
  type Page,
  type Route,
} from 'playwright-core';

import { until as untilWithin } from '../../../tests/harness/node/until.mjs';
import { chromiumFlags } from '../../sdk/tests/chromium.js';
import { password } from '../../sdk/tests/server.js';
import type { SettingsPage } from '../src/settings/texts.js';
import { findHoverOnly } from './hover.js';
import { stubKey, stubPushManager } from './push_stub.js';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const pictures = process.env['CHASQUI_PICTURES'];

export const phone: BrowserContextOptions = { viewport: { width: 390, height: 780 }, hasTouch: true, isMobile: true };
export const laptop: BrowserContextOptions = { viewport: { width: 1280, height: 800 } };

export const chromiumOptions = {
  executablePath: '/usr/bin/chromium',
  args: [...chromiumFlags, '--use-fake-device-for-media-stream'],
};
const patienceMs = 20_000;

// Returns the first truthy result of `look`. Its source text describes it if the wait times out.
export function until<T>(look: () => T | false | undefined | Promise<T | false | undefined>): Promise<T> {
  return untilWithin(String(look), look, patienceMs);
}

export function openBrowser(): Promise<Browser> {
  return chromium.launch(chromiumOptions);
}

// Passes the matching requests to `handler` until the returned function is called.
//
// Use this instead of page.unroute() while the page polls or retries. Removing the last route turns interception off,
// and Chromium 150 then never completes a request that it has just begun to intercept.
export async function intercept(
  page: Page,
  url: string | RegExp,
  handler: (route: Route) => Promise<void>,
): Promise<() => void> {
  let isActive = true;
  await page.route(url, (route) => (isActive ? handler(route) : route.fallback()));
  return () => {
    isActive = false;
  };
}

export interface FirstVisit {
  form: number; // ms until one can begin to type
  all: number; // ms until an account can be made
  bytes: number; // loaded until then, compressed
  late: string[]; // of these files, those that the page did not ask for as soon as it was there
}

// The page says it by itself: to ask it for something, playwright would bring it a script as large as its own.
export async function firstVisit(page: Page, address: string): Promise<FirstVisit> {
  await page.addInitScript(() => {
    const times = { form: 0, all: 0 };
    const tell = (): void => {
      if (!times.form || !times.all) return;
      const files = [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')];
      const before = (files as PerformanceResourceTiming[]).filter(({ responseEnd }) => responseEnd <= times.all);
      const bytes = before.reduce((sum, { encodedBodySize }) => sum + encodedBodySize, 0);
      const named = [...document.querySelectorAll<HTMLScriptElement & HTMLLinkElement>('head script, head link')];
      const atOnce = named.map(({ src, href }) => src || href);
      const late = before.map(({ name }) => name).filter((name) => /(js|wasm)$/.test(name) && !atOnce.includes(name));
      console.info(`first visit ${JSON.stringify({ ...times, bytes, late })}`);
    };
    const look = (): void => {
      if (!document.querySelector('form button')) return void requestAnimationFrame(look);
      times.form = performance.now();
      tell();
    };
    look();
    addEventListener('usable', () => {
      times.all = performance.now();
      tell();
    });
  });
  const told = page.waitForEvent('console', {
    predicate: (message) => message.text().startsWith('first visit '),
    timeout: 60_000,
  });
  await page.goto(address);
  return JSON.parse((await told).text().replace('first visit ', '')) as FirstVisit;
}

export interface VisitOptions extends BrowserContextOptions {
  prepare?: (context: BrowserContext) => Promise<void>; // runs before the first page loads
}

// Closing a dialog goes back in the history, and the browser drops a reload that begins during that traversal.
const traversals = 'chasquiTestTraversals';
const countTraversals = `{
  const go = history.go.bind(history);
  history.go = (delta) => { globalThis.${traversals} = 1; go(delta); };
  addEventListener('popstate', () => { globalThis.${traversals} = 0; });
}`;
function reloadAfterTraversals(page: Page): void {
  const reload = page.reload.bind(page);
  page.reload = async (options) => {
    // The dialog's close event precedes the next frame. A page with a paused clock has none, hence the limit.
    const frame = page.evaluate(() => new Promise(requestAnimationFrame)).catch(() => undefined);
    await Promise.race([frame, sleep(500)]);
    for (let tries = 0; tries < 100 && (await page.evaluate(`globalThis.${traversals}`)); tries++) await sleep(20);
    return reload(options);
  };
}

export class Visitor {
  readonly page: Page;
  readonly faults: string[] = [];

  private constructor(page: Page) {
    this.page = page;
    page.on('pageerror', (error) => this.faults.push(String(error)));
    page.on('console', (message) => {
      // That a server is away is no fault of the page.
      if (message.type() === 'error' && !/ERR_|WebSocket|Failed to load resource/.test(message.text()))
        this.faults.push(message.text());
    });
  }
  // `server` ends with what the address says of whom to write to.
  static async arrive(browser: Browser, address: string, { prepare, ...options }: VisitOptions): Promise<Visitor> {
    const context = await browser.newContext({ locale: 'en-GB', reducedMotion: 'reduce', ...options });
    context.setDefaultTimeout(patienceMs);
    await context.addInitScript(stubPushManager, stubKey);
    await context.addInitScript(countTraversals);
    context.on('page', reloadAfterTraversals);
    await prepare?.(context);
    const visitor = new Visitor(await context.newPage());
    await visitor.page.goto(address);
    return visitor;
  }

  async register(handle: string): Promise<void> {
    await this.page.getByLabel('Username', { exact: true }).fill(handle);
    await this.page.getByLabel('Password').fill(password);
    await this.click('Sign up');
    await this.page.getByRole('searchbox').waitFor();
  }
  get field(): Locator {
    return this.page.getByRole('textbox', { name: 'Message' });
  }
  click(name: string): Promise<void> {
    return this.page.getByRole('button', { name, exact: true }).click();
  }
  // Goes to a page of the settings, or to their overview. It works in every language, and from another of their pages.
  async openSettings(name?: SettingsPage, click = (selector: string) => this.page.click(selector)): Promise<void> {
    if (await this.page.isVisible('.page-back')) await click('.page-back button');
    else if (!(await this.page.isVisible('.own-settings'))) await click('nav button:has(.icon-gear)');
    if (name) await click(`[data-page=${name}]`);
  }
  async find(words: string): Promise<void> {
    await this.page.getByRole('searchbox').fill(words);
    await this.page.keyboard.press('Enter');
  }
  // Within the window, and nothing lies over it.
  isInSight(what: Locator): Promise<boolean> {
    return what.evaluate((element) => {
      const { x, y, width, height } = element.getBoundingClientRect();
      return element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
    });
  }
  reads(text: string): Promise<void> {
    return this.page.getByText(text).first().waitFor();
  }
  async isTold(text: string): Promise<void> {
    assert.ok(await this.isInSight(this.page.getByRole('status').filter({ hasText: text })), `covered: ${text}`);
  }
  async write(text: string): Promise<void> {
    await this.field.fill(text);
    await this.click('Send');
  }
  // The message is there, once.
  async sees(text: string): Promise<void> {
    const bubble = this.page.locator('.bubble', { hasText: text });
    await bubble
      .first()
      .waitFor()
      .catch(async () => {
        assert.fail(`${text}\nis not there, but:\n${await this.page.locator('body').innerText()}`);
      });
    assert.equal(await bubble.count(), 1, text);
  }
  // From the menu of the last message with that text.
  async choose(text: string, action: string): Promise<void> {
    await this.page.locator('.bubble', { hasText: text }).last().click({ button: 'right' });
    await this.page.getByRole('dialog').getByRole('button', { name: action, exact: true }).click();
  }
  // Presses a button of the open confirmation.
  confirm(name: string): Promise<void> {
    return this.page.locator('.confirmation').getByRole('button', { name, exact: true }).click();
  }
  async seesTick(text: string, state: string): Promise<void> {
    await this.page.locator('.bubble', { hasText: text }).locator(`.tick.is-${state}`).waitFor();
  }

  // Nothing that keeps people with a screen reader, a keyboard or weak eyes out. The script comes by the debugger: the
  // page itself would not let it in.
  async isAccessible(where: string, part?: string): Promise<void> {
    const session = await this.page.context().newCDPSession(this.page);
    if (!(await this.page.evaluate(() => 'axe' in window))) await session.send('Runtime.evaluate', { expression: axe });
    const within = part ? JSON.stringify(part) : 'document';
    const { result, exceptionDetails } = await session.send('Runtime.evaluate', {
      expression: `axe.run(${within}, { resultTypes: ['violations'] }).then(({ violations }) =>
        violations.flatMap(({ id, nodes }) =>
          nodes.map(({ html, failureSummary }) => [id, html, failureSummary].join(' '))).join('\\n'))`,
      awaitPromise: true,
      returnByValue: true,
    });
    await session.detach();
    assert.equal(exceptionDetails?.text ?? result.value, '', where);
    if (!new URL(this.page.url()).pathname.startsWith('/admin'))
      assert.deepEqual(await this.page.evaluate(findHoverOnly), [], `${where} shows this only on hover`);
  }
  async picture(name: string): Promise<void> {
    if (pictures) await this.page.screenshot({ path: join(pictures, `${name}.png`) });
  }
}
