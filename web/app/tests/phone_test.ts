// The page under a finger: the keyboard stays, a long press opens every message's menu, and the viewer acts on a photo.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import type { Browser, Locator, Page } from 'playwright-core';

import { Server } from '../../sdk/tests/server.js';
import { detailedPhoto, photo, recording, video } from './media_files.js';
import { openBrowser, phone, until } from './people.js';
import { Scene } from './scene.js';
import { checkScreens } from './screens.js';
import { longPress, showKeyboard, withoutContextMenu } from './touch_screen.js';

let server: Server;
let browser: Browser;
let scene: Scene;
let page: Page;

before(async () => {
  [server, browser] = await Promise.all([Server.start({ 'limits.profile': 'bench' }), openBrowser()]);
  scene = await Scene.create(server, browser, { ...phone, prepare: withoutContextMenu });
  ({ page } = scene);
  await scene.open('beto');
});
after(async () => {
  await browser.close();
  await server.stop();
  assert.deepEqual(scene.ana.faults, []);
});

const button = (name: string | RegExp): Locator => page.getByRole('button', { name, exact: true }).last();
const edgesOf = (selector: string): Promise<number[]> =>
  page
    .locator(selector)
    .evaluate((one) => [one.getBoundingClientRect().top, one.getBoundingClientRect().bottom].map(Math.round));

test('no_control_of_the_composer_closes_the_keyboard', async () => {
  await scene.direct.send('ready?').until('accepted');
  await longPress(scene.bubble('ready?'));
  await button('Reply').tap();
  await scene.attach('a.jpg', photo(), 'image/jpeg');
  await scene.ana.field.tap();
  await page.keyboard.type('on my way');
  const controls = [
    button('Cancel'),
    page.getByText('Send at full size'),
    button('Remove: a.jpg'),
    page.locator('.add > button'),
    page.locator('.add > button'),
    button('Emoji'),
    page.locator('emoji-picker [role=menuitem]').first(),
    button('Emoji'),
    button('Send'),
  ];
  for (const control of controls) {
    await control.tap();
    assert.equal(await page.evaluate(() => document.activeElement?.tagName), 'TEXTAREA', String(control));
  }
  await until(() => scene.received.some(({ text, files }) => text.startsWith('on my way') && files.length === 0));
});

