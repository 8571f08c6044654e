// Cropping, rotating and the size of sent photos. The tests inspect the bytes that the recipient gets.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import type { SharedFile } from '@chasqui/client';

import {
  cameraPhoto,
  cornerColours,
  detailedPhoto,
  location,
  photo,
  pixelsOf,
  screenshot,
  video,
} from './media_files.js';
import { until } from './people.js';
import { ana, page, scene } from './scene_fixture.js';
import { checkScreens } from './screens.js';

const small = cameraPhoto('jpg', 320, 200); // Upright, it is 200 × 320, red above and blue below.
const sizeOf = ({ width, height }: SharedFile): string => `${width}x${height}`;
const attach = (data: Buffer): Promise<void> => scene.attach('a.jpg', data, 'image/jpeg');
const storedFiles = (count: number): Promise<boolean> =>
  until(() =>
    page.evaluate(async (wanted) => {
      const keys = await Promise.all((await caches.keys()).map(async (name) => (await caches.open(name)).keys()));
      return keys.flat().filter(({ url }) => url.includes('/drafts/')).length === wanted;
    }, count),
  );

async function send(): Promise<SharedFile> {
  const before = scene.received.length;
  await page.getByRole('button', { name: 'Send', exact: true }).last().click();
  return until(() => scene.received[before]?.files[0]);
}
async function openEditor(): Promise<void> {
  if (await page.locator('.review').isHidden()) await page.locator('.tray-preview').first().click();
  await page.locator('.review .is-crop').click();
  await page.locator('.crop-area').waitFor();
}
async function pressOn(edge: string, key: string, times = 1): Promise<void> {
  for (let i = 0; i < times; i++) await page.locator(`[data-edges=${edge}]`).press(key);
}
// Returns the left, top, right and bottom edge in percent.
function selection(): Promise<number[]> {
  return page.locator('.crop-area [role=slider]').evaluateAll((all) => all.map((one) => Number(one.ariaValueNow)));
}

test('nothing_that_was_cropped_away_leaves_even_after_a_reload', async () => {
  await attach(Buffer.concat([small, small])); // Cameras append a preview in this way.
  await page.getByLabel('Send at full size').check();
  await openEditor();
  await pressOn('bottom', 'Shift+ArrowUp', 6);
  await ana.click('Rotate left');
  await ana.click('Done');
  await storedFiles(2);
  await page.reload();
  const file = await send();
  const bytes = Buffer.from(await file.bytes());
  assert.equal(sizeOf(file), '128x200');
  assert.deepEqual(cornerColours(bytes), ['red', 'red']);
  for (const image of [bytes, Buffer.from(file.preview)]) {
    assert(
      pixelsOf(image).every((value, i) => i % 3 !== 2 || value < 60),
      'a blue pixel has left',
    );
    assert.equal(image.lastIndexOf('ffd8ff', undefined, 'hex'), 0, 'a second image has left');
    assert(!image.includes(location));
  }
  await storedFiles(0);
});

test('a_blurred_area_turns_with_the_photo_and_is_in_no_version_that_leaves', async () => {
  await attach(detailedPhoto(1));
  await openEditor();
  await ana.click('Blur an area');
  await pressOn('left', 'Home');
  await pressOn('top', 'Home');
  await ana.click('Rotate left');
  await ana.click('Done');
  await page.reload();
  const file = await send();
  assert.equal(sizeOf(file), '1500x2000');
  for (const version of [file, file.rendition ?? assert.fail()]) {
    const pixels = pixelsOf(await version.bytes());
    const width = Math.round(Math.sqrt((pixels.length / 3) * 0.75));
    // The mean difference between neighbours, in the left half of the row at that share of the height.
    const detail = (share: number): number => {
      const row = pixels.subarray(Math.floor((pixels.length / 3 / width) * share) * width * 3).subarray(0, width * 1.5);
      return row.reduce((sum, value, i) => sum + Math.abs(value - (row[i + 3] ?? value)), 0) / row.length;
    };
    assert.ok(detail(0.72) < detail(0.1) / 10, `${String(detail(0.72))} against ${String(detail(0.1))}`);
  }
});

test('a_rotated_png_stays_a_png', async () => {
  await scene.attach('a.png', cameraPhoto('png', 320, 200), 'image/png');
  await openEditor();
  await ana.click('Rotate left');
  await ana.click('Rotate left');
  await ana.click('Done');
  const file = await send();
  assert.deepEqual([file.name, file.type], ['a.png', 'image/png']);
  assert.deepEqual(cornerColours(await file.bytes()), ['blue', 'red']);
});

