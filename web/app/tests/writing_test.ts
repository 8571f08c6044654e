// Tests formatting, the emoji picker, stars in the message menu, and typing outside the text field.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import type { Locator } from 'playwright-core';

import { until } from './people.js';
import { ana, page, scene } from './scene_fixture.js';
import { checkScreens } from './screens.js';

const formatted =
  '*Plan* for _Friday_, ~not~ `2*3*4`\n> <b>Bring</b> snake_case\n- tea\n- mate\n3. sing\n```\nls *.ogg\n```';

const picker = (selector: string): Locator => page.locator(`emoji-picker ${selector}`);
const result = (emoji: string): Locator => picker('#search-results').getByText(emoji, { exact: true });
const fieldHas = (text: string): Promise<boolean> => until(async () => (await ana.field.inputValue()) === text);

test('formatting_is_displayed_but_the_source_is_sent_copied_and_edited', async () => {
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await ana.write(formatted);
  const message = await scene.betoGets(formatted);
  const leaves = await page
    .locator('.has-blocks :not(:has(*), .icon *)')
    .evaluateAll((all) => all.map(({ localName, textContent }) => `${localName} ${textContent}`).join('|'));
  assert.equal(
    leaves,
    'strong Plan|em Friday|s not|code 2*3*4|blockquote <b>Bring</b> snake_case|li tea|li mate|li sing|code ls *.ogg',
  );
  await scene.row('Plan for Friday, not 2*3*4').waitFor();
  await ana.choose('Plan', 'Copy');
  await until(async () => (await page.evaluate(() => navigator.clipboard.readText())) === formatted);
  await ana.choose('Plan', 'Edit');
  await fieldHas(formatted);
  await ana.click('Cancel');
  scene.direct.send('*حسنًا*\n- شاي\n١. غناء', { replyTo: message });
  await page.locator('.quote', { hasText: 'Plan for Friday' }).waitFor();
});

test('a_message_full_of_markers_and_links_creates_a_bounded_number_of_elements', async () => {
  const message = await scene.direct.send(`${'*a* b.co '.repeat(7_000)}end`).until('accepted');
  await page.locator('.more-text').click();
  const text = page.locator('.text', { hasText: /end$/ });
  assert.ok((await text.evaluate((element) => element.querySelectorAll('*').length)) <= 2_000);
  await message.delete();
});

test('typing_and_pasting_reach_the_composer_from_anywhere', async () => {
  await scene.row('Choir').focus();
  await page.keyboard.type('Hi');
  await ana.field.blur();
  await page.keyboard.type(' all');
  await scene.bubble('hello').focus();
  await page.keyboard.press('Control+v');
  await fieldHas(`Hi all${formatted}`);
  await ana.field.fill('kept');
  await page.evaluate(() => {
    const clipboardData = new DataTransfer();
    clipboardData.items.add(new File(['la'], 'song.txt'));
    document.body.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
  });
  await ana.click('Remove: song.txt');
});

test('shortcuts_buttons_dialogs_and_other_fields_keep_their_keys', async () => {
  const attach = page.getByRole('button', { name: 'Attach' });
  await attach.focus();
  for (const key of ['Control+c', 'Alt+x', 'Meta+k', 'F2', 'Space']) await page.keyboard.press(key);
  await page.locator('.add-menu').waitFor();
  await page.keyboard.press('Enter');
  await page.locator('.add-menu').waitFor({ state: 'hidden' });
  const movesFocus = async (event: KeyboardEventInit): Promise<boolean> => {
    await attach.focus();
    await attach.dispatchEvent('keydown', event);
    return ana.field.evaluate((field) => field === document.activeElement);
  };
  assert.equal(await movesFocus({ key: 'a', isComposing: true }), false);
  for (const event of [{ key: 'Dead' }, { key: 'لا' }, { key: '@', ctrlKey: true, altKey: true }])
    assert.equal(await movesFocus(event), true, event.key);

  await scene.bubble('hello').press('Space');
  await page.getByRole('dialog').waitFor();
  for (const key of ['x', 'Control+v', 'Escape']) await page.keyboard.press(key);
  await page.getByRole('searchbox').pressSequentially('zz');
  assert.equal(await page.getByRole('searchbox').inputValue(), 'zz');
  await page.getByRole('searchbox').fill('');
  assert.equal(await ana.field.inputValue(), 'kept');
});

