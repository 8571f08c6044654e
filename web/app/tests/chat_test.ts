// Two people chat in Chromium, with the pages as chasquid serves them.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { chromium, type Browser } from 'playwright-core';

import { Server } from '../../sdk/tests/server.js';
import { chromiumOptions, firstVisit, laptop, openBrowser, phone, until, Visitor } from './people.js';
import { sea } from './sea.js';

const firstUseBytesMax = 275_000;

let server: Server;
let browser: Browser;
let ana: Visitor;
let beto: Visitor;

before(async () => {
  server = await Server.start();
  browser = await openBrowser();
});
after(async () => {
  await browser.close();
  await server.stop();
});

// With a profile on disk: a private window installs nothing.
test('the_page_is_small_and_can_be_installed', async () => {
  const context = await chromium.launchPersistentContext(server.store('profile'), { ...chromiumOptions, ...laptop });
  try {
    const page = context.pages()[0] ?? (await context.newPage());
    const { bytes, late } = await firstVisit(page, server.url);
    assert.ok(bytes > 100_000 && bytes < firstUseBytesMax, `${String(bytes)} bytes before the first use`);
    assert.deepEqual(late, [], 'one file waits for another');
    const session = await context.newCDPSession(page);
    assert.deepEqual(await session.send('Page.getInstallabilityErrors'), { installabilityErrors: [] });
  } finally {
    await context.close();
  }
});

test('two_people_who_have_read_nothing_chat', async () => {
  beto = await Visitor.arrive(browser, server.url, phone);
  await beto.page.getByRole('heading', { name: 'Welcome to Chasqui' }).waitFor();
  await beto.isAccessible('welcome');
  await beto.register('beto');

  // By the link that beto gave her.
  ana = await Visitor.arrive(browser, `${server.url}/#@beto`, laptop);
  await ana.register('ana');
  await ana.write('hola, beto');
  await ana.seesTick('hola, beto', 'accepted');

  await beto.page.getByRole('button', { name: '1 message request' }).click();
  await beto.page.locator('nav').getByRole('button', { name: /^ana/ }).click();
  await beto.isAccessible('request');
  await beto.page.getByRole('button', { name: 'Accept' }).click();
  await beto.write('hola! tell me');
  await ana.sees('hola! tell me');
  await ana.seesTick('hola, beto', 'read');
});

test('what_is_written_without_a_server_arrives_once', async () => {
  await server.kill();
  await ana.page.getByText('No connection').waitFor();
  await ana.write('are you still there?');
  await ana.seesTick('are you still there?', 'sending');
  await ana.page.reload();
  await ana.sees('hola! tell me');
  await ana.seesTick('are you still there?', 'sending');
  await server.start();
  await beto.sees('are you still there?');
  await ana.seesTick('are you still there?', 'read');
});

test('who_is_offline_writes_and_returns', async () => {
  await ana.page.context().setOffline(true);
  await ana.page.reload();
  await ana.sees('hola! tell me');
  await ana.write('from the tunnel');
  await beto.write('where are you?');
  await ana.page.context().setOffline(false);
  await beto.sees('from the tunnel');
  await ana.sees('where are you?');
});

test('a_picture_is_shown_to_the_other_one', async () => {
  await ana.page.locator('input[type=file]').setInputFiles({ name: 'sea.png', mimeType: 'image/png', buffer: sea() });
  await ana.write('the sea');
  await ana.page.locator('.picture img').waitFor();
  const shown = beto.page.locator('.picture img:not(.is-preview)');
  await shown.waitFor();
  assert.equal(await shown.evaluate((image: HTMLImageElement) => image.decode().then(() => image.naturalWidth)), 320);
});

