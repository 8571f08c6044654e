// The web client shows that the other user of a chat is suspended or deleted.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { ana, page, server } from './scene_fixture.js';

test('a_chat_shows_a_suspension_until_it_ends_and_takes_no_message_after_a_deletion', async () => {
  const notice = page.getByText('This account is suspended.');
  await server.admin('POST', '/v1/admin/users/beto/suspend', {});
  await notice.waitFor();
  await page.locator('nav .row').getByText('Suspended', { exact: true }).waitFor();
  await page.setViewportSize({ width: 360, height: 600 });
  await page.locator('.head').getByText('Suspended', { exact: true }).waitFor();
  assert.ok(await page.locator('.head-title').evaluate((title) => title.scrollWidth <= title.clientWidth));
  await ana.picture('suspended');

  await server.admin('POST', '/v1/admin/users/beto/restore', {});
  await ana.write('Welcome back');
  await notice.waitFor({ state: 'detached' });

  await server.admin('DELETE', '/v1/admin/users/beto');
  await page.reload();
  await page.getByText('This account has been deleted').waitFor();
  assert.equal(await page.locator('.composer').count(), 0);
});
