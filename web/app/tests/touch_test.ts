// Touch and keyboard reach everything: details, focus, keys, suggestions, typing, and the place in a chat or list.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import type { Locator } from 'playwright-core';

import { emojiTrigger, mentionTrigger } from '../src/composer/triggers.js';
import { findHoverOnly } from './hover.js';
import { laptop, phone, until } from './people.js';
import { eventually } from './random/checks.js';
import { ana, page, scene, server } from './scene_fixture.js';
import { checkScreens } from './screens.js';

async function press(...keys: string[]): Promise<void> {
  for (const key of keys) await page.keyboard.press(key);
}
const hasFocus = (what: Locator): Promise<void> => what.and(page.locator(':focus-visible')).waitFor();
const fieldHas = (text: string): Promise<void> =>
  eventually(async () => assert.equal(await ana.field.inputValue(), text));
const topOf = (what: Locator): Promise<number> =>
  what.evaluate((element) => Math.round(element.getBoundingClientRect().top));
// Resolves after the page has handled the scroll event.
const scrollTo = (what: Locator, block: ScrollLogicalPosition): Promise<unknown> =>
  what.evaluate((element, block) => {
    element.scrollIntoView({ block });
    return new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
  }, block);

test('only_a_name_outside_code_triggers_suggestions', () => {
  const names = { ':sm': 'sm', 'ok :+1': '+1', '🦙:red_heart:': 'red_heart', '(:قلب': 'قلب', '`a` don`t :cat': 'cat' };
  for (const [text, word] of Object.entries(names)) assert.equal(emojiTrigger(text)?.word, word, text);
  const others = [
    '10:30',
    'at :30',
    'http://ab',
    'host:port',
    'a::bc',
    ':D',
    ':DD',
    ':-)',
    ':xD',
    '`a :cat',
    '```\n:cat',
  ];
  for (const text of others) assert.equal(emojiTrigger(text), undefined, text);
  assert.deepEqual(mentionTrigger('```a\nb``` @be'), { start: 10, word: 'be' });
  assert.equal(mentionTrigger('`@be'), undefined);
});

test('the_hover_check_finds_a_tooltip_with_its_own_information', async () => {
  const time = page.locator('.bubble time');
  await time.evaluate((element) => element.setAttribute('title', 'a secret'));
  assert.equal((await page.evaluate(findHoverOnly)).length, 1);
  await time.evaluate((element) => element.removeAttribute('title'));
  assert.deepEqual(await page.evaluate(findHoverOnly), []);
});

test('the_keyboard_reacts_lists_the_reactions_and_gets_its_focus_back', async () => {
  const message = await scene.direct.send('dinner?').until('accepted');
  await message.react('❤️');
  const bubble = scene.bubble('dinner?');
  await bubble.press('Enter');
  await hasFocus(page.locator('.signs button').first());
  await press('ArrowDown');
  await hasFocus(page.locator('.actions button').first());
  await press('ArrowUp', 'ArrowRight', 'ArrowRight', 'Enter');
  await hasFocus(bubble);
  await bubble.getByRole('button', { name: '😂' }).press('Enter');
  await page.locator('.choice', { hasText: '❤️' }).getByText('beto').waitFor();
  await page.getByRole('button', { name: 'Remove' }).press('Enter');
  await until(() => message.reactions.length === 1);
  await hasFocus(bubble); // The button that opened the list is gone.
  await bubble.getByRole('button', { name: '❤️' }).press('Enter');
  await ana.click('React with ❤️');
  await bubble.getByText('❤️ 2').waitFor();

  await page.getByRole('button', { name: 'Attach' }).press('Enter');
  await page.getByRole('button', { name: 'Poll' }).press('Enter');
  await page.getByLabel('Question').press('Escape');
  await hasFocus(page.getByRole('button', { name: 'Attach' }));
});

