// A new browser that has only the end of a long chat.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { fromBinary, toBinary } from '@bufbuild/protobuf';
import type { BrowserContext } from 'playwright-core';

import { until } from '../../../tests/harness/node/until.mjs';
import { ClientMessageSchema, ServerMessageSchema } from '../../sdk/src/gen/proto/client_pb.js';
import { laptop, Visitor } from './people.js';
import { browser, scene } from './scene_fixture.js';

let line: 'until backfill' | 'down' | 'up' = 'until backfill';

let cut: (() => Promise<void>) | undefined;

// Drops the page's requests for older messages. After the first one, `cut` breaks the connection.
async function prepare(context: BrowserContext): Promise<void> {
  await context.routeWebSocket(/./, (socket) => {
    if (line === 'down') return void socket.close();
    const server = socket.connectToServer();
    socket.onMessage((bytes) => {
      const message = fromBinary(ClientMessageSchema, Buffer.from(bytes));
      const others = message.frames.filter(
        ({ body }) => !(body.case === 'history' && body.value.newest && body.value.afterSeq),
      );
      if (line !== 'until backfill' || others.length === message.frames.length) return server.send(bytes);
      cut = () => socket.close();
      message.frames = others;
      if (others.length > 0) server.send(Buffer.from(toBinary(ClientMessageSchema, message)));
    });
  });
}

test('offline_it_says_what_it_lacks_and_leaves_that_unread', async () => {
  const sent = Array.from({ length: 300 }, (_, i) => scene.choir.send(`line ${String(i)}`));
  await sent.at(-1)?.until('delivered');
  const { link } = await scene.anaElsewhere.linkDevice();
  const visitor = await Visitor.arrive(browser, link, { ...laptop, prepare });
  const { page } = visitor;
  await until('the page asks for older messages', () => cut !== undefined);
  const row = page.locator('nav .row', { hasText: 'line 299' });
  await row.waitFor();
  line = 'down';
  await cut?.();
  await row.click();
  await visitor.sees('line 299');
  await page.locator('.messages').evaluate(async (box) => {
    while (!box.querySelector('.history-notice')) {
      box.scrollTop = 0;
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
    box.scrollTop = 0;
  });
  await page.getByText('Older messages will appear when you are online.').waitFor();
  await visitor.isAccessible('a chat that ends at a gap');
  await visitor.picture('offline_gap');
  await visitor.openSettings('storage');
  await page.getByText(/This browser has all messages since/).waitFor();
  await visitor.picture('stored_history');

  line = 'up';
  await page.getByText('This browser has all your messages').waitFor();
  const choir = await scene.anaElsewhere.conversation(scene.choir.id);
  assert.equal(choir.unread, 300);
  await visitor.click('Close');
  await visitor.click('Jump to first unread');
  await visitor.sees('line 0');
  await until('the chat is marked as read', () => choir.unread < 300);
  assert.deepEqual(visitor.faults, []);
  await page.context().close();
});

test('an_accepted_message_survives_an_offline_reload_before_its_event_arrives', async () => {
  let mode: 'up' | 'without events' | 'down' = 'up';
  const withoutEvents = async (context: BrowserContext): Promise<void> => {
    await context.routeWebSocket(/./, (socket) => {
      if (mode === 'down') return void socket.close();
      socket.connectToServer().onMessage((bytes) => {
        const message = fromBinary(ServerMessageSchema, Buffer.from(bytes));
        if (mode !== 'up') message.frames = message.frames.filter(({ body }) => body.case === 'accepted');
        if (message.frames.length > 0) socket.send(Buffer.from(toBinary(ServerMessageSchema, message)));
      });
    });
  };
  await (await scene.anaElsewhere.conversation(scene.choir.id)).markRead();
  const { link } = await scene.anaElsewhere.linkDevice();
  const visitor = await Visitor.arrive(browser, link, { ...laptop, prepare: withoutEvents });
  const { page } = visitor;
  await page.locator('nav .row', { hasText: 'line 299' }).click();
  await visitor.sees('line 299');
  mode = 'without events';
  await visitor.write('accepted');
  await visitor.seesTick('accepted', 'accepted');
  mode = 'down';
  await page.reload();
  await visitor.sees('accepted');
  await visitor.picture('accepted_offline');
  await page.setViewportSize({ width: 390, height: 844 });
  await visitor.picture('accepted_offline_phone');
  mode = 'up';
  await scene.choir.send('later').until('delivered');
  await visitor.sees('later');
  assert.equal(await page.locator('.messages').getByText('accepted', { exact: true }).count(), 1);
});

test('both_filter_buttons_work_and_leave_room_for_the_words_on_a_phone', async () => {
  const { page, ana } = scene;
  const sidebar = page.locator('.sidebar');
  await sidebar.getByRole('button', { name: 'Filter by person' }).click({ trial: true });
  await sidebar.getByRole('button', { name: 'Filter by type and date' }).click();
  await ana.picture('sidebar_filters');
  await scene.open('Choir');
  await page.setViewportSize({ width: 375, height: 700 });
  await ana.click('Search in chat');
  await page.locator('.chat-search input').fill('line 12');
  await page.locator('[data-current-match]').waitFor();
  await ana.picture('phone_search');
  assert(((await page.locator('.chat-search input').boundingBox())?.width ?? 0) > 100);
});
