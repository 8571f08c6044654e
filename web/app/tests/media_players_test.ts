// The audio player, the video player and the photo viewer in Chromium.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { hasWidth, MediaChat, stateOf } from './media_chat.js';
import { photo, recording, video } from './media_files.js';
import { mediaUse } from './media_probe.js';
import { intercept, laptop, until } from './people.js';

const chat = new MediaChat({ ...laptop, hasTouch: true });
const voice = { data: recording(100, 'gt(t,50)'), name: 'Nota de voz.webm', type: 'audio/webm' };
const image = photo();
const photos = (...names: string[]) => names.map((name) => ({ data: image, name, type: 'image/jpeg' }));

test('a_voice_message_has_a_waveform_seeking_and_speed', async () => {
  const page = await chat.open('Voice');
  await chat.send('', voice);
  const player = page.getByRole('group', { name: 'Voice message' });
  const bars = player.locator('.waveform span');
  await until(() => bars.last().evaluate((bar) => bar.clientHeight > 20));
  assert(await bars.first().evaluate((bar) => bar.clientHeight < 5), 'silence is flat');
  await player.getByText('1:40').waitFor();

  const slider = player.getByRole('slider');
  await slider.click();
  await until(async () => Math.abs(Number(await slider.inputValue()) - 50) < 2);
  for (const key of ['Home', 'ArrowRight', 'ArrowRight', 'ArrowRight', 'ArrowLeft']) await slider.press(key);
  await until(async () => (await slider.getAttribute('aria-valuetext')) === '0:10 of 1:40');
  await chat.ana.click('Speed: 1×');
  await chat.ana.click('Play');
  const { positionS, speed } = await until(async () => (await mediaUse(page)).playing[0]);
  assert(positionS >= 10);
  assert.equal(speed, 1.5);
  await slider.press('End');
  await player.getByRole('button', { name: 'Play' }).waitFor();
  await until(async () => (await slider.inputValue()) === '0');
});

test('a_song_shows_its_name_and_stops_for_another_player_or_a_deletion', async () => {
  const page = await chat.open('Songs');
  const message = await chat.send('', { ...voice, name: 'alto.webm' }, { ...voice, name: 'bass.webm' });
  for (const name of ['alto.webm', 'bass.webm']) {
    const player = page.getByRole('group').filter({ hasText: name });
    await player.getByRole('button', { name: 'Play' }).click();
    await until(async () => Number(await player.getByRole('slider').inputValue()) > 0);
  }
  assert.deepEqual(
    (await mediaUse(page)).playing.map(({ speed }) => speed),
    [1],
  );
  await page.getByRole('group', { name: 'alto.webm' }).getByRole('button', { name: 'Play' }).waitFor();
  await message.delete();
  await until(async () => (await mediaUse(page)).playing.length === 0);
});

test('a_video_without_a_thumbnail_shows_its_first_frame_and_plays', async () => {
  const page = await chat.open('Videos');
  await chat.send('', { data: video('mov', 3), name: 'hills.mov' });
  await page.getByText('0:03 ·').waitFor();
  await until(() => page.locator('video').evaluate((one: HTMLVideoElement) => one.paused && one.readyState >= 2));
  await chat.ana.click('Play video: hills.mov');
  await until(async () => (await stateOf(page.locator('video'))).positionS > 0);
});

test('a_file_that_cannot_be_decoded_is_offered_as_a_download', async () => {
  const page = await chat.open('Broken');
  for (const [name, bytes] of Object.entries({ 'a.jpg': 99, 'a.mp3': 99, 'a.mp4': 99, 'large.mp4': 8_100_000 })) {
    await chat.send('', { data: Buffer.alloc(bytes, 7), name });
    const card = page.getByRole('button', { name }).filter({ hasText: 'can’t open this file' });
    await card.waitFor();
    const [download] = await Promise.all([page.waitForEvent('download'), card.click()]);
    assert.equal(download.suggestedFilename(), name);
  }
});

test('a_failed_download_recovers_without_a_reload', async () => {
  const page = await chat.open('Tunnel');
  let wasAvatarRefused = false;
  // The SDK does not retry this status, so the page must.
  const allowDownloads = await intercept(page, '**/v1/files/**', async (route) => {
    await route.fulfill({ status: 403 });
    wasAvatarRefused ||= route.request().url().includes('/0/');
  });
  await chat.send('', ...photos('late.jpg'));
  await chat.group.edit({ picture: new Blob([new Uint8Array(image)]) });
  await page.getByRole('button', { name: 'Download failed. Retry' }).waitFor();
  await until(() => wasAvatarRefused);
  allowDownloads();
  await until(() => hasWidth(page.locator('.picture img'), 480));
  await until(() => hasWidth(page.locator('.head .avatar img'), 192));
});

test('the_viewer_steps_through_the_conversation_and_closes_on_deletion', async () => {
  const page = await chat.open('Album');
  await chat.send('', ...photos('first'));
  await (await chat.send('', ...photos('deleted'))).delete();
  const album = await chat.send('', ...photos('second'), voice, ...photos('third'));
  await chat.ana.click('Photo: second');
  const viewer = page.getByRole('dialog');
  assert.deepEqual(await viewer.boundingBox(), { x: 0, y: 0, ...laptop.viewport });
  await page.keyboard.press('ArrowLeft');
  await viewer.getByAltText('first').waitFor();
  await viewer.getByRole('button', { name: 'Previous photo', disabled: true }).waitFor();
  await chat.ana.click('Next photo');
  await viewer.getByAltText('second').waitFor();
  await page.keyboard.press('ArrowRight');
  await viewer.getByAltText('third').waitFor();
  await viewer.getByText('2 of 2').waitFor();
  await album.delete();
  await viewer.waitFor({ state: 'detached' });
});

test('the_viewer_zooms_by_wheel_keys_pinch_and_double_tap', async () => {
  const page = await chat.open('Zoom');
  await chat.send('', ...photos('first', 'second'));
  await chat.ana.click('Photo: first');
  const shown = page.getByRole('dialog').getByAltText('first');
  await until(() => hasWidth(shown, 480));
  const expectView = (scale: number, x: number) =>
    until(async () => {
      const matrix = await shown.evaluate(({ style }) => new DOMMatrix(style.transform).toJSON() as DOMMatrix);
      return Math.abs(matrix.a - scale) < 0.01 && Math.abs(matrix.e - x) < 2;
    });
  const session = await page.context().newCDPSession(page);
  let timestamp = Date.now() / 1_000; // Explicit times keep a double tap quick on a slow machine.
  // Each step lists the horizontal position of every finger.
  const touch = async (...steps: number[][]): Promise<void> => {
    for (const [i, fingers] of [...steps, []].entries()) {
      const type = i === 0 ? 'touchStart' : i < steps.length ? 'touchMove' : 'touchEnd';
      const touchPoints = fingers.map((x, id) => ({ x, y: 400, id }));
      await session.send('Input.dispatchTouchEvent', { type, touchPoints, timestamp: (timestamp += 0.05) });
    }
  };

  await page.mouse.move(740, 400);
  await page.mouse.wheel(0, -300);
  await expectView(2, -100); // The point under the pointer stays in place.
  await page.keyboard.press('0');
  await page.keyboard.press('+');
  await expectView(1.5, 0);
  await touch([540, 740], [440, 840]);
  await expectView(3, 0);
  await touch([640], [440]);
  await expectView(3, -200);
  for (const scale of [1, 2.5, 1]) {
    await touch([640]);
    await touch([640]);
    await expectView(scale, 0);
  }
  await touch([640], [440]);
  await page.getByRole('dialog').getByAltText('second').waitFor();
});
