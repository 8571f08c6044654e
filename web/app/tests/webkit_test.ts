// The main stories in Safari's engine. Its codecs here are GStreamer's, which says nothing about Apple's.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import type { Account, Group, Message } from '@chasqui/client';

import { password, Server } from '../../sdk/tests/server.js';
import { cameraPhoto, detailedPhoto, location, recording } from './media_files.js';
import { until } from './people.js';
import { WebKit } from './webkit.js';

const page = new WebKit();
const received: Message[] = [];
let server: Server;
let beto: Account;
let choir: Group;

before(async () => {
  server = await Server.start();
  await page.open(server.folder);
});
after(async () => {
  await page.close();
  await server.stop();
});

const press = (label: string): Promise<void> => page.click(`button[aria-label^="${label}"]`);
async function attach(name: string, data: Buffer): Promise<void> {
  writeFileSync(server.store(name), data);
  await page.type('.composer input[type=file]', server.store(name));
  await page.expect('.tray img');
}
async function send(): Promise<Message> {
  const count = received.length;
  await page.click('.composer .send');
  return until(() => received[count]);
}

test('a_user_signs_up_chats_and_searches', async () => {
  await page.goTo(server.url);
  await page.type('input[autocomplete=username]', 'ana');
  await page.type('input[type=password]', password);
  await page.click('form .main');
  await page.expect('input[type=search]');
  beto = await server.register('beto');
  beto.on('message', (message) => message.isMine || received.push(message));
  choir = await beto.createGroup({ title: 'Choir', members: ['ana'] });
  await choir.send('Rehearsal at eight').until('delivered');
  await page.type('input[type=search]', 'rehears');
  await page.click('.found .row:has(mark)');
  await page.reads('.bubble', 'Rehearsal at eight');
  await page.type('.composer textarea', 'I will be there');
  assert.equal((await send()).text, 'I will be there');
  assert.equal(await page.run('return document.activeElement.tagName'), 'TEXTAREA');
});

test('a_photo_is_edited_and_leaves_without_its_location', async () => {
  await attach('turned.jpg', cameraPhoto('jpg', 3200, 1600));
  for (const label of ['Enlarge', 'Edit photo', 'Rotate left', 'Blur']) await press(label);
  await page.click('.photo-editor .main');
  await page.click('.review [aria-label=Close]');
  const file = (await send()).files[0] ?? assert.fail();
  assert.equal(file.width, 2 * file.height);
  assert.ok(!Buffer.from(await file.bytes()).includes(location));
});

test('a_photo_gets_a_rendition_and_a_reaction_in_the_viewer', async () => {
  await attach('detailed.jpg', detailedPhoto(1));
  const message = await send();
  assert.ok(((await message.files[0]?.rendition?.bytes())?.length ?? Infinity) <= 56_000);
  await press('Photo: detailed.jpg');
  await page.click('.viewer-react');
  await page.click('.of-viewer .signs button');
  await until(() => message.reactions[0]?.text === '👍');
  await page.click('.lightbox [aria-label=Close]');
});

test('a_voice_message_from_chromium_plays', async () => {
  await choir
    .send('', { files: [{ name: 'Voice message.webm', type: 'audio/webm', data: recording(5) }] })
    .until('accepted');
  await page.click('.audio-player .is-play');
  await page.expect<HTMLInputElement>('.waveform input', (slider) => Number(slider.value) > 0.5);
});

test('a_recording_of_over_a_minute_is_sent_and_plays', async () => {
  await press('Record');
  await page.reads('[role=timer]', '0:0');
  await sleep(60_000);
  await page.expect('[role=timer]', (timer) => /1:(0[3-9]|[1-5])/.test(timer.textContent));
  const file = (await send()).files[0] ?? assert.fail();
  assert.ok(file.durationMs > 60_000 && (await file.bytes()).length > 20_000);
  await page.click('.is-mine .audio-player .is-play');
  await page.expect<HTMLInputElement>(
    '.is-mine .waveform input',
    ({ value, max }) => Number(value) > 0.5 && Number(max) > 60,
  );
});

test('messages_photos_and_an_unsent_message_survive_an_offline_reload', async () => {
  await page.run('return navigator.serviceWorker.ready.then(() => true)');
  await server.kill();
  await page.type('.composer textarea', 'written offline');
  await page.click('.composer .send');
  await page.reload();
  await page.reads('.bubble', 'written offline');
  await press('Photo: detailed.jpg');
  await page.expect<HTMLImageElement>('.lightbox img', (image) => image.naturalWidth === 2_000);
  await page.click('.lightbox [aria-label=Close]');
  await server.start();
  await page.run("dispatchEvent(new Event('online'))");
  await until(() => received.find(({ text }) => text === 'written offline'));
});
