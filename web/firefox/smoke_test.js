// The web client's main flows in Firefox, with and without fingerprinting protection. Playwright needs its own build of
// Firefox, so this test drives Debian's build with Puppeteer over WebDriver BiDi.
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';

import { end } from '../../tests/harness/node/processes.mjs';
import { cameraPhoto, cornerColours, location, video } from '../app/tests/media_files.js';
import { installMediaProbe } from '../app/tests/media_probe.js';
import { until } from '../app/tests/people.js';
import { password, Server } from '../sdk/tests/server.js';
import { launchFirefox, startSpeaker } from './firefox.js';

for (const resistsFingerprinting of [false, true]) {
  const mode = resistsFingerprinting ? 'resist_fingerprinting' : 'default';
  describe(`firefox_${mode}`, { timeout: 300_000 }, () => {
    const errors = [];
    let server, speaker, browser, page, beto, group;

    const press = (label) => page.locator(`button[aria-label^="${label}"]`).click();
    const expect = (selector, predicate) => until(() => page.$eval(selector, predicate).catch(() => false));
    const choose = async (area, name, data) => {
      writeFileSync(join(server.folder, name), data);
      await (await page.waitForSelector(`${area} input[type=file]`)).uploadFile(join(server.folder, name));
    };
    // Presses Send, and returns the message as the other user receives it.
    const send = async () => {
      const count = (await group.history()).length;
      await press('Send');
      return until(async () => (await group.history())[count]);
    };
    const sendFile = async (name, data) => {
      assert(data.includes(location));
      await choose('main', name, data);
      const [file] = (await send()).files;
      assert(!Buffer.from(await file.bytes()).includes(location));
      assert.equal(file.preview.length === 0, resistsFingerprinting, 'only a readable canvas yields a thumbnail');
      return file;
    };

    before(async () => {
      server = await Server.start();
      const socket = join(server.folder, 'speaker');
      speaker = startSpeaker(server.folder, socket);
      await until(() => existsSync(socket));
      browser = await launchFirefox(socket, { 'privacy.resistFingerprinting': resistsFingerprinting });
      page = await browser.newPage();
      await page.evaluateOnNewDocument(installMediaProbe);
      page.on('pageerror', (error) => errors.push(String(error)));
    });
    after(async () => {
      await browser?.close();
      await end(speaker, 'SIGKILL');
      await server.stop();
    });

    test('a_user_signs_up_and_chats', async () => {
      await page.goto(server.url);
      await page.locator('input[autocomplete=username]').fill('ana');
      await page.locator('input[type=password]').fill(password);
      await page.keyboard.press('Enter');
      await page.waitForSelector('input[type=search]');
      beto = await server.register('beto');
      group = await beto.createGroup({ title: 'Choir', members: ['ana'] });
      await group.send('Hello').until('delivered');
      await page.locator('nav ::-p-text(Choir)').click();
      await page.waitForSelector('.bubble ::-p-text(Hello)');
      await page.type('main textarea', 'Hello from Firefox');
      assert.equal((await send()).text, 'Hello from Firefox');
    });

    test('a_photo_arrives_intact_and_opens_in_the_viewer', async () => {
      const file = await sendFile('photo.jpg', cameraPhoto('jpg', 3200, 1600));
      assert.equal(file.height, 2 * file.width);
      assert.deepEqual(cornerColours(await file.bytes()), ['red', 'blue']);
      await press('Photo: photo.jpg');
      await expect('dialog img[alt="photo.jpg"]', (image) => image.naturalHeight > image.naturalWidth);
      await press('Zoom in');
      await expect('dialog img', (image) => image.style.transform.includes('scale(1.5)'));
      await press('Close');
    });

    test('a_photo_is_rotated_only_on_a_readable_canvas', async () => {
      await choose('main', 'turned.jpg', cameraPhoto('jpg', 320, 200));
      for (const label of ['Enlarge', 'Edit photo', 'Rotate left', 'Rotate left']) await press(label);
      await expect('.crop-area', (area) => area.clientHeight > area.clientWidth);
      await page.locator('.photo-editor .main').click();
      if (resistsFingerprinting) {
        await page.waitForSelector('.photo-editor ::-p-text(Allow canvas access)');
        await page.locator('.photo-editor [aria-label=Close]').click();
      }
      await page.locator('.review [aria-label=Close]').click();
      const [file] = (await send()).files;
      assert.equal(cornerColours(await file.bytes())[0], resistsFingerprinting ? 'red' : 'blue');
    });

    test('a_video_is_sent_and_plays', async () => {
      await sendFile('hills.mov', video('mov', 3));
      await press('Play video');
      await expect('video', (player) => player.currentTime > 0.5);
    });

    test('a_voice_message_is_recorded_with_a_pause_and_plays_from_the_middle', async () => {
      await press('Record');
      await expect('[role=timer]', (timer) => !/0:0[01]/.test(timer.textContent));
      await press('Pause recording');
      await page.waitForSelector('.recorder [style*="--level: 1;"]');
      await page.locator('.recorder .is-play').click();
      await expect('.recorder audio', (player) => player.paused && player.played.length > 0);
      await press('Resume recording');
      await expect('[role=timer]', (timer) => !/0:0[0-3]/.test(timer.textContent));
      await press('Pause recording');
      assert.match((await send()).files[0].type, /^audio\//);
      await page.waitForSelector('.waveform [style*="--level: 1;"]');
      await page.locator('.waveform input').click();
      await expect('.waveform input', (slider) => slider.max > 3.5 && slider.value > 1);
      await page.locator('.audio-player .is-play').click();
      const sound = await until(() => page.evaluate('mediaProbe.read().playing[0]'));
      assert(sound.positionS > 1);
      const folder = process.env.CHASQUI_PICTURES;
      if (folder) await page.screenshot({ path: join(folder, `firefox_${mode}.png`) });
    });

    test('a_profile_photo_arrives_intact', async () => {
      await press('Settings');
      if (resistsFingerprinting) {
        await choose('dialog', 'large.jpg', cameraPhoto('jpg', 3200, 1600));
        await page.waitForSelector('::-p-text(Allow canvas access)');
      }
      await choose('dialog', 'face.jpg', cameraPhoto('jpg', 320, 200));
      await page.waitForSelector('.profile img');
      const { picture } = await beto.profile((await beto.conversation('ana')).other);
      assert(!Buffer.from(picture).includes(location));
      assert.deepEqual(cornerColours(picture), [resistsFingerprinting ? 'red' : 'sRGB red', 'blue']);
      await press('Close');
    });

    test('messages_open_while_the_server_is_down', async () => {
      assert.deepEqual(errors, []);
      await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
      await server.kill();
      await page.reload();
      await page.waitForSelector('.bubble ::-p-text(Hello from Firefox)');
    });
  });
}
