// Finding people and messages, and forwarding, on a server with its default limits.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import type { Account } from '@chasqui/client';
import type { Browser, Locator, Page } from 'playwright-core';

import { Server } from '../../sdk/tests/server.js';
import { openBrowser, until, type Visitor } from './people.js';
import { Scene } from './scene.js';
import { checkScreens } from './screens.js';

let server: Server;
let browser: Browser;
let scene: Scene;
let ana: Visitor;
let page: Page;
let carla: Account;

const dialog = (): Locator => page.locator('dialog[open]');
const option = (text: string): Locator => dialog().locator('.row', { hasText: text });
const chips = (): Promise<string[]> => dialog().locator('.chips .identity').allTextContents();
const results = (): Locator => page.locator('.found .row:has(.row-sender)');
const hasCount = (what: Locator, count: number): Promise<boolean> => until(async () => (await what.count()) === count);
const createUser = (handle: string, name = ''): Promise<unknown> =>
  server.admin('POST', '/v1/admin/users', { handle, name });

before(async () => {
  server = await Server.start({ 'limits.lookup_user_burst': 6 });
  browser = await openBrowser();
  scene = await Scene.create(server, browser);
  ({ ana, page } = scene);
  carla = await server.register('carla');
  await carla.setProfile({ name: 'Carla Quispe' });
  await scene.choir.add('carla');
  await createUser('maria');
  await createUser('mjose', 'Maria Jose');
  await createUser('mjose2', 'María José');
});
after(async () => {
  await browser.close();
  await server.stop();
  assert.deepEqual(ana.faults, []);
});

test('enter_keeps_the_results_and_spends_no_lookup', async () => {
  await scene.direct.send('the invoice', { files: [{ name: 'march.txt', data: Buffer.from('1') }] }).until('accepted');
  for (let i = 0; i < 8; i++) await ana.find(`word${String(i)}`);
  await ana.find('invoice');
  await hasCount(results(), 1);
  await page.keyboard.press('Enter');
  assert.equal(await results().locator('.row-line').last().textContent(), 'beto: the invoice');
  await ana.find('march');
  await results().getByText('march.txt').waitFor();
  await ana.find('@nobody');
  await ana.isTold('Username not found.');
  assert.equal(await page.getByRole('searchbox').inputValue(), '@nobody');
  await page.keyboard.press('Escape');
});

test('a_pasted_list_shows_unknown_and_unchecked_entries_and_creates_no_group', async () => {
  await ana.click('New group');
  await page.getByLabel('Group name').fill('Salaries');
  const field = page.getByLabel('Add members');
  await field.fill('maria');
  await ana.click('Create group');
  await ana.reads('Check who is selected, then continue.');
  await until(async () => (await chips()).join() === '@maria');
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await page.evaluate(() => navigator.clipboard.writeText('@Beto\r\nno1\r\nno2\r\nno3\r\nno4\r\nno5\r\nno6\r\n'));
  await field.press('Control+V');
  await ana.reads('6 entries need your attention');
  await ana.reads('Nobody has this name or username.');
  await ana.reads('Could not be checked. The server limits');
  await ana.click('Create group');
  await ana.reads('First choose a person for each entry');
  await ana.click('Check again');
  await ana.reads('Could not be checked. The server limits');
  await ana.click('Remove all');
  assert.deepEqual(await chips(), ['@maria', '@beto']);
  assert.equal(await scene.row('Salaries').count(), 0);
  await ana.click('Create group');
  await page.getByRole('region', { name: 'Salaries' }).waitFor();
});

