// How long people wait for the page, in Chromium, with the page as chasquid serves it and histories as they grow:
//
//   start    what is loaded before the first use, and how long that takes with a slow phone on a slow line
//   scroll   frames a second in a conversation of 100,000 messages, and in a list of 5,000 conversations
//   read     searching, jumping to a date, the gallery and clearing in that conversation
//   return   until a device that was away shows what is new in 10 of its 5,000 conversations
//   old      the first login of an account with 300 chats, and 50,000 or 500,000 messages (old_account.ts)
//   photos   what a phone transfers for a chat and a gallery of photos (photos.ts)
//   guest    a confined guest's lookup with 50 and with 500 chats (guest_lookup.ts)
//   call     from answering a call to the first audio, against a bare pair of peer connections
//
// Prints what it found beside what must hold, and ends with 1 if something does not.
import { cpus, loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

import type { Browser, BrowserContext, CDPSession, Page } from 'playwright-core';

import { directId } from '../../sdk/src/base/bytes.js';
import { password, Server } from '../../sdk/tests/server.js';
import { firstVisit, laptop, openBrowser, Visitor, type FirstVisit } from '../tests/people.js';
import { measureCall } from './call.js';
import { measureGuestLookup } from './guest_lookup.js';
import { measureOldAccount } from './old_account.js';
import { measurePhotos } from './photos.js';
import { Writer } from './writer.js';

const messages = 100_000;
const conversations = 5_000;
const changed = 10;
const syncMs = 600_000; // that a new device may take for all of it

const steps = process.argv.slice(2);
const isWanted = (step: string): boolean => steps.length === 0 || steps.includes(step);
let hasFailed = false;

function say(what: string, figure: string, must = '', holds = true): void {
  hasFailed ||= !holds;
  console.log(`${what.padEnd(64)}${figure.padStart(12)}  ${must}${holds ? '' : '  <-- target missed'}`);
}
function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(2)} s`;
}

function median<One>(all: One[], of: (one: One) => number): number {
  return all.map(of).sort((a, b) => a - b)[Math.floor(all.length / 2)] ?? 0;
}

// ------------------------------------------------------------------------------------------------------------- start

async function slowDown(page: Page): Promise<void> {
  const session = await page.context().newCDPSession(page);
  const bytesPerSecond = 1_600_000 / 8;
  await session.send('Emulation.setCPUThrottlingRate', { rate: 4 });
  await session.send('Network.enable');
  await session.send('Network.emulateNetworkConditions', {
    offline: false,
    latency: 150,
    downloadThroughput: bytesPerSecond,
    uploadThroughput: bytesPerSecond,
  });
}

async function measureStart(browser: Browser, server: Server): Promise<void> {
  const all: FirstVisit[] = [];
  for (let i = 0; i < 5; i++) {
    const context = await browser.newContext(laptop);
    const page = await context.newPage();
    await slowDown(page);
    all.push(await firstVisit(page, server.url));
    await context.close();
  }
  const bytes = median(all, (one) => one.bytes);
  say('initial download size, compressed', `${(bytes / 1_000).toFixed(0)} KB`, 'under 275 KB', bytes < 275_000);
  const where = 'time to interactive (CPU 4x slower, 1.6 Mbit/s, 150 ms)';
  const form = median(all, (one) => one.form);
  say(where, seconds(form), 'at most 3 s', form <= 3_000);
  const account = median(all, (one) => one.all);
  say('time until sign-up is possible', seconds(account), 'at most 3 s', account <= 3_000);
}

// ------------------------------------------------------------------------------------------------------------ scroll

interface Frames {
  perSecond: number; // that came to the screen
  unfinished: number; // of them, with parts that were not drawn yet
  longestMs: number; // that the page itself was at work and heard nobody
}
interface Traced {
  name: string;
  ph: string;
  args?: { frame_reporter?: { has_missing_content?: boolean } };
}

const scrollMs = 10_000;

// As a finger does it. The browser scrolls by itself while the page is at work, so its frames are counted, and not
// those that the page has a part in.
async function scroll(page: Page, session: CDPSession, where: string, pixels: number): Promise<Frames> {
  const box = await page.locator(where).boundingBox();
  const browser = page.context().browser();
  if (!box || !browser) throw new Error(`${where} is not there`);
  const longest = page.evaluate(
    (scrollMs) =>
      new Promise<number>((resolve) => {
        const times: number[] = [];
        const count = (now: number): void => {
          times.push(now);
          if (now - (times[0] ?? now) < scrollMs) return void requestAnimationFrame(count);
          resolve(Math.max(...times.slice(1).map((time, i) => time - (times[i] ?? time))));
        };
        requestAnimationFrame(count);
      }),
    scrollMs,
  );
  await browser.startTracing(page, { categories: ['benchmark', 'viz', 'disabled-by-default-devtools.timeline.frame'] });
  const began = performance.now();
  await session.send('Input.synthesizeScrollGesture', {
    x: box.x + box.width / 2,
    y: box.y + box.height / 2,
    yDistance: pixels,
    speed: Math.abs(pixels) / (scrollMs / 1_000),
    preventFling: true,
  });
  const seconds = (performance.now() - began) / 1_000;
  const { traceEvents } = JSON.parse((await browser.stopTracing()).toString()) as { traceEvents: Traced[] };
  const shown = traceEvents.filter(({ name, ph }) => name === 'Graphics.Pipeline.DrawAndSwap' && ph === 'b').length;
  const unfinished = traceEvents.filter(({ args }) => args?.frame_reporter?.has_missing_content === true).length;
  return { perSecond: shown / seconds, unfinished, longestMs: await longest };
}
function sayFrames(where: string, { perSecond, unfinished, longestMs }: Frames): void {
  const figure = perSecond.toFixed(0);
  const holds = Number(figure) >= 59; // one may fall between two clocks
  say(`frames per second in ${where}`, figure, '60', holds);
  say('  partially rendered frames', String(unfinished));
  say('  longest main-thread pause', `${longestMs.toFixed(0)} ms`);
}

// --------------------------------------------------------------------------------------------------------- histories

async function timed(what: string, action: () => Promise<unknown>): Promise<void> {
  const began = performance.now();
  await action();
  say(what, seconds(performance.now() - began));
}

// Five of every seven messages have formatting or a link.
function textOf(i: number): string {
  const endings = [
    '',
    '*Bold*, _italic_ and ~struck~',
    '\n- the ball\n- two `nets`',
    '',
    '\n> as agreed\nYes 👍',
    '\n```\ngate 4711\n```',
    'https://example.org/pitch',
  ];
  return `${String(i)}: ${'who brings the ball on Sunday? '.repeat(1 + (i % 5))}${endings[i % endings.length] ?? ''}`;
}

async function writeHistory(a: Writer, b: Writer): Promise<void> {
  const conversation = directId(a.user, b.user);
  const write = async (writer: Writer): Promise<void> => {
    for (let i = 0; i < messages / 2; i++) await writer.write(conversation, textOf(i));
    await writer.settled();
  };
  await Promise.all([write(a), write(b)]);
}

async function logIn(browser: Browser, server: Server, handle: string): Promise<Visitor> {
  const visitor = await Visitor.arrive(browser, server.url, laptop);
  await visitor.page.getByRole('button', { name: 'Have an account? Log in' }).click();
  await visitor.page.getByLabel('Username', { exact: true }).fill(handle);
  await visitor.page.getByLabel('Password').fill(password);
  await visitor.page.getByRole('button', { name: 'Log in', exact: true }).click();
  await visitor.page.getByRole('searchbox').waitFor({ timeout: syncMs });
  return visitor;
}
// Until the browser keeps so many messages and changes of groups.
async function untilKept(page: Page, most: number): Promise<void> {
  const count = (): Promise<number> =>
    page.evaluate(
      () =>
        new Promise<number>((resolve, reject) => {
          const opening = indexedDB.open('chasqui/me');
          opening.onerror = reject;
          opening.onsuccess = () => {
            const counting = opening.result.transaction('messages').objectStore('messages').count();
            counting.onsuccess = () => {
              opening.result.close();
              resolve(counting.result);
            };
          };
        }),
    );
  const end = Date.now() + syncMs;
  for (let kept = 0; kept < most; kept = await count()) {
    if (Date.now() > end) throw new Error(`${String(kept)} of ${String(most)} messages have come`);
    await sleep(250);
  }
}

async function measureConversation(browser: Browser, server: Server): Promise<void> {
  const [ana, beto] = [await Writer.register(server.url, 'ana'), await Writer.register(server.url, 'beto')];
  await timed(`send ${String(messages)} messages`, () => writeHistory(ana, beto));
  await Promise.all([ana.stop(), beto.stop()]);
  const visitor = await logIn(browser, server, 'ana');
  const { page } = visitor;
  await timed('initial sync of a new device', () => untilKept(page, messages));
  await page.locator('nav').getByRole('button', { name: /^beto/ }).click();
  await page.locator('.bubble').first().waitFor();
  await sleep(1000); // It opens at the first unread message, if there is one.
  if (await page.locator('.to-end').isVisible()) await page.locator('.to-end').click();
  await page.locator('.to-end').waitFor({ state: 'detached' });
  const session = await page.context().newCDPSession(page);
  if (isWanted('scroll'))
    sayFrames(`a conversation of ${String(messages)}, upwards`, await scroll(page, session, '.messages', 20_000));
  if (isWanted('read')) await measureReading(visitor);
  await page.context().close();
}

// Measures in the page, from the input event to the result, because Playwright polls too rarely for this figure.
async function measureAbsentWord(page: Page, what: string, where: string): Promise<void> {
  const { totalMs, longestMs } = await page.locator(where).evaluate(async (element) => {
    const field = element.querySelector('input') as HTMLInputElement;
    const began = performance.now();
    field.value = 'tennis racket';
    field.dispatchEvent(new Event('input', { bubbles: true }));
    let [now, longestMs] = [began, 0];
    // A task delays this timer by its own length.
    while (!element.textContent?.includes('No results')) {
      await new Promise((resolve) => setTimeout(resolve));
      longestMs = Math.max(longestMs, performance.now() - now);
      now = performance.now();
    }
    return { totalMs: now - began, longestMs };
  });
  say(what, seconds(totalMs), 'at most 0.24 s', totalMs <= 240);
  say('  longest main-thread task', `${longestMs.toFixed(0)} ms`, 'at most 50 ms', longestMs <= 50);
}

async function measureReading(visitor: Visitor): Promise<void> {
  const { page } = visitor;
  page.setDefaultTimeout(syncMs);
  const measure = (what: string, action: () => Promise<unknown>, result: string): Promise<void> =>
    timed(what, () => action().then(() => page.locator(result).first().waitFor()));
  const openMenu = (): Promise<void> => page.locator('.chat .chat-menu-button').click();
  const field = page.locator('.chat-search input');
  await visitor.click('Search in chat');
  await measure('search for a frequent word', () => field.fill('ball'), '[data-current-match]');
  await measureAbsentWord(page, 'search for an absent word', '.chat-search');
  await page.reload();
  await visitor.click('Search in chat');
  await measureAbsentWord(page, 'the same, first after a reload', '.chat-search');
  await measureAbsentWord(page, 'the same in all chats', '.sidebar');
  await page.getByRole('searchbox').clear();
  await visitor.click('Go to date');
  await page.getByLabel('Date', { exact: true }).fill('2000-01-01');
  await measure('jump to the first day', () => visitor.click('Go'), '[data-number="1"]');
  await visitor.click('Close search');
  await openMenu();
  await measure('open a gallery without media', () => visitor.click('Media, files and links'), '.gallery .hint');
  await visitor.click('Close');
  await openMenu();
  await visitor.click('Clear chat');
  await measure('clear the conversation', () => visitor.confirm('Clear chat'), '.empty-chat');
  await measure('reload the page with the cleared conversation', () => page.reload(), '.empty-chat');
}

async function measureList(browser: Browser, server: Server): Promise<void> {
  const [carla, dora] = [await Writer.register(server.url, 'carla'), await Writer.register(server.url, 'dora')];
  const groups: string[] = [];
  await timed(`create ${String(conversations)} groups with one message each`, async () => {
    for (let i = 0; i < conversations; i++) groups.push(await carla.createGroup(`Team ${String(i)}`, [dora.user]));
    for (const group of groups) await carla.write(group, 'welcome to this team');
    await carla.settled();
  });
  await dora.stop();
  const visitor = await logIn(browser, server, 'dora');
  await timed('initial sync of a new device', () => untilKept(visitor.page, 2 * conversations));
  if (isWanted('scroll')) {
    await visitor.page.locator('.rows .row').first().waitFor();
    const session = await visitor.page.context().newCDPSession(visitor.page);
    sayFrames(`a list of ${String(conversations)}, downwards`, await scroll(visitor.page, session, '.rows', -20_000));
  }
  if (isWanted('return')) await measureReturn(visitor.page.context(), server, carla, groups);
  await carla.stop();
}

interface Seen {
  list: number; // ms since the page was opened
  online: number;
  news: number;
}

async function measureReturn(context: BrowserContext, server: Server, writer: Writer, groups: string[]): Promise<void> {
  const all: Seen[] = [];
  for (let i = 0; i < 3; i++) {
    await sleep(1_000); // what was heard last is written down
    for (const page of context.pages()) await page.close();
    for (const group of groups.slice(i * changed, (i + 1) * changed)) await writer.write(group, `news ${String(i)}`);
    await writer.settled();
    const page = await context.newPage();
    await page.addInitScript(
      ({ text, rows }) => {
        const seen: Record<string, number> = {};
        const look = (): void => {
          const list = [...document.querySelectorAll('.rows .row')];
          if (list.length > 0) seen['list'] ??= performance.now();
          if (list.length > 0 && !document.querySelector('.bar h1 small')) seen['online'] ??= performance.now();
          if (list.filter((row) => row.textContent?.includes(text)).length >= rows) seen['news'] ??= performance.now();
          if (seen['news'] === undefined || seen['online'] === undefined) requestAnimationFrame(look);
          else Object.assign(globalThis, { seen });
        };
        look();
      },
      { text: `news ${String(i)}`, rows: changed },
    );
    await page.goto(server.url);
    await page.waitForFunction(() => 'seen' in globalThis, undefined, { timeout: 60_000 });
    all.push(await page.evaluate(() => (globalThis as unknown as { seen: Seen }).seen));
  }
  const after = median(all, ({ news, online }) => Math.max(0, news - online));
  say(`reopen: time to list ${String(conversations)} conversations`, seconds(median(all, ({ list }) => list)));
  say('reopen: time to connect', seconds(median(all, ({ online }) => online)));
  say(
    `reopen: time from connecting to ${String(changed)} updated conversations`,
    seconds(after),
    'at most 1 s',
    after <= 1_000,
  );
}

async function measureOldAccounts(): Promise<void> {
  let smallest: Awaited<ReturnType<typeof measureOldAccount>> | undefined;
  for (const size of [50_000, 500_000]) {
    const costs = await measureOldAccount(size);
    smallest ??= costs;
    for (const kind of ['undelivered', 'read'] as const) {
      const { bytes, cpuMs, elapsedMs } = costs[kind];
      say(`login with ${size} ${kind} messages, until a live message`, seconds(elapsedMs));
      say('  received', `${(bytes / 1_000).toFixed(0)} KB`, 'under 1,000 KB', bytes < 1e6);
      const must = costs === smallest ? '' : 'at most 1.5 times the first';
      say('  CPU time of the browser', seconds(cpuMs), must, cpuMs <= 1.5 * smallest[kind].cpuMs);
    }
  }
}

async function reportPhotos(browser: Browser, server: Server): Promise<void> {
  const { photoBytes, chatBytes, galleryBytes } = await measurePhotos(browser, server);
  const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(2)} MB`;
  say('mean size of the photos', megabytes(photoBytes));
  say('opening a chat of 40 photos', megabytes(chatBytes), 'under 1 MB', chatBytes < 1e6);
  say('scrolling through a gallery of 240 photos', megabytes(galleryBytes), 'under 15 MB', galleryBytes < 15e6);
}

