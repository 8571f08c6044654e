// The tools of the open chat: search, dates, the gallery, selection, swiping, and the layout of messages.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import type { Group, Message } from '@chasqui/client';
import type { Locator } from 'playwright-core';

import { hasWidth } from './media_chat.js';
import { photo } from './media_files.js';
import { until } from './people.js';
import { senderContrasts, swipe, timePlacement } from './reading_layout.js';
import { ana, page, scene, server } from './scene_fixture.js';
import { checkScreens } from './screens.js';
import { sea } from './sea.js';

const accepted = (messages: Message[]): Promise<Message[]> => Promise.all(messages.map((one) => one.until('accepted')));
const hasCount = (what: Locator, count: number): Promise<boolean> => until(async () => (await what.count()) === count);
const checkbox = (text: string): Locator => page.getByRole('checkbox', { name: text });

async function fromChatMenu(icon: 'image' | 'calendar' | 'select'): Promise<void> {
  await page.locator('.chat .chat-menu-button').click();
  await page.locator(`dialog .icon-${icon}`).click();
}
async function showsResult(position: string, text: string): Promise<void> {
  await page.locator('.chat-search').getByText(position, { exact: true }).waitFor();
  await until(() => ana.isInSight(page.locator('[data-current-match]', { hasText: text }).locator('mark').first()));
}

let lines: Message[];
let trip: Group;

test('the_jump_button_counts_the_unread_messages_below', async () => {
  lines = await accepted(
    Array.from({ length: 120 }, (_, i) => scene.choir.send(i % 2 ? `Café ${i}!` : `see example.org/${i}`)),
  );
  await scene.row('120 unread').click();
  const count = page.locator('.to-end-count');
  await until(async () => {
    const unread = lines.filter(({ state }) => state !== 'read').length;
    return unread < 120 && (await count.textContent()) === String(unread);
  });
  await ana.isAccessible('the count', '.to-end, .to-end-count');
  await ana.picture('unread_count');
  await ana.click('Jump to latest messages');
  await count.waitFor({ state: 'detached' });
});

test('a_tall_window_is_filled_with_messages', async () => {
  await until(() => lines.at(-1)?.state === 'read');
  await scene.open('beto');
  await page.setViewportSize({ width: 800, height: 2_160 });
  await scene.open('Choir');
  await hasCount(page.locator('.bubble'), 80);
  await page.setViewportSize({ width: 1_280, height: 800 });
});

test('search_steps_through_all_matches_of_this_chat', async () => {
  await scene.direct.send('a cafe elsewhere').until('delivered');
  await ana.field.press('Control+f');
  await page.keyboard.insertText(' CAFE ');
  await showsResult('1 of 50+', 'Café 119!');
  await ana.click('Older result');
  await showsResult('2 of 50+', 'Café 117!');
  await page.locator('.chat-search input').press('Shift+Enter');
  await showsResult('1 of 50+', 'Café 119!');
  for (let i = 0; i < 49; i++) await page.keyboard.press('Enter');
  await showsResult('50 of 60', 'Café 21!');
});

test('search_follows_new_edited_and_deleted_messages', async () => {
  await lines[21]?.delete();
  await showsResult('50 of 59', 'Café 19!');
  const added = scene.choir.send('one more cafe');
  await showsResult('51 of 60', 'Café 19!');
  await added.edit('one more tea');
  await showsResult('50 of 59', 'Café 19!');
  await page.keyboard.insertText('<b>.*');
  await ana.reads('No results');
  await page.keyboard.press('Escape');
  await hasCount(page.locator('.chat-search, mark'), 0);
  await page.locator('textarea:focus').waitFor();
});

test('the_gallery_loads_in_pages_and_leads_to_a_message', async () => {
  await fromChatMenu('image');
  await ana.reads('Photos and videos from this chat will appear here.');
  await page.getByRole('tab', { name: 'Media' }).press('End');
  const links = page.locator('.gallery a');
  await hasCount(links, 50);
  await page.locator('.gallery .nothing').scrollIntoViewIfNeeded();
  await hasCount(links, 60);
  assert.equal(await links.last().getAttribute('href'), 'https://example.org/0');
  await page.getByRole('button', { name: 'Show in chat' }).last().click();
  await until(() => ana.isInSight(scene.bubble('see example.org/0')));
});