test('forwarding_reports_each_chat_and_offers_only_those_that_accept_messages', async () => {
  await scene.beto.createGroup({ title: 'News', members: ['ana'], permissions: { send: 'admin' } });
  const band = await scene.beto.createGroup({ title: 'Band', members: ['ana'] });
  for (const title of ['Team 1', 'Team 2']) await scene.beto.createGroup({ title, members: ['ana'] });
  await scene.direct.send('and the receipt').until('accepted');
  await scene.open('beto');
  await ana.choose('the invoice', 'Select');
  await page.getByRole('checkbox', { name: /the receipt/ }).click();
  await ana.click('Forward');
  await hasCount(dialog().locator('.row'), 6);
  assert.equal(await option('News').count(), 0);
  for (const title of ['Choir', 'Band', 'Team 1', 'Team 2', 'Salaries', 'beto']) await option(title).click();
  await dialog().getByRole('status').getByText('Choose up to 5 chats.').waitFor();
  for (const title of ['Team 1', 'Team 2', 'Salaries']) await ana.click(`Remove: ${title}`);
  assert.deepEqual(await chips(), ['Choir', 'Band']);

  await band.setPermissions({ send: 'admin' });
  await dialog().getByRole('button', { name: 'Send' }).dblclick({ delay: 50 });
  const status = (title: string): Locator => page.locator('.forward-status li', { hasText: title });
  await status('Choir').getByText('Sent', { exact: true }).waitFor();
  await status('Band').getByText('Not sent: ').waitFor();
  await ana.picture('forward_status');
  await ana.isAccessible('the results of forwarding', 'dialog');
  await band.setPermissions({ send: 'member' });
  await status('Band').getByRole('button', { name: 'Retry' }).click();
  await ana.isTold('Forwarded to 2 chats');
  for (const group of [scene.choir, band]) {
    const texts = (await group.history()).map(({ text }) => text);
    assert.deepEqual(texts, ['the invoice', 'and the receipt']);
  }
  await hasCount(page.locator('.selection-bar'), 0);
});

test('search_filters_by_sender_and_continues_after_a_page', async () => {
  await server.configure({ 'accounts.directory': true, 'limits.profile': 'bench', 'limits.lookup_user_burst': 50 });
  await page.reload();
  await (await carla.conversation(scene.choir.id)).send('my invoice').until('accepted');
  await Promise.all(Array.from({ length: 104 }, (_, i) => scene.choir.send(`note ${String(i)}`).until('accepted')));
  await scene.row('note 103').waitFor();
  await ana.click('Filter by person');
  await option('@beto').click();
  await hasCount(results(), 100);
  await ana.click('Show more messages');
  await hasCount(results(), 106);
  await page.getByRole('searchbox').fill('invoice');
  await hasCount(results(), 1);
  await ana.click('Remove the filter');
  await hasCount(results(), 4);
  await page.keyboard.press('Escape');

  await scene.open('Choir');
  await ana.click('Search in chat');
  await page.locator('.chat-search').getByRole('button', { name: 'Filter by person' }).click();
  await dialog().getByRole('searchbox').fill('quispe');
  await page.keyboard.press('Enter');
  await page.locator('[data-current-match]', { hasText: 'my invoice' }).waitFor();
  await ana.reads('1 of 1');
  await page.keyboard.type('note');
  await ana.reads('No results');
  await ana.click('Close search');
});

test('a_forward_is_chosen_by_keyboard_and_can_be_retried_after_a_reload', async () => {
  const club = await scene.beto.createGroup({ title: 'Club', members: ['ana'] });
  for (const text of ['first copy', 'second copy']) await scene.direct.send(text).until('accepted');
  await scene.row('Club').waitFor();
  await scene.open('beto');
  await ana.sees('second copy');
  await page.context().setOffline(true);
  await page.reload();
  await ana.choose('first copy', 'Select');
  await page.getByRole('checkbox', { name: /second copy/ }).click();
  await ana.click('Forward');
  await dialog().locator('input:focus').waitFor();
  for (const name of ['club', 'team 1']) {
    await page.keyboard.type(name);
    await page.keyboard.press('Enter');
  }
  assert.deepEqual(await chips(), ['Club', 'Team 1']);
  await dialog().getByRole('button', { name: 'Send' }).click();
  await ana.reads('Waiting for a connection');
  await club.setPermissions({ send: 'admin' });
  await page.reload();
  await page.context().setOffline(false);
  await page.locator('.refusal', { hasText: 'Failed: sending a message (2)' }).waitFor();
  await club.setPermissions({ send: 'member' });
  await scene.open('Club');
  for (const text of ['first copy', 'second copy'])
    await page.locator('.unsent li', { hasText: text }).getByRole('button', { name: 'Retry' }).click();
  await until(
    () => scene.received.filter(({ conversation, forwards }) => conversation === club && forwards).length === 2,
  );
  await hasCount(page.locator('.unsent, .refusal'), 0);
});

