// Voice messages play outside their rows, follow each other, and share the speaker with everything else.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import type { Group } from '@chasqui/client';

import { takeAlerts } from './alert_probe.js';
import { ana, page, press, scene, sendVoice, uses } from './audio_fixture.js';
import { video } from './media_files.js';
import { mediaUse, pressMediaKey } from './media_probe.js';
import { intercept, until } from './people.js';
import { checkScreens } from './screens.js';

const bar = page.locator('.player-bar');
const notes = page.locator('.audio-player');
const unheard = page.getByRole('img', { name: 'Not played yet' });
const systemTitle = () => page.evaluate(() => navigator.mediaSession.metadata?.artist);
const playsBeyond = (positionS: number) =>
  until(async () => (await mediaUse(page)).playing.find((sound) => sound.positionS > positionS));

async function openGroup(title: string): Promise<Group> {
  const group = await scene.beto.createGroup({ title, members: ['ana'] });
  await scene.open(title);
  return group;
}

// Sets the browser's preference, which the page follows.
function setSavingData(saveData: boolean): Promise<void> {
  return page.evaluate(
    (value) => {
      Object.defineProperty(navigator, 'connection', { value, configurable: true });
    },
    { saveData },
  );
}

async function playAndLeave(): Promise<void> {
  await press(notes.first(), 'Play');
  await uses('audio');
  await scene.open('beto');
  await bar.waitFor();
}

test('a_voice_message_continues_in_another_chat_and_obeys_the_bar_and_the_media_keys', async () => {
  await sendVoice(await openGroup('Walk'));
  await playAndLeave();
  assert.equal(await systemTitle(), 'beto · Walk');
  await pressMediaKey(page, { action: 'seekto', seekTime: 40 });
  await press(bar, 'Speed: 1×');
  assert.equal((await playsBeyond(40)).speed, 1.5);
  await pressMediaKey(page, { action: 'pause' });
  await uses();
  await press(bar, 'Play');
  await bar.getByRole('button', { name: 'Show in chat' }).click();
  await press(notes, 'Pause');
  await uses();
  await pressMediaKey(page, { action: 'play' });
  await playsBeyond(40);
  await press(bar, 'Close player');
  await uses();
  assert.equal(await pressMediaKey(page, { action: 'play' }), false);
});

test('consecutive_messages_follow_each_other_offline_and_stay_heard_after_a_reload', async () => {
  const group = await openGroup('Story');
  await sendVoice(group, 1);
  await (await sendVoice(group, 1)).delete();
  await sendVoice(group, 1);
  await group.send('another subject').until('accepted');
  await sendVoice(group);
  await notes.getByText('1:40').waitFor();
  await until(async () => (await notes.locator('audio[src]').count()) === 3);
  assert.equal(await unheard.count(), 3);
  await page.context().setOffline(true);
  await press(notes.first(), 'Play');
  await until(async () => (await unheard.count()) === 1 && (await systemTitle()) === undefined);
  await page.context().setOffline(false);
  await page.reload();
  await notes.nth(2).locator(unheard).waitFor();
  assert.equal(await unheard.count(), 1);
});

test('playback_stops_before_the_listeners_own_reply', async () => {
  const group = await openGroup('Reply');
  await sendVoice(group, 1);
  await sendVoice(await scene.anaElsewhere.conversation(group.id));
  await notes.getByText('1:40').waitFor();
  await press(notes.first(), 'Play');
  await until(async () => (await unheard.count()) === 0 && (await systemTitle()) === undefined);
  await uses();
});

test('a_message_stops_when_it_is_deleted_or_its_chat_is_cleared', async () => {
  const group = await openGroup('Regret');
  const elsewhere = await scene.anaElsewhere.conversation(group.id);
  for (const isCleared of [false, true]) {
    await scene.open('Regret');
    const message = await sendVoice(group);
    await playAndLeave();
    await (isCleared ? elsewhere.clearChat() : message.delete());
    await bar.waitFor({ state: 'detached' });
    await uses();
    assert.equal(await systemTitle(), undefined);
  }
});

test('a_failed_download_is_reported_and_the_message_stays_unheard', async () => {
  // With the data saver, only Play downloads the file. Without it, the row does too, and retries in the background.
  // Play shares the row's download, and moves when the row's Retry button comes or goes, so the test waits for both.
  for (const isSaving of [true, false]) {
    await setSavingData(isSaving);
    const allowDownloads = await intercept(page, '**/v1/files/**', (route) => route.fulfill({ status: 403 }));
    await sendVoice(await openGroup(isSaving ? 'Tunnel' : 'Cellar'));
    if (!isSaving) await notes.getByRole('button', { name: 'Download failed. Retry' }).waitFor();
    await press(notes, 'Play');
    await ana.reads('Can’t download the audio');
    assert.equal(await unheard.count(), 1);
    await page.locator('.notice').dispatchEvent('click'); // The next round must show its own notice.
    allowDownloads();
    if (!isSaving) await notes.locator('audio[src]').waitFor({ state: 'attached' });
    await press(notes, 'Play');
    await uses('audio');
    await press(notes, 'Pause');
  }
});

test('videos_previews_alerts_and_other_tabs_take_turns', async () => {
  const group = await openGroup('Turns');
  const data = video('mp4', 60, 20);
  await sendVoice(group);
  await group.send('', { files: [{ data, name: 'hills.mp4' }] }).until('accepted');
  await press(notes, 'Play');
  await uses('audio');
  await takeAlerts(page);
  await scene.direct.send('psst').until('accepted');
  await ana.reads('psst');
  await ana.click('Play video: hills.mp4');
  await uses('video');
  assert.deepEqual(await takeAlerts(page), { banners: ['beto psst'], sounds: 0 });
  assert.equal(await pressMediaKey(page, { action: 'play' }), false, 'the keys belong to the video');
  await press(notes, 'Play');
  await uses('audio');

  await scene.attach('draft.mp4', data, 'video/mp4');
  await ana.click('Enlarge: draft.mp4');
  await page.locator('dialog video').evaluate((preview: HTMLVideoElement) => preview.play());
  await uses('video');
  await page.keyboard.press('Escape');
  await uses();

  await press(notes, 'Play');
  await uses('audio');
  const tab = await page.context().newPage();
  await tab.goto(page.url());
  await tab.locator('nav .row-title', { hasText: 'Turns' }).click();
  await press(tab.locator('.audio-player'), 'Play');
  await uses();
  await tab.close();
});

test('the_player_fits_every_screen_and_a_logout_silences_it', async () => {
  const group = await openGroup('Family');
  for (const seconds of [100, 100, 23]) await sendVoice(group, seconds);
  await press(notes.first(), 'Play');
  await uses('audio');
  await checkScreens(ana, async ({ check }) => {
    await notes.nth(1).locator('.is-play').click();
    await pressMediaKey(page, { action: 'seekto', seekTime: 30 });
    await page.keyboard.press('Escape');
    await bar.locator('.player-title').click();
    await notes.nth(2).locator('[style*="--level: 1;"]').waitFor();
    await check('player', '.player-bar, .audio-player');
  });
  await uses('audio');
  assert.ok(await page.evaluate(() => localStorage.getItem('heard voice')));
  await scene.revoke();
  await page.locator('.welcome').waitFor();
  await uses();
  assert.equal(await systemTitle(), undefined);
  assert.equal(await page.evaluate(() => localStorage.getItem('heard voice')), null);
});