test('a_crop_follows_a_finger_and_can_be_cancelled_resumed_and_reset', async () => {
  await attach(small);
  await openEditor();
  const session = await page.context().newCDPSession(page);
  const box = await page.locator('.crop-area').boundingBox();
  assert(box);
  const drag = async (from: number, to: number, expected: number[]): Promise<void> => {
    const at = (part: number) => [{ x: box.x + part * box.width, y: box.y + part * box.height }];
    await session.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: at(from) });
    await session.send('Input.dispatchTouchEvent', { type: 'touchMove', touchPoints: at(to) });
    await until(async () => (await selection()).join() === expected.join());
    await session.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
  };
  await drag(0, 0.5, [50, 50, 100, 100]);
  await drag(0.75, 0, [0, 0, 50, 50]);
  await ana.click('Done');
  await openEditor();
  await pressOn('left', 'End');
  assert.deepEqual(await selection(), [48, 0, 50, 50]);
  await page.keyboard.press('Escape');
  await openEditor();
  assert.deepEqual(await selection(), [0, 0, 50, 50]);
  await ana.click('Reset');
  await ana.click('Done');
  await storedFiles(1);
  assert.equal(sizeOf(await send()), '200x320');
});

test('a_crop_that_cannot_be_rendered_stays_open_and_a_removed_photo_is_erased', async () => {
  await attach(small);
  await openEditor();
  await ana.click('Rotate left');
  await page.evaluate(`globalThis.read = CanvasRenderingContext2D.prototype.getImageData;
    CanvasRenderingContext2D.prototype.getImageData = () => new ImageData(8, 8); 0`);
  await ana.click('Done');
  await page.locator('.photo-editor').getByText('Allow canvas access').waitFor();
  await page.evaluate('CanvasRenderingContext2D.prototype.getImageData = read; 0');
  await ana.click('Done');
  await storedFiles(2);
  await page.locator('.review').getByRole('button', { name: 'Remove' }).click();
  await storedFiles(0);
});

test('a_full_size_photo_keeps_its_pixels_and_orientation_but_not_its_location', async () => {
  const original = cameraPhoto('jpg', 3200, 1800);
  await attach(original);
  await page.getByLabel('Send at full size').check();
  const file = await send();
  const bytes = Buffer.from(await file.bytes());
  assert.equal(sizeOf(file), '1800x3200');
  assert(original.includes(location) && !bytes.includes(location));
  assert(pixelsOf(bytes).equals(pixelsOf(original)));
  assert.deepEqual(cornerColours(bytes), ['red', 'blue']);
});

test('a_long_screenshot_keeps_its_width_and_can_be_read_in_the_viewer', async () => {
  await scene.attach('long.jpg', screenshot('1080x7000'), 'image/jpeg');
  assert.equal(sizeOf(await send()), '1080x7000');
  await ana.click('Photo: long.jpg');
  const image = page.locator('dialog img[alt="long.jpg"]');
  await until(() => image.evaluate(({ naturalWidth }: HTMLImageElement) => naturalWidth === 1080));
  const stage = (await page.locator('.lightbox-stage').boundingBox()) ?? assert.fail();
  const isScrolledBy = (px: number) =>
    until(async () => {
      const { y, height } = (await image.boundingBox()) ?? assert.fail();
      return Math.abs(stage.y - y - px) < 5 && Math.abs(height - (7000 * 720) / 1080) < 20;
    });
  await isScrolledBy(0);
  await ana.picture('tall_image');
  await page.mouse.move(500, 400);
  await page.mouse.wheel(0, 300);
  await isScrolledBy(300);
  await page.mouse.down();
  await page.mouse.move(500, 200);
  await page.mouse.up();
  await isScrolledBy(500);
  await ana.click('Close');
});

test('the_chat_list_counts_photos_and_videos', async () => {
  const picture = { data: small, name: 'a.jpg' };
  const lastFiles = {
    '3 photos': picture,
    '2 photos and 1 video': { data: video('mp4', 1), name: 'a.mp4' },
    '3 files': { data: Buffer.from('text'), name: 'a.txt' },
  };
  for (const [line, last] of Object.entries(lastFiles)) {
    await scene.choir.send('', { files: [picture, picture, last] }).until('accepted');
    await scene.row(line).waitFor();
  }
});

test('the_editor_is_accessible', async () => {
  await scene.open('Choir');
  await attach(photo());
  await storedFiles(1);
  await checkScreens(ana, async ({ check }) => {
    await page.locator('.tray img').waitFor();
    await page.locator('.messages[aria-busy=false] .bubble').first().waitFor();
    await check('photo_tray', '.composer');
    await openEditor();
    await pressOn('bottom', 'Shift+ArrowUp');
    await pressOn('left', 'Shift+ArrowRight', 2);
    assert.deepEqual(await selection(), [20, 0, 100, 90]);
    await page.locator('.media-button.is-blur').click();
    await check('photo_editor', '.photo-editor');
    await page.keyboard.press('Escape');
    await check('photo_review', '.review');
  });
});
