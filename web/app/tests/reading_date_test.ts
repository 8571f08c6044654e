// Jumping to a date.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import type { HistoryOptions, Message } from '@chasqui/client';

import { Server } from '../../sdk/tests/server.js';
import { firstMessageSince } from '../src/reading/find_date.js';
import { openBrowser, until } from './people.js';
import { Scene } from './scene.js';

// Starts or restarts the server with its clock set to `time`.
async function startAt(server: Server, time: string): Promise<void> {
  await server.kill();
  await server.start(Math.round((Date.parse(time) - Date.now()) / 1_000));
}

test('a_day_begins_at_local_midnight', async (context) => {
  const server = await Server.create({ 'limits.profile': 'bench' });
  const browser = await openBrowser();
  context.after(() => browser.close().then(() => server.stop()));
  // Midnight in Lima is at 05:00 UTC, so all messages have the same date in UTC.
  const day = new Date(Date.now() - 86_400_000).toISOString().slice(0, 10);
  await startAt(server, `${day}T04:50Z`);
  const scene = await Scene.create(server, browser, { timezoneId: 'America/Lima' });
  const { ana, page } = scene;
  const send = (text: string): Promise<Message[]> =>
    Promise.all(Array.from({ length: 45 }, (_, i) => scene.direct.send(`${text} ${i}`).until('delivered')));
  await send('evening');
  await startAt(server, `${day}T05:01Z`);
  await send('morning');
  await scene.row('90 unread').click();
  await ana.click('Search in chat');
  const goTo = async (date: string): Promise<void> => {
    await ana.click('Go to date');
    await page.getByLabel('Date', { exact: true }).fill(date);
    await ana.click('Go');
  };
  await goTo(day);
  await until(() => ana.isInSight(page.locator('.messages li', { hasText: 'morning 0' }).locator('.day')));
  await ana.reads('Jump to first unread');
  await goTo('1999-12-31');
  await until(() => ana.isInSight(scene.bubble('hello')));
  await goTo('2999-01-01');
  await ana.reads('There are no messages on or after that date.');
  assert.deepEqual(ana.faults, []);
});

test('a_date_among_100000_events_takes_at_most_19_reads', async () => {
  const messages = Array.from(
    { length: 100_000 },
    (_, i) => ({ number: i + 1, time: new Date(i - (i % 10)) }) as Message,
  ).filter(({ number = 0 }) => number % 7 !== 1 && (number < 30_000 || number > 60_000));
  for (const timeMs of [-1, 0, 1, 70, 29_995, 45_000, 60_000, 77_777, 99_990, 99_991]) {
    let reads = 0;
    const history = ({ after }: HistoryOptions = {}): Promise<Message[]> => {
      reads++;
      const found = after === undefined ? messages.at(-1) : messages.find(({ number = 0 }) => number > Number(after));
      return Promise.resolve(found ? [found] : []);
    };
    assert.equal(
      await firstMessageSince({ history }, new Date(timeMs)),
      messages.find(({ time }) => time.getTime() >= timeMs),
    );
    assert.ok(reads <= 19, `${reads} reads`);
  }
});