test('a_double_tap_on_send_starts_no_recording', async () => {
  await scene.ana.field.fill('twice');
  await page.evaluate(async () => {
    for (let taps = 0; taps < 2; taps++) {
      document.querySelector<HTMLElement>('.composer form > button:last-child')?.click();
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  });
  await scene.betoGets('twice');
  assert.equal(await page.locator('.recorder').count(), 0);
});

test('the_header_the_composer_and_dialogs_stay_above_a_keyboard_that_only_covers_the_page', async () => {
  await showKeyboard(page, 300, 120);
  assert.equal((await edgesOf('.chat .bar'))[0], 120);
  assert.equal((await edgesOf('.composer'))[1], 600);
  await longPress(scene.bubble('twice'));
  assert.equal((await edgesOf('dialog'))[1], 600);
  await page.keyboard.press('Escape');
  await showKeyboard(page, 0);
  assert.deepEqual(await edgesOf('.chat'), [0, 780]);
});

test('the_field_and_its_popups_fit_above_the_keyboard_of_a_small_phone', async () => {
  await page.setViewportSize({ width: 320, height: 300 });
  await longPress(scene.bubble('twice'));
  await button('Reply').tap();
  await scene.attach('a.jpg', photo(), 'image/jpeg');
  const isWhollyVisible = async (selector: string): Promise<void> => {
    const [top = 0, bottom = 0] = await edgesOf(selector);
    await scene.ana.picture(`small_phone_${selector.replace(/\W/g, '')}`);
    assert.ok(top >= 0 && bottom <= 300 && bottom - top > 30, `${selector} is at ${String([top, bottom])}`);
  };
  await button('Emoji').tap();
  await page.locator('emoji-picker [role=menuitem]').first().waitFor();
  await isWhollyVisible('.emoji-frame');
  await button('Emoji').tap();
  await scene.ana.field.fill('a\nb\nc\nd\ne\nf\n');
  await page.keyboard.type(':cat');
  await isWhollyVisible('.offered');
  await isWhollyVisible('.composer .send');
  await page.setViewportSize(phone.viewport ?? assert.fail());
  await button('Send').tap();
});

test('a_long_press_opens_the_menu_of_every_kind_of_message', async () => {
  const files = {
    '.picture': { name: 'a.jpg', type: 'image/jpeg', data: photo() },
    '.video-cover': { name: 'a.mp4', type: 'video/mp4', data: video('mp4', 1) },
    '.audio-player .is-play': { name: 'Voice message.webm', type: 'audio/webm', data: recording(1) },
    '.card-line': { name: 'a.txt', type: 'text/plain', data: Buffer.from('a') },
  };
  const senders = Object.entries(files).map(
    ([part, file]) => [part, () => scene.direct.send('', { files: [file] })] as const,
  );
  for (const [part, send] of [
    ...senders,
    ['.text a', () => scene.direct.send('https://chasqui.example/')] as const,
    ['.poll label', () => scene.direct.sendPoll({ question: 'When?', options: ['now', 'later'] })] as const,
  ]) {
    const { number } = await send().until('accepted');
    await longPress(page.locator(`[data-number="${String(number)}"] ${part}`).first());
    const [top = 0] = await edgesOf('dialog.of-message');
    assert.ok(top > 780 * 0.55, `the menu of ${part} begins at ${String(top)}`);
    await page.keyboard.press('Escape');
    await page.locator('dialog').waitFor({ state: 'detached' });
  }
  assert.equal(
    await page.locator('video[controls], .poll :checked, .audio-player .is-pause').count(),
    0,
    'it also clicked',
  );
});

test('the_viewer_reacts_shares_forwards_and_replies', async () => {
  await page.evaluate(() => {
    const share = async ({ files = [] }: ShareData): Promise<void> => {
      document.body.dataset['shared'] = files.map(({ name, size }) => `${name} ${String(size)}`).join();
      await Promise.reject(new DOMException('The user has closed the sheet.', 'AbortError'));
    };
    Object.assign(navigator, { canShare: () => true, share }); // Chromium on Linux has no share sheet.
  });
  const data = photo('640x480', 90);
  const message = await scene.direct
    .send('', { files: [{ name: 'hills.jpg', type: 'image/jpeg', data }] })
    .until('accepted');
  await button('Photo: hills.jpg').tap();
  await button('React').tap();
  await button('❤️').tap();
  await until(() => message.reactions[0]?.text === '❤️');
  await button('React: ❤️').waitFor();
  await button('Share').tap();
  await page.locator(`[data-shared="hills.jpg ${String(message.files[0]?.sizeBytes)}"]`).waitFor();
  assert.equal(await page.locator('dialog .notice').textContent(), '');

  await page.locator('.lightbox').getByRole('button', { name: 'Reply' }).tap();
  await page.keyboard.type('lovely');
  await button('Send').tap();
  assert.equal((await scene.betoGets('lovely')).replyTo, message.number);

  await button('Photo: hills.jpg').tap();
  await page.locator('.lightbox').getByRole('button', { name: 'Forward' }).tap();
  await page.locator('dialog .row', { hasText: 'Choir' }).tap();
  await page.locator('dialog .main').tap();
  await until(() => scene.received.some(({ forwards, files }) => forwards > 0 && files[0]?.name === 'hills.jpg'));
  await scene.back(1);
  await scene.open('beto');
});

test('a_reaction_hardly_enlarges_its_bubble_and_an_answer_removes_the_line_of_new_messages', async () => {
  await scene.setLooking(false);
  const message = await scene.direct.send('yes').until('accepted');
  await page.locator('.unread-from').waitFor();
  await scene.setLooking(true);
  const height = async (): Promise<number> => (await scene.bubble('yes').boundingBox())?.height ?? 0;
  const plainPx = await height();
  await message.react('👍');
  await scene.bubble('yes').locator('.reactions').waitFor();
  assert.ok((await height()) < 1.2 * plainPx);
  await scene.ana.write('good');
  await page.locator('.unread-from').waitFor({ state: 'detached' });
});

test('everyone_is_suggested_only_to_those_who_may_mention_everyone', async () => {
  await scene.back(1);
  await scene.open('Choir');
  await scene.choir.setEveryoneRole('admin');
  await scene.ana.field.pressSequentially('@');
  await page.getByRole('option', { name: /beto/ }).waitFor();
  await until(async () => (await page.getByRole('option').count()) === 1);
  await scene.choir.setEveryoneRole('member');
  await page.getByRole('option', { name: /@everyone/ }).tap();
  await button('Send').tap();
  assert.ok((await scene.betoGets('@everyone')).mentionsEveryone);
  await page.locator('.bubble .mention', { hasText: '@everyone' }).waitFor();
});

test('screens', async () => {
  const files = [{ name: 'hills.jpg', type: 'image/jpeg', data: photo('1200x800') }];
  for (const message of [scene.choir.send('', { files }), scene.choir.send('See you at eight')])
    await (await message.until('accepted')).react('❤️');
  await page.evaluate(() => localStorage.setItem('chasqui data saver', 'true'));
  await page.reload(); // The running page has not read the setting, and would cache the photo.
  await scene.choir
    .send('', { files: [{ name: 'large.jpg', type: 'image/jpeg', data: detailedPhoto(1) }] })
    .until('accepted');
  await checkScreens(scene.ana, async ({ check }) => {
    const close = (): Promise<void> => page.keyboard.press('Escape');
    await page.locator('button.media-problem').waitFor();
    await check('phone_chat', '.messages');
    await scene.bubble('See you at eight').press('Enter');
    await check('phone_menu', 'dialog');
    await close();
    await page.locator('.picture[aria-label$="hills.jpg"]').last().click();
    await page.locator('.lightbox img[alt="hills.jpg"]').waitFor();
    await check('phone_viewer', 'dialog');
    await page.locator('.viewer-react').click();
    await check('phone_viewer_reactions', '.of-viewer');
    await close();
    await close();
    await page.locator('.composer textarea').pressSequentially('@');
    await check('phone_everyone', '.offered');
    await page.locator('.composer textarea').fill('');
    await page.locator('nav button:has(.icon-gear)').dispatchEvent('click');
    await page.click('[data-page=storage]');
    await check('phone_storage', '.stored-media');
    await page.locator('.dialog-head > button').click();
  });
});