test('an_ambiguous_name_is_not_guessed', async () => {
  await ana.click('New group');
  await page.getByLabel('Add members').fill('Maria Jose, carla quispe, Quis');
  await ana.reads('2 entries need your attention');
  assert.deepEqual(await chips(), ['Carla Quispe']);
  await page.getByRole('list', { name: 'Maria Jose' }).getByText('@mjose2').click();
  assert.deepEqual(await chips(), ['Carla Quispe', 'María José@mjose2']);
  await ana.click('Close');
});

test('usernames_with_spaces_are_offered_and_a_username_in_brackets_is_taken', async () => {
  await page.reload();
  await ana.click('New group');
  const field = page.getByLabel('Add members');
  await field.fill('Some Name (@mjose), Another <@mjose2>');
  await hasCount(dialog().locator('.chips li'), 2);
  await field.fill('beto maria');
  await field.press('Enter');
  await ana.reads('Each word is a username.');
  await field.fill('Maria Jose, Quis, nobody');
  await ana.reads('4 entries need your attention');
  assert.ok(await page.locator('.entries > ul').evaluate((list) => list.scrollHeight <= list.clientHeight));
  await ana.picture('find_several');
  await ana.isAccessible('offered usernames', 'dialog');
  assert.equal((await chips()).length, 2);
  await ana.click('Select these people');
  assert.deepEqual(await chips(), ['Maria Jose@mjose', 'María José@mjose2', '@beto', '@maria']);
  await page.reload();
});

test('a_searched_name_finds_its_mentions', async () => {
  await scene.choir.send('@carla sings first').until('accepted');
  await page.getByRole('searchbox').fill('Carla Quispe');
  await results().getByText('sings first').waitFor();
  await page.getByRole('searchbox').press('Escape');
});

test('a_preview_that_runs_against_the_page_keeps_its_beginning', async () => {
  await scene.choir.send('بداية رسالة طويلة '.repeat(9)).until('accepted');
  const preview = scene.row('Choir').locator('.row-last');
  await preview.getByText('بداية').waitFor();
  const isVisible = await preview.evaluate((line) => {
    const start = document.createRange();
    start.selectNodeContents(line.lastChild as Node);
    start.setEnd(line.lastChild?.firstChild as Node, 1);
    return start.getBoundingClientRect().right <= line.getBoundingClientRect().right + 1;
  });
  await ana.picture('find_previews');
  assert.ok(isVisible);
});

test('new_chat_lists_the_whole_directory', async () => {
  for (let i = 0; i < 55; i++) await createUser(`staff${String(i)}`);
  await ana.click('New chat');
  await ana.click('Show more people');
  await hasCount(option('@staff'), 55);
  assert.equal(await page.getByText('Show more people').count(), 0);
  await option('@staff54').click();
  await page.getByRole('region', { name: 'staff54' }).waitFor();
});

test('the_screens_are_accessible', async () => {
  await scene.open('Choir');
  await checkScreens(ana, async ({ check }) => {
    const close = (): Promise<void> => dialog().locator('.dialog-head .icon-close').click();
    await page.locator('.chat header .icon-search').click();
    await page.locator('.chat-search .icon-sender').click();
    await check('find_sender', 'dialog');
    await option('Carla Quispe').click();
    await until(() => ana.isInSight(page.locator('[data-current-match] .bubble')));
    await check('find_in_chat', '.chat-search:has(.chips)');
    await page.locator('[data-current-match] .bubble').click({ button: 'right' });
    await dialog().locator('.icon-forward').click();
    for (const title of ['beto', 'Band']) await option(title).click();
    await check('find_forward', 'dialog');
    await close();
    await page.locator('.chat-search > .icon-button').first().click();
    if (await page.locator('nav').isHidden()) await scene.back(1);

    await page.locator('nav .bar .icon-newChat').click();
    await check('find_new_chat', 'dialog:has(.directory)');
    await dialog().locator('.buttons .icon-group').click();
    await page.locator('.people-field input').fill('@beto, carla, Maria Jose, nobody');
    await check('find_people', 'dialog:has(.entries)');
    await close();
    await page.locator('nav .icon-sender').click();
    await option('Carla Quispe').click();
    await check('find_results', 'nav:has(.row-sender)');
    await results().click();
  });
});