async function reportGuestLookups(server: Server): Promise<void> {
  await measureGuestLookup(server, 5); // This warms the client and the server up.
  const [few, many] = [await measureGuestLookup(server, 50), await measureGuestLookup(server, 500)];
  say("a guest's lookup with 50 chats", `${few.toFixed(2)} ms`);
  say('the same with 500 chats', `${many.toFixed(2)} ms`, 'at most twice that', many <= 2 * few);
}

async function main(): Promise<void> {
  console.log(`${String(cpus().length)} x ${cpus()[0]?.model ?? '?'}, load ${loadavg()[0]?.toFixed(1) ?? '?'}`);
  const server = await Server.start({ 'limits.profile': 'bench' });
  const browser = await openBrowser();
  try {
    if (isWanted('start')) await measureStart(browser, server);
    if (isWanted('scroll') || isWanted('read')) await measureConversation(browser, server);
    if (isWanted('scroll') || isWanted('return')) await measureList(browser, server);
    if (isWanted('photos')) await reportPhotos(browser, server);
    if (isWanted('guest')) await reportGuestLookups(server);
  } finally {
    await browser.close();
    await server.stop();
  }
  if (isWanted('old')) await measureOldAccounts();
  if (!isWanted('call')) return;
  const { chasquiMs, bareMs } = await measureCall();
  const [chasqui, bare] = [median(chasquiMs, Number), median(bareMs, Number)];
  say('call: from answering to the first audio', `${chasqui.toFixed(0)} ms`);
  say('call: the same for a bare pair of peer connections', `${bare.toFixed(0)} ms`);
  say('call: ratio', (chasqui / bare).toFixed(2), 'at most 2', chasqui <= 2 * bare);
}
await main();
process.exitCode = hasFailed ? 1 : 0;