test('clearing_elsewhere_empties_the_chat_its_selection_and_its_storage', async () => {
  await ana.choose('Café 1!', 'Select');
  await (await scene.anaElsewhere.conversation(scene.choir.id)).clearChat();
  await page.locator('.empty-chat').waitFor();
  await hasCount(page.locator('.selection-bar, .to-end'), 0);
  await until(async () => !(await scene.stores('Café|one more')));
  scene.choir.send('a fresh start');
  await ana.sees('a fresh start');
});

test('sending_reads_the_messages_before_a_page_of_own_ones', async () => {
  await scene.open('beto');
  const incoming = await accepted(Array.from({ length: 45 }, (_, i) => scene.choir.send(`question ${i}`)));
  const elsewhere = await scene.anaElsewhere.conversation(scene.choir.id);
  await accepted(Array.from({ length: 40 }, (_, i) => elsewhere.send(`answer ${i}`)));
  await scene.row('answer 39').click();
  await ana.sees('question 0');
  await ana.write('~ask @beto~ *solved*');
  await until(() => incoming.at(-1)?.state === 'read');
});

test('the_sender_sees_a_mention_as_a_link_in_its_style', async () => {
  const mention = scene.bubble('solved').locator('.mention');
  assert.match(await mention.evaluate((link) => getComputedStyle(link).textDecorationLine), /line-through/);
});

test('search_results_omit_formatting_markers', async () => {
  await page.getByRole('searchbox').fill('solved');
  const result = await page.locator('.found .row-last').textContent();
  await page.keyboard.press('Escape');
  assert.equal(result, 'ask @beto solved');
});

test('a_deleted_photo_leaves_the_gallery_and_its_quote', async () => {
  const sent = await scene.choir.send('', { files: [{ name: 'sea.png', data: sea() }] }).until('accepted');
  sent.reply('so blue');
  await until(() => hasWidth(page.locator('.quote img'), 320));
  await fromChatMenu('image');
  await page.locator('.gallery-grid button').click();
  await page.getByAltText('sea.png').waitFor();
  await scene.back(3);
  await until(() => ana.isInSight(page.locator('.gallery-grid img')));
  await sent.delete();
  await hasCount(page.locator('.thumbnail'), 0);
  await ana.click('Close');
});

test('selected_messages_are_copied_and_forwarded_in_chat_order', async () => {
  await scene.choir.send('first', { files: [{ name: 'score.txt', data: Buffer.from('do') }] }).until('accepted');
  await accepted(['*second*', 'third'].map((text) => scene.choir.send(text)));
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await ana.choose('third', 'Select');
  for (const key of ['ArrowUp', 'Space']) await page.keyboard.press(key);
  await ana.click('Copy');
  await ana.reads('Copied');
  assert.match(
    await page.evaluate(() => navigator.clipboard.readText()),
    /^\[.+] beto: \*second\*\n\[.+] beto: third$/,
  );

  await ana.choose('third', 'Select');
  await checkbox('first').click({ modifiers: ['Shift'] });
  await ana.click('Forward');
  await page.locator('dialog .row', { hasText: 'beto' }).click();
  await page.locator('.forward-bar .main').click();
  await scene.betoGets('third');
  assert.deepEqual(
    scene.received.slice(-3).map(({ text }) => text),
    ['first', '*second*', 'third'],
  );
});

test('selected_messages_are_starred_and_deleted', async () => {
  const act = async (first: string, second: string, action: string): Promise<void> => {
    await ana.choose(first, 'Select');
    await checkbox(second).click();
    await ana.click(action);
  };
  await ana.seesTick('third', 'delivered');
  const elsewhere = await scene.anaElsewhere.conversation('beto');
  for (const [action, stars] of [
    ['Star', 2],
    ['Unstar', 0],
  ] as const) {
    await act('first', 'third', action);
    await hasCount(page.getByRole('img', { name: 'Starred' }), stars);
    await until(() => elsewhere.settings.starred.length === stars);
  }
  await act('first', 'third', 'Delete');
  await ana.confirm('Delete for everyone');
  await until(
    () =>
      scene.received
        .slice(-3)
        .map(({ content }) => content.kind)
        .join() === 'deleted,text,deleted',
  );
  await act('second', 'elsewhere', 'Delete');
  await ana.reads('Delete 2 messages?');
  assert.equal(await page.getByText('Delete for everyone').count(), 0);
  await ana.confirm('Delete for me');
  await hasCount(page.locator('.bubble'), 3);
  await ana.sees('hello');
});

