// A name and its username share a line that is too short for both.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { page, scene, server } from './scene_fixture.js';

// Two members share the name, so that the chat list adds the username. Returns the name's and the username's layout.
async function preview(name: string, handle: string): Promise<{ width: number; isCut: boolean }[]> {
  await page.setViewportSize({ width: 1000, height: 600 });
  for (const one of [`${handle}2`, handle]) {
    const account = await server.register(one);
    await account.setProfile({ name });
    await account.join(await scene.choir.createLink());
    await (await account.conversation(scene.choir.id)).send('Where is my order?').until('accepted');
  }
  const prefix = page.locator('nav .row .row-prefix', { hasText: `@${handle}:` });
  await prefix.waitFor();
  return prefix
    .locator('> *')
    .evaluateAll((all) => all.map((one) => ({ width: one.clientWidth, isCut: one.scrollWidth > one.clientWidth })));
}

test('a_long_username_leaves_room_for_the_name', async () => {
  const [name, username] = await preview('Visitor', 'guest_ec6b489152dca7d5');
  assert.equal(name?.isCut, false);
  assert(username && username.width > 100);
});

test('a_long_name_is_cut_before_the_username', async () => {
  const [name, username] = await preview('Maria Fernanda de la Cruz Vega', 'fernanda_v');
  assert.deepEqual([name?.isCut, username?.isCut], [true, false]);
});

test('a_short_name_is_not_padded_and_cuts_nothing', async () => {
  const [name, username] = await preview('J', 'jota');
  assert(name && name.width < 20);
  assert.deepEqual([name.isCut, username?.isCut], [false, false]);
});