test('escape_closes_one_thing_at_a_time_and_keeps_the_draft', async () => {
  await ana.choose('dinner?', 'Reply');
  await ana.field.fill('kept');
  await page.getByRole('searchbox').fill('hello');
  await press('Escape');
  await page.locator('.found').waitFor({ state: 'detached' });
  await ana.click('Attach');
  await page.locator('.add-menu').waitFor();
  await until(() => press('Escape').then(() => page.locator('.add-menu').isHidden()));
  assert.ok(await page.locator('.composer .about').isVisible());
  await press('Escape');
  await page.locator('.composer .about').waitFor({ state: 'detached' });
  assert.ok(await ana.field.isVisible());
  await press('Escape');
  await hasFocus(scene.row('Draft: kept'));
  await press('Enter');
  await fieldHas('kept');
});

test('copy_takes_a_selection_only_from_its_own_message', async () => {
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  const copies = async (text: string, label: string, expected: string): Promise<void> => {
    await scene.bubble(text).focus();
    await scene
      .bubble('dinner?')
      .locator('.text')
      .evaluate((element) => {
        const node = document.createTreeWalker(element, NodeFilter.SHOW_TEXT).nextNode() ?? element;
        getSelection()?.setBaseAndExtent(node, 0, node, 3);
      });
    await press('Enter');
    await ana.click(label);
    await until(async () => (await page.evaluate(() => navigator.clipboard.readText())) === expected);
  };
  await copies('dinner?', 'Copy selection', 'din');
  await copies('hello', 'Copy', 'hello');
});

test('an_emoji_name_is_completed_and_enter_picks_the_first_search_result', async () => {
  await ana.field.fill('');
  await ana.field.pressSequentially('a :llama');
  await page.getByRole('option', { name: 'llama' }).waitFor();
  await press('Enter');
  await fieldHas('a 🦙');
  await ana.field.pressSequentially(' :cat');
  await page.getByRole('listbox').waitFor();
  await press('Escape', 'Enter');
  await scene.betoGets('a 🦙 :cat');
  await ana.click('Emoji');
  await page.locator('emoji-picker input:focus').fill('red heart');
  await press('Enter');
  await fieldHas('❤️');
  await press('Escape');
});

test('an_exact_shortcode_comes_before_a_prefix_and_a_tag', async () => {
  const first = { ':ok': '👌', ':joy': '😂', ':cry': '😢', ':smile:': '😄', ':heart': '❤️', ':thumbs': '👍' };
  for (const [typed, emoji] of Object.entries(first)) {
    await ana.field.fill(typed);
    await until(async () => (await page.locator('.offered-emoji').first().textContent()) === emoji);
  }
  await ana.field.clear();
});

test('a_touch_screen_sends_with_ctrl_enter_and_with_enter_if_that_is_chosen', async () => {
  const session = await page.context().newCDPSession(page);
  await session.send('Emulation.setTouchEmulationEnabled', { enabled: true });
  await ana.field.fill('one');
  await press('Enter', '2', 'Control+Enter');
  await scene.betoGets('one\n2');
  await ana.openSettings('appearance');
  await page.getByLabel('Send with Enter').check();
  await ana.click('Close');
  await ana.field.fill('three');
  await press('Enter');
  await scene.betoGets('three');
  await session.send('Emulation.setTouchEmulationEnabled', { enabled: false });
});

test('the_chat_list_shows_who_is_typing', async () => {
  await press('Escape');
  await page.waitForURL(({ hash }) => hash === '');
  await page.reload();
  await until(() => scene.choir.typing().then(() => scene.row('Choir').getByText('beto typing…').isVisible()));
  await until(() =>
    scene.direct.typing().then(() => page.locator('nav').getByText('typing…', { exact: true }).isVisible()),
  );
  await scene.direct.typing(true);
  scene.choir.send('done');
  await scene.row('beto: done').waitFor();
  await scene.row('three').waitFor();
});