test('opening_a_chat_resets_its_unread_mark', async () => {
  const choir = await scene.anaElsewhere.conversation(scene.choir.id);
  await choir.markUnread();
  await scene.row('Choir').locator('.badge').waitFor();
  await scene.open('Choir');
  await until(() => !choir.settings.isMarkedUnread);
});

test('an_empty_chat_offers_a_greeting', async () => {
  const carla = await server.register('carla');
  await ana.find('@carla');
  await ana.click('Say hello');
  await until(() => carla.conversations[0]?.last?.text === '👋');
  assert.equal(await page.locator('.empty-chat').count(), 0);
});

test('the_header_lists_the_current_members', async () => {
  trip = await scene.beto.createGroup({ title: 'Lake trip', members: ['ana'] });
  await scene.open('Lake trip');
  const line = async (): Promise<string> => (await page.locator('.head small').innerText()).replace(/\p{Cf}/gu, '');
  await until(async () => (await line()) === 'beto, You');
  await trip.add('carla');
  await until(async () => (await line()) === 'beto, carla, You');
});

test('every_screen_works_in_all_languages', async () => {
  const own = await scene.anaElsewhere.conversation(trip.id);
  const album = [0, 40, 160, 300].map((hue) => ({ data: photo('240x160', hue), name: `${hue}.jpg` }));
  // The last line of these texts gets fuller, until the time has to wrap.
  await accepted([8, 9, 10, 11, 12, 13].map((words) => own.send('la '.repeat(words + 3).trim())));
  await trip
    .send('example.org/lake', { files: [{ name: 'Packing list.pdf', data: Buffer.alloc(900) }] })
    .until('accepted');
  const photos = await trip.send('', { files: album }).until('accepted');
  const reply = await own.send('Nice', { replyTo: photos.number }).until('accepted');
  await reply.edit('What a lake!');
  await reply.star();
  await accepted(['- boots\n- maps', '```\ngate 4711\n```', 'مرحبا Ana', 'Bye سلام'].map((text) => trip.send(text)));
  await until(() => page.locator('.bubble .starred').isVisible());
  await ana.sees('Bye');

  await checkScreens(ana, async ({ check, language, device }) => {
    await until(() => hasWidth(page.locator('.quote img'), 240));
    await check('reading_chat', '.chat');
    const [ltr, rtl] = language === 'ar' ? ['below', 'inline'] : ['inline', 'below'];
    const placements = await page.locator('.bubble:has(.text)').evaluateAll(timePlacement);
    assert.deepEqual(placements.slice(-4), [ltr, 'below', rtl, ltr]);
    assert.ok(!placements.includes('overlapping'), placements.join());
    for (const ratio of await page.locator('.quote').evaluate(senderContrasts)) assert.ok(ratio >= 4.5, `${ratio}`);

    if (device === 'phone') {
      const forwardPx = language === 'ar' ? -90 : 90;
      for (const distancePx of [-forwardPx, forwardPx / 3]) await swipe(page.locator('.line').last(), distancePx);
      assert.equal(await page.locator('.about, dialog').count(), 0);
      await swipe(page.locator('.line').last(), forwardPx);
      await page.locator('.about', { hasText: 'Bye' }).getByRole('button').click();
    }

    await page.locator('.open-search').click();
    await page.keyboard.insertText('lake');
    await page.locator('[data-current-match] mark').waitFor();
    await check('reading_search', '.chat-search, [data-current-match]');
    await page.locator('.chat-search .icon-calendar').click();
    await check('reading_date', 'dialog');
    for (const layers of [3, 2]) await scene.back(layers);

    await fromChatMenu('select');
    await page.locator('.line-select').last().click();
    await check('reading_selection', '.selection-bar, .line-select');
    await page.locator('.selection-bar .icon-trash').click();
    await check('reading_delete', 'dialog');
    for (const layers of [3, 2]) await scene.back(layers);

    await fromChatMenu('image');
    for (const [i, item] of ['img', 'button.card-line', 'a'].entries()) {
      await page.locator('.gallery-tabs button').nth(i).click();
      await page.locator(`.gallery ${item}`).first().waitFor();
      await check(`reading_gallery_${i + 1}`, 'dialog');
    }
    await scene.back(2);

    const handle = `new_${language}_${Date.now()}`;
    await server.register(handle);
    await page.evaluate((hash) => (location.hash = hash), `@${handle}`);
    await check('reading_empty', '.empty-chat');
    await scene.back(1);
    await scene.open('Lake trip');
  });
});