test('a_reply_a_reaction_an_edit_and_a_deletion_are_seen_by_both', async () => {
  await ana.choose('where are you?', 'Reply');
  await ana.write('at the beech');
  await beto.page
    .locator('.bubble', { hasText: 'at the beech' })
    .locator('.quote', { hasText: 'where are you?' })
    .waitFor();
  await ana.choose('at the beech', 'Edit');
  await ana.page.getByRole('textbox', { name: 'Message' }).fill('at the beach');
  await ana.page.keyboard.press('Enter');
  await beto.sees('at the beach');
  await ana.choose('hola! tell me', '❤️');
  await beto.page.locator('.reactions', { hasText: '❤️' }).waitFor();
  await ana.choose('from the tunnel', 'Delete for everyone');
  await ana.confirm('Delete for everyone');
  await beto.sees('This message was deleted.');
  await ana.click('Not now');
  await ana.page.evaluate(() => localStorage.setItem('chasqui storage hint', 'dismissed')); // for the screenshots
  await ana.isAccessible('chat');
  await beto.isAccessible('chat on a phone');
});

// Else each step of a scroll waits for the page, which paints all of it anew.
test('the_browser_scrolls_without_the_page', async () => {
  const session = await ana.page.context().newCDPSession(ana.page);
  const kinds = new Set<string>();
  const told = new Promise<void>((resolve) => {
    session.on('LayerTree.layerTreeDidChange', ({ layers = [] }) => {
      for (const { scrollRects = [] } of layers) for (const { type } of scrollRects) kinds.add(type);
      if (layers.length > 0) resolve();
    });
  });
  await session.send('DOM.enable');
  await session.send('LayerTree.enable');
  await ana.page.screenshot(); // layers are told with the next frame, and a page at rest draws none
  await told;
  await session.detach();
  assert.ok(!kinds.has('RepaintsOnScroll'), [...kinds].join());
});

test('a_long_text_arrives_whole', async () => {
  const words = Array.from({ length: 14_000 }, (_, i) => `word${String(i)}`);
  await ana.write(words.join(' ')); // 120 KB
  const last = beto.page.locator('.bubble', { hasText: /^word7/ });
  await last.getByRole('button', { name: 'Read more' }).click();
  await last.filter({ hasText: 'word13999' }).waitFor();
  const first = beto.page.locator('.bubble', { hasText: /^word0 / });
  await first.getByRole('button', { name: 'Read more' }).click();
  const shown = await beto.page.locator('.bubble .text', { hasText: /^word/ }).allInnerTexts();
  assert.deepEqual(shown.join(' ').trim().split(/\s+/), words);
});

test('a_group_is_made_and_chats', async () => {
  await ana.page.getByRole('button', { name: 'New group' }).click();
  await ana.page.getByLabel('Group name').fill('Sunday football');
  await ana.page.getByRole('dialog').getByRole('button', { name: /beto/ }).click();
  await ana.isAccessible('new group');
  await ana.page.getByRole('button', { name: 'Create group' }).click();
  await ana.page.getByRole('region', { name: 'Sunday football' }).waitFor();
  await ana.write('who brings the ball?');
  await beto.page.getByRole('button', { name: 'Back' }).click();
  await beto.page
    .getByRole('navigation')
    .getByRole('button', { name: /Sunday football/ })
    .click();
  await beto.sees('who brings the ball?');
  await ana.page.locator('.chat .head').click();
  await ana.page.getByText('2 members').waitFor();
  await ana.isAccessible('about a group');
  await ana.page.keyboard.press('Escape');
});

test('the_keyboard_alone_is_enough', async () => {
  const { keyboard } = ana.page;
  const focused = ana.page.locator(':focus');
  const goTo = async (key: string, selector: string): Promise<void> => {
    for (let i = 0; !(await focused.evaluate((one, wanted) => one.matches(wanted), selector)); i++) {
      assert.ok(i < 8, `${key} does not lead to ${selector} soon`);
      await keyboard.press(key);
    }
  };
  await goTo('Shift+Tab', '.row');
  await keyboard.press('ArrowDown');
  await focused.filter({ hasText: 'word' }).waitFor();
  await keyboard.press('Enter');
  await ana.sees('at the beach');
  await goTo('Shift+Tab', '.bubble');
  await keyboard.press('ArrowUp');
  await keyboard.press('ArrowUp');
  await keyboard.press('Enter');
  await ana.page.getByRole('dialog').waitFor();
  await ana.isAccessible('the menu of a message');
  await goTo('Tab', '.actions button');
  await keyboard.press('Enter');
  await focused.and(ana.field).waitFor();
  await keyboard.type('by keys');
  await keyboard.press('Enter');
  await ana.page.locator('.bubble', { hasText: 'by keys' }).getByText('at the beach').waitFor();
  await ana.page.locator('.chat .head').focus();
  await goTo('Tab', '.picture'); // not through two buttons of each message above it
  await ana.page
    .locator('nav')
    .getByRole('button', { name: /Sunday football/ })
    .click();
});