test('a_chat_returns_to_its_place_and_leaves_new_messages_unread', async () => {
  const lines = Array.from({ length: 55 }, (_, i) => scene.direct.send(`line ${String(i)}`));
  await scene.row('55 unread').waitFor();
  await scene.open('beto');
  await ana.click('Jump to latest messages');
  await until(() => lines.at(-1)?.state === 'read');
  await scrollTo(scene.bubble('line 20'), 'start');
  const top = await topOf(scene.bubble('line 25'));
  await scene.open('Choir');
  await scene.direct.send('news').until('delivered');
  await scene.open('beto');
  // Rows have fractional heights, but browsers scroll by whole pixels.
  const isInPlace = async (): Promise<boolean> => Math.abs((await topOf(scene.bubble('line 25'))) - top) <= 1;
  await until(isInPlace);
  await page.getByRole('button', { name: 'Jump to first unread' }).waitFor();
  await scene.row('1 unread').waitFor();

  await page.locator('.chat .chat-menu-button').press('Tab');
  await hasFocus(page.locator('.bubble'));
  assert.ok(await isInPlace(), 'Tab does not scroll');

  await scene.open('Choir');
  const history = await (await scene.anaElsewhere.conversation('beto')).history();
  await Promise.all(history.filter(({ text }) => /^line (19|20)$/.test(text)).map((message) => message.hide()));
  await scene.open('beto');
  await scene.bubble('line 20').waitFor({ state: 'detached' });
  await until(() => ana.isInSight(scene.bubble('line 22')));
  await ana.click('Jump to first unread');
  await until(() => ana.isInSight(scene.bubble('news')));
});

test('the_chat_list_and_the_search_results_keep_their_places', async () => {
  const carla = await server.register('carla');
  await (await scene.anaElsewhere.conversation('carla')).send('hi').until('accepted');
  await (await carla.conversation('ana')).accept();
  await Promise.all(
    Array.from({ length: 30 }, (_, i) => carla.createGroup({ title: `Club ${String(i)}`, members: ['ana'] })),
  );
  await press('Escape');
  await page.setViewportSize(phone.viewport ?? assert.fail());
  await page.locator('nav [aria-setsize="33"] .row').first().press('End');
  await hasFocus(page.locator('nav [aria-posinset="33"] .row'));
  const returnsTo = async (row: Locator): Promise<void> => {
    await scrollTo(row, 'center');
    const top = await topOf(row);
    await row.click();
    await ana.click('Back');
    await eventually(async () => assert.equal(await topOf(row), top));
  };
  await returnsTo(page.locator('nav [aria-posinset="25"] .row'));
  const top = await topOf(page.locator('nav [aria-posinset="25"]'));
  await page.getByRole('searchbox').fill('line');
  await returnsTo(page.locator('.found .row', { hasText: 'line 40' }));
  await page.getByRole('searchbox').clear();
  await eventually(async () => assert.equal(await topOf(page.locator('nav [aria-posinset="25"]')), top));
  await page.setViewportSize(laptop.viewport ?? assert.fail());
});

test('the_details_are_accessible_in_each_language', async () => {
  await scene.beto.setProfile({ name: 'Beto Quispe' });
  const poll = scene.choir.sendPoll({ question: 'Who is coming?', options: ['Yes', 'No'] });
  await poll.vote(0);
  await poll.react('👍');
  await page.locator('nav .rows').evaluate((rows) => rows.scrollTo(0, 0));
  await scene.open('Choir');
  await page.getByRole('checkbox', { name: 'Yes' }).click();
  await ana.choose('Who is coming?', '🎉');
  await ana.write('See you their');
  await ana.choose('See you their', 'Edit');
  await ana.field.fill('See you there');
  await press('Enter');
  await scene.bubble('See you there').waitFor();
  await checkScreens(ana, async ({ check, device }) => {
    if (device === 'laptop') {
      await until(() => scene.choir.typing().then(() => page.locator('.is-typing').isVisible()));
      await check('typing', 'nav .rows');
      await scene.choir.typing(true);
    }
    await check('poll', '.is-poll');
    await page.locator('.view-votes').click();
    await page.locator('.choice', { hasText: 'Yes' }).getByText('Beto Quispe').waitFor();
    await check('votes', 'dialog');
    await press('Escape');
    await page.locator('.reactions button').first().click();
    await check('reactions', 'dialog');
    await press('Escape');
    await scene.bubble('See you there').click({ button: 'right' });
    await page.locator('.actions .icon-info').click();
    await page.locator('.receipts li').waitFor();
    assert.equal(await page.locator('.message-facts dt').count(), 3, 'sent, edited and status');
    await check('message_info', 'dialog');
    await press('Escape');
    await page.locator('.composer textarea').fill(':smil');
    await page.locator('.offered').waitFor();
    await check('emoji_suggestions', '.composer');
    await page.locator('.composer textarea').clear();
  });
});