test('the_emoji_load_on_demand_and_a_failed_download_can_be_retried', async () => {
  await page.context().setOffline(true);
  await ana.click('Emoji');
  await ana.reads('Can’t load the emoji');
  await page.context().setOffline(false);
  await ana.click('Retry');
  await picker('[role=tabpanel]').getByText('😀').waitFor();
  await picker('input').fill('zzzzz');
  const hint = await picker('#search-results:empty').evaluate((list) => getComputedStyle(list, '::before').content);
  assert.equal(hint, '"No results"');
  await page.keyboard.press('Escape');
  await picker('').waitFor({ state: 'detached' });
});

test('an_emoji_is_inserted_at_the_caret_and_remembered_with_its_skin_tone', async () => {
  await ana.field.fill('ab');
  for (const key of ['ArrowLeft', 'Shift+Tab', 'Enter']) await page.keyboard.press(key);
  await picker('input:focus').fill('llama');
  await result('🦙').waitFor();
  for (const key of ['ArrowDown', 'Enter']) await page.keyboard.press(key);
  await picker('#skintone-button').click();
  await picker('#skintone-3').click();
  await picker('input').fill('thumbs up');
  await result('👍🏽').click();
  await page.keyboard.press('Enter');
  await scene.betoGets('a🦙👍🏽b');
  await picker('').waitFor({ state: 'detached' });

  await page.context().setOffline(true);
  await page.reload();
  await ana.click('Emoji');
  await page.getByRole('menu', { name: 'Recently used' }).filter({ hasText: /^👍🏽🦙/ }).waitFor();
  await scene.back(2);
  await picker('').waitFor({ state: 'detached' });
  await page.context().setOffline(false);
});

test('any_emoji_can_be_a_reaction', async () => {
  const message = await scene.direct.send('News').until('accepted');
  const kiss = '👩🏻‍❤️‍💋‍👨🏿';
  for (const [query, emoji] of Object.entries({ peru: '🇵🇪', keycap: '#️⃣', [kiss]: kiss })) {
    await ana.choose('News', 'Choose another emoji');
    await picker('input').fill(query);
    await result(emoji).click();
    await until(() => message.reactions[0]?.text === emoji);
  }
  await ana.choose('News', kiss);
  await until(() => message.reactions.length === 0);
});

test('the_menu_stars_and_unstars_a_message', async () => {
  await ana.choose('News', 'Star');
  await until(async () => (await scene.anaElsewhere.starredMessages())[0]?.text === 'News');
  await ana.choose('News', 'Unstar');
  await until(async () => (await scene.anaElsewhere.starredMessages()).length === 0);
});

test('the_picker_shows_emoji_in_a_browser_that_is_never_idle', async () => {
  await page.addInitScript(() => {
    window.requestIdleCallback = (callback, { timeout } = {}) => (timeout ? window.setTimeout(callback, timeout) : 0);
  });
  await page.reload();
  await ana.click('Emoji');
  await picker('[role=tabpanel]').getByText('😀').waitFor();
});

test('the_screens_are_accessible_and_search_works_in_each_language', async () => {
  await checkScreens(ana, async ({ check, language }) => {
    await check('formatting', '.has-blocks');
    await page.locator('.emoji-toggle > button').click();
    await picker('[role=tabpanel]').getByText('😀').waitFor();
    await check('emoji', '.composer');
    await page.keyboard.press('Escape');
    await page.locator('.is-mine .bubble').last().click({ button: 'right' });
    await check('message_menu', 'dialog');
    assert.ok(await ana.isInSight(page.locator('.actions button').last()));
    await page.locator('.signs button').last().click();
    await picker('input').fill({ en: ' Red HEART', es: 'corazon rojo', ar: 'قلب احمر' }[language]);
    await picker('#search-results :first-child').getByText('❤️').waitFor();
    await check('reaction', 'dialog');
  });
});

test('logging_out_erases_the_recent_emoji', async () => {
  assert.ok(await scene.stores('skinTone'));
  await scene.revoke();
  await page.locator('.welcome').waitFor();
  await until(async () => !(await scene.stores('skinTone|🦙')));
});