// Zoom halves the window as the page measures it; the second size is a small phone's.
test('at_twice_the_size_nothing_must_be_scrolled_sideways', async () => {
  const { page } = ana;
  const tooWide = (): Promise<string[]> =>
    page
      .locator('html, .messages, .composer, dialog')
      .evaluateAll((all) => all.filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.classList.value));
  for (const width of [640, 320]) {
    await page.setViewportSize({ width, height: 400 });
    await ana.write(`${'w'.repeat(80)}${String(width)}`);
    await until(() => ana.isInSight(page.locator('.bubble', { hasText: `w${String(width)}` })));
    assert.ok(await ana.isInSight(ana.field));
    assert.deepEqual(await tooWide(), []);
    await ana.click('Back');
    await ana.openSettings('devices');
    await page.getByText('this browser', { exact: true }).waitFor();
    assert.deepEqual(await tooWide(), []);
    await ana.click('Close');
    await page
      .locator('nav')
      .getByRole('button', { name: /Sunday football/ })
      .click();
  }
  await page.setViewportSize({ width: 1280, height: 800 });
});

test('nothing_moves_for_who_asks_for_that', async () => {
  const moving = async (reducedMotion: 'reduce' | 'no-preference'): Promise<number> => {
    await ana.page.emulateMedia({ reducedMotion });
    return ana.page
      .locator('*')
      .evaluateAll(
        (all) =>
          all
            .map((one) => getComputedStyle(one))
            .filter(
              (is) => is.transitionDuration !== '0s' || is.animationName !== 'none' || is.scrollBehavior !== 'auto',
            ).length,
      );
  };
  assert.ok((await moving('no-preference')) > 0);
  assert.equal(await moving('reduce'), 0);
});

test('a_finger_votes_by_the_words_of_an_answer', async () => {
  await beto.click('Attach');
  await beto.click('Poll');
  await beto.page.getByLabel('Question').fill('When?');
  await beto.page.getByLabel('Option 1').fill('at ten');
  await beto.page.getByLabel('Option 2').fill('at noon');
  await beto.click('Send');
  await beto.page.getByText('at noon').tap();
  await beto.sees('1 vote');
  assert.equal(await beto.page.getByRole('dialog').count(), 0);
});

test('it_speaks_arabic_from_right_to_left_in_the_dark', async () => {
  const lines = ['صباح الخير', 'صباح النور', 'أين نلعب يوم الأحد؟', 'في الملعب قرب المحطة', 'سأحضر الكرة', 'شكرًا!'];
  for (const [i, line] of [...lines, 'إلى اللقاء'].entries()) {
    await (i % 2 ? beto : ana).write(line);
    await (i % 2 ? ana : beto).sees(line);
  }
  await ana.openSettings('appearance');
  await ana.isAccessible('settings');
  await ana.page.getByLabel('Theme').selectOption('dark');
  await ana.page.getByLabel('Language').selectOption('ar');
  await ana.page.getByRole('heading', { name: 'المظهر' }).waitFor();
  await ana.isAccessible('settings in the dark');
  await ana.page.keyboard.press('Escape');
  await ana.isAccessible('a group in the dark');
  await ana.picture('laptop_arabic');
  assert.deepEqual([...ana.faults, ...beto.faults], []);
});
