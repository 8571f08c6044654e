// A group in Chromium, with the page as chasquid serves it: its picture, whom one names, and what goes on to others.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import type { Account } from '@chasqui/client';
import type { Browser } from 'playwright-core';

import { Server } from '../../sdk/tests/server.js';
import { laptop, openBrowser, phone, Visitor } from './people.js';
import { sea } from './sea.js';

let server: Server;
let browser: Browser;
let ana: Visitor;
let beto: Visitor;
let marilu: Account;

before(async () => {
  server = await Server.start();
  browser = await openBrowser();
  marilu = await server.register('marilu');
  await marilu.setProfile({ name: 'María Lucía Ñandú' });
  beto = await Visitor.arrive(browser, server.url, phone);
  await beto.register('beto');
  await beto.page.getByRole('searchbox').fill('@marilu');
  await beto.page.keyboard.press('Enter');
  await beto.write('hola, marilu');
  ana = await Visitor.arrive(browser, server.url, laptop);
  await ana.register('ana');
  await marilu.createGroup({ title: 'Sunday football', members: ['ana', 'beto'], permissions: { edit: 'member' } });
  await ana.page
    .locator('nav')
    .getByRole('button', { name: /Sunday football/ })
    .click();
  await beto.page.getByRole('button', { name: 'Back' }).click();
  await beto.page
    .locator('nav')
    .getByRole('button', { name: /Sunday football/ })
    .waitFor();
});
after(async () => {
  await browser.close();
  await server.stop();
});

test('a_groups_picture_is_seen_in_the_list_and_in_the_chat', async () => {
  await ana.page.locator('.chat .head').click();
  const choose = ana.page.waitForEvent('filechooser');
  await ana.page.getByRole('button', { name: 'Change group photo' }).click();
  await (await choose).setFiles({ name: 'team.png', mimeType: 'image/png', buffer: sea() });
  await ana.page.locator('.about-head .avatar img').waitFor();
  await ana.isAccessible('about a group with a picture');
  await ana.page.keyboard.press('Escape');
  await ana.page.locator('.chat .head .avatar img').waitFor();
  await ana.page.locator('.change', { hasText: 'You changed the group photo' }).waitFor();
  const inList = beto.page
    .locator('nav')
    .getByRole('button', { name: /Sunday football/ })
    .locator('.avatar img');
  await inList.waitFor();
  assert.equal(await inList.evaluate((image: HTMLImageElement) => image.decode().then(() => image.naturalWidth)), 192);

  await ana.page.locator('.chat .head').click();
  await ana.page.getByRole('button', { name: 'Remove photo' }).click();
  await ana.confirm('Remove photo');
  await ana.page.locator('.about-head .avatar img').waitFor({ state: 'detached' });
  await ana.page.keyboard.press('Escape');
  await inList.waitFor({ state: 'detached' });
});

test('a_picture_goes_on_to_another_conversation', async () => {
  await ana.page.locator('input[type=file]').setInputFiles({ name: 'sea.png', mimeType: 'image/png', buffer: sea() });
  await ana.write('the sea');
  await ana.seesTick('the sea', 'accepted');
  // Its sender has not heard yet by what it is found at the server.
  await ana.choose('the sea', 'Forward');
  await ana.page.getByRole('searchbox', { name: 'Search chats' }).fill('SUNDAY');
  await ana.isAccessible('forward');
  await ana.page
    .getByRole('dialog')
    .getByRole('button', { name: /Sunday football/ })
    .click();
  await ana.page.locator('.forward-bar .main').click();
  await ana.page.locator('.bubble', { hasText: 'the sea' }).nth(1).waitFor();

  await beto.page
    .locator('nav')
    .getByRole('button', { name: /Sunday football/ })
    .click();
  await beto.page.locator('.bubble', { hasText: 'the sea' }).nth(1).waitFor();
  await beto.choose('the sea', 'Forward');
  await beto.page.getByRole('dialog').getByRole('button', { name: /María/ }).click();
  await beto.page.locator('.forward-bar .main').click();
  const conversation = await marilu.conversation('beto');
  const got = await marilu.once(
    'message',
    (message) => message.conversation === conversation && message.text !== 'hola, marilu',
  );
  assert.equal(got.text, 'the sea');
  assert.equal(got.forwards, 2);
  const [file] = got.content.kind === 'files' ? got.content.files : [];
  assert.deepEqual(Buffer.from((await file?.bytes()) ?? []), sea());
  await beto.seesTick('the sea', 'accepted');
});

test('whom_one_means_is_offered_while_a_name_is_typed', async () => {
  const field = ana.page.getByRole('textbox', { name: 'Message' });
  const offered = ana.page.getByRole('listbox', { name: 'Mention someone' });
  await field.pressSequentially('hola @nandu'); // neither accents nor letter case
  const row = offered.getByRole('option', { name: /María Lucía Ñandú/ });
  await row.waitFor();
  assert.equal(await field.getAttribute('aria-activedescendant'), await row.getAttribute('id'));
  await ana.isAccessible('a mention');
  await ana.page.keyboard.press('Enter');
  assert.equal(await field.inputValue(), 'hola @marilu ');
  await field.pressSequentially('y @');
  await offered.getByRole('option').nth(1).waitFor();
  const first = await field.getAttribute('aria-activedescendant');
  await ana.page.keyboard.press('ArrowDown');
  assert.notEqual(await field.getAttribute('aria-activedescendant'), first);
  await ana.page.keyboard.press('Escape');
  await offered.waitFor({ state: 'detached' });
  await field.pressSequentially('beto'); // wholly typed: Enter sends
  await ana.page.keyboard.press('Enter');
  await ana.sees('hola @marilu y @beto');
  await marilu.once('unread', ({ unreadMentions }) => unreadMentions > 0);

  // By a finger.
  await beto.page.getByRole('button', { name: 'Back' }).click();
  await beto.page.getByText('You were mentioned').waitFor();
  await beto.page
    .locator('nav')
    .getByRole('button', { name: /Sunday football/ })
    .click();
  await beto.page.getByRole('textbox', { name: 'Message' }).pressSequentially('@mar');
  await beto.page.getByRole('option', { name: /María/ }).tap();
  await beto.page.getByRole('button', { name: 'Send', exact: true }).click();
  await ana.page.locator('.bubble', { hasText: /^beto@marilu/ }).waitFor();
  assert.deepEqual([...ana.faults, ...beto.faults], []);
});
