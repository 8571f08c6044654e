// The first login of an account with 300 chats and a long history, on a server with the default limits.
//
// The measurement runs from the login until the visible list has the right chats, names and last messages, and the open
// chat shows a message that was sent after that. It counts the bytes of WebSocket frames and HTTP responses, and the
// CPU time of all of the browser's processes. The server is the one in CHASQUI_BIN_DIR, and serves its own
// web client.
import { setTimeout as sleep } from 'node:timers/promises';

import type { Browser, Page } from 'playwright-core';

import { directId } from '../../sdk/src/base/bytes.js';
import { password, Server } from '../../sdk/tests/server.js';
import { laptop, openBrowser, Visitor } from '../tests/people.js';
import { Writer } from './writer.js';

const [groups, directs] = [280, 20];
const visibleRows = 8;
const patienceMs = 900_000;

export interface LoginCost {
  bytes: number;
  cpuMs: number;
  elapsedMs: number;
}
interface Chat {
  id: string;
  name: string;
  writer: Writer;
}

// The chat of rank n gets a share of 1/n, so the busiest has a sixth of all messages. It is also the most recent one.
async function writeHistory(chats: Chat[], messages: number): Promise<void> {
  const harmonic = chats.reduce((sum, _, i) => sum + 1 / (i + 1), 0);
  for (const [i, { id, writer }] of [...chats.entries()].reverse()) {
    const count = Math.round(messages / harmonic / (i + 1));
    for (let n = 1; n < count; n++)
      await writer.write(id, `${String(n)}: who brings the ball on Sunday? I have the nets.`);
    await writer.write(id, `the latest of chat ${String(i)}.`);
    await writer.settled();
  }
}

async function browserCpuMs(browser: Browser): Promise<number> {
  const session = await browser.newBrowserCDPSession();
  const { processInfo } = await session.send('SystemInfo.getProcessInfo');
  await session.detach();
  return 1_000 * processInfo.reduce((sum, { cpuTime }) => sum + cpuTime, 0);
}

// It polls rarely, because the polling counts as the browser's work.
async function until(page: Page, selector: string, texts: string[][]): Promise<void> {
  const isShown = ({ selector, texts }: { selector: string; texts: string[][] }): boolean => {
    const rows = [...document.querySelectorAll(selector)];
    return texts.every((parts, i) => parts.every((part) => rows[i]?.textContent?.includes(part)));
  };
  await page.waitForFunction(isShown, { selector, texts }, { polling: 100, timeout: patienceMs });
}

async function measureLogin(server: Server, chats: Chat[], liveText: string, latest: string[]): Promise<LoginCost> {
  const browser = await openBrowser();
  try {
    const { page } = await Visitor.arrive(browser, server.url, laptop);
    page.setDefaultTimeout(patienceMs);
    let bytes = 0;
    page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => (bytes += payload.length)));
    await page.getByRole('button', { name: 'Have an account? Log in' }).click();
    await page.getByLabel('Username', { exact: true }).fill('ana');
    await page.getByLabel('Password').fill(password);
    await sleep(1_000); // The page finishes loading its modules.
    const responses: Promise<number>[] = [];
    page.on('requestfinished', (request) => responses.push(request.sizes().then((sizes) => sizes.responseBodySize)));
    const [began, cpuBefore] = [performance.now(), await browserCpuMs(browser)];
    await page.getByRole('button', { name: 'Log in', exact: true }).click();
    await until(
      page,
      '.rows .row',
      latest.map((text, i) => [chats[i]?.name ?? '', text]),
    );
    await page.locator('.rows .row').first().click();
    await page.locator('.bubble').first().waitFor();
    if (await page.locator('.unread-from').count()) await page.locator('.to-end').click();
    await until(page, '.messages', [latest.slice(0, 1)]);
    await chats[0]?.writer.write(chats[0].id, liveText);
    await until(page, '.messages', [[liveText]]);
    const cost = { bytes, elapsedMs: performance.now() - began, cpuMs: (await browserCpuMs(browser)) - cpuBefore };
    for (const size of await Promise.all(responses)) cost.bytes += size;
    return cost;
  } finally {
    await browser.close();
  }
}

// The first login finds a history that no device has received. Before the second, another device has read all of it.
export async function measureOldAccount(messages: number): Promise<{ undelivered: LoginCost; read: LoginCost }> {
  const server = await Server.start({ 'limits.profile': 'bench' });
  const writers: Writer[] = [];
  try {
    const ana = await Writer.register(server.url, 'ana');
    const chats: Chat[] = [];
    for (let i = 0; i < directs; i++) writers.push(await Writer.register(server.url, `friend${String(i)}`));
    for (const writer of writers) await ana.write(directId(ana.user, writer.user), 'hello');
    await ana.settled();
    await ana.stop();
    for (let i = 0; i < groups + directs; i++) {
      const isDirect = i % 3 === 1 && i < 3 * directs;
      const writer = writers[Math.floor(i / 3) % directs] as Writer;
      const name = isDirect ? `friend${String(Math.floor(i / 3))}` : `Team ${String(i)}`;
      chats.push({
        name,
        writer,
        id: isDirect ? directId(ana.user, writer.user) : await writer.createGroup(name, [ana.user]),
      });
    }
    await writeHistory(chats, messages);
    const latest = chats.slice(0, visibleRows).map((_, i) => `the latest of chat ${String(i)}.`);
    const restart = async (profile: string): Promise<void> => {
      await sleep(3_000); // The indexes and receipts catch up.
      await server.configure({ 'limits.profile': profile });
      await Promise.all(writers.map((writer) => writer.connected()));
    };
    await restart('default');
    const undelivered = await measureLogin(server, chats, 'are you there?', latest);
    await restart('bench');
    const reader = await Writer.logIn(server.url, 'ana');
    await reader.readAll();
    await reader.stop();
    await restart('default');
    return { undelivered, read: await measureLogin(server, chats, 'and now?', ['are you there?', ...latest.slice(1)]) };
  } finally {
    await Promise.all(writers.map((writer) => writer.stop()));
    await server.stop();
  }
}
