// The admin console's sections for reports, bots and retention.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import type { Locator } from 'playwright-core';

import { sendMessage } from './admin_driver.js';
import { admin, ana, beto, markup, page, receiver, server } from './admin_fixture.js';
import { photo, recording, video } from './media_files.js';
import { until } from './people.js';

const card = (hasText: string): Locator => page.getByRole('article').filter({ hasText });

async function messageAt(conversation: string, seq: number): Promise<{ text?: string; is_erased: boolean }> {
  return beto.api.call('GET', `/v1/conversations/${conversation}/messages/${seq}`);
}

// Runs the command that the dialog of a secret suggests.
async function runExample(): Promise<string> {
  await admin.dialog.getByText('Try it with curl').click();
  return execSync(await admin.dialog.locator('pre').innerText(), { encoding: 'utf8', stdio: 'pipe' });
}

test('a_report_shows_its_text_verbatim_and_its_files_on_request', async () => {
  const eva = await server.register('eva');
  await beto.api.call('POST', '/v1/messages', { body: { to: 'eva', text: 'not reported' } });
  const files = [
    { data: photo(), name: 'hills.jpg', rendition: new Blob([new Uint8Array(photo('240x160', 90))]) },
    { data: video('mp4', 1), name: 'clip.mp4' },
    { data: recording(1), name: 'voice.webm', type: 'audio/webm' },
    { data: Buffer.from(markup), name: 'page.html', type: 'text/html' },
  ];
  await (await eva.conversation('beto')).send(markup, { files }).until('accepted');
  await eva.api.call('POST', '/v1/messages', { body: { to: 'beto', text: `rude ${'o'.repeat(200)}` } });
  await eva.api.call('PATCH', '/v1/conversations/beto/messages/3', { body: { text: 'polite' } });
  for (const body of [
    { conversation: 'eva', seq: 2 },
    { conversation: 'eva', seq: 3, reason: 'Insults' },
    { user: 'eva', reason: markup },
  ])
    await beto.api.call('POST', '/v1/reports', { body });

  await admin.open('Reports');
  await admin.shows('3 open', page.getByRole('navigation'));
  await admin.shows(markup, card('hills.jpg'));
  await admin.shows(markup, card('Report about @eva'));
  await admin.shows(/polite.*Before it was edited.*rude/, card('Insults'));
  assert.equal(await page.locator('main img').count(), 0);
  for (const name of ['hills.jpg', 'clip.mp4', 'voice.webm']) await ana.click(`Show ${name}`);
  await until(() => page.getByAltText('hills.jpg').evaluate((image: HTMLImageElement) => image.naturalWidth === 480));
  await ana.click('Show Small version of hills.jpg');
  await until(() =>
    page.getByAltText('Small version').evaluate((image: HTMLImageElement) => image.naturalWidth === 240),
  );
  for (const tag of ['video', 'audio'])
    await until(() => page.locator(tag).evaluate((player: HTMLMediaElement) => player.readyState > 0));
  const [download] = await Promise.all([page.waitForEvent('download'), ana.click('Download page.html')]);
  assert.equal(download.suggestedFilename(), 'page.html');
  assert.equal(readFileSync(await download.path(), 'utf8'), markup);
  await admin.checkView('reports');

  // "Open link in new tab" also downloads the file instead of rendering it.
  const href = await page.getByRole('link', { name: 'Download page.html' }).getAttribute('href');
  const tab = await page.context().newPage();
  await assert.rejects(tab.goto(String(href)), /Download is starting|ERR_ABORTED/);
  await tab.close();
});

test('reports_are_resolved_by_dismissing_deleting_or_suspending', async () => {
  const isSuspended = async (): Promise<boolean> =>
    (await server.admin<{ is_suspended: boolean }>('GET', '/v1/admin/users/eva')).is_suspended;
  await admin.act('Dismiss', {}, card('hills.jpg'));
  await admin.act('Delete message', {}, card('Insults'));
  assert.equal((await messageAt('eva', 2)).is_erased, false);
  assert.equal((await messageAt('eva', 3)).is_erased, true);
  assert.equal(await isSuspended(), false);
  await admin.act('Suspend user', {}, card('Report about'));
  assert.equal(await isSuspended(), true);
  await admin.shows('No open reports.');

  await beto.api.call('POST', '/v1/reports', { body: { conversation: 'eva', seq: 2 } });
  await ana.click('Refresh');
  await admin.act('Delete message', { 'Also suspend': true });
  await ana.click('Resolved');
  await admin.shows(/deleted, user suspended by @ana.*User suspended by.*Message deleted by.*Dismissed by/);
});

test('retention_is_set_after_a_preview_of_all_pages', async () => {
  const path = '/v1/admin/retention';
  const files = [{ data: Buffer.alloc(1500), name: 'old.bin' }];
  await (await beto.conversation('ana')).send('', { files }).until('accepted');
  await admin.open('Retention');
  await admin.shows('kept forever');
  await page.getByLabel('Days to keep').fill('30');
  await ana.click('Preview');
  await admin.shows('0 messages and 0 files', admin.dialog);
  await ana.click('Cancel');
  assert.deepEqual(await server.admin('GET', path), { period_s: 0 });

  // A test has no day-old messages, and too few for a second page. The preview for 1 second is served twice instead.
  const counts = await until(async () => {
    const preview = await server.admin<{ files: number }>('GET', `${path}/preview?period_s=1`);
    return preview.files === 1 && preview;
  });
  await page.route(/preview\?period_s=2592000$/, (route) => route.fulfill({ json: { ...counts, next_cursor: 'ab' } }));
  await page.route(/preview\?period_s=2592000&cursor=ab$/, (route) => route.fulfill({ json: counts }));
  await admin.checkView('retention');
  await ana.click('Preview');
  await admin.shows('4 messages and 2 files (3 kB)', admin.dialog);
  await page.unrouteAll();
  await admin.submit();
  await admin.shows('erased after 30 days');
  assert.deepEqual(await server.admin('GET', path), { period_s: 30 * 86_400 });
  await admin.act('Turn off retention');
  await admin.shows('kept forever');
});

test('a_new_period_keeps_erasing_on_devices_or_says_that_it_stops', async () => {
  const path = '/v1/admin/retention';
  await server.admin('PUT', path, { period_s: 90 * 86_400, erase_on_clients: true, confirm_erase_on_clients: true });
  await page.reload();
  await page.getByLabel('Days to keep').fill('60');
  await admin.act('Preview');
  assert.deepEqual(await server.admin('GET', path), { period_s: 60 * 86_400, erase_on_clients: true });
  await page.getByLabel('Also erase').uncheck();
  await ana.click('Preview');
  await admin.shows('devices will stop erasing', admin.dialog);
  await ana.click('Cancel');
  await admin.act('Turn off retention');
});

test('a_bot_token_has_the_selected_scopes_until_it_is_revoked', async () => {
  await admin.open('Bots');
  await admin.act('Create bot', { Username: 'alerts', 'Display name': 'Alerts' });
  await ana.click('Create token');
  await admin.submit({ Name: markup });
  await admin.shows('select at least one', admin.dialog.getByRole('alert'));
  await admin.checkView('token');
  await admin.submit({ 'messages:write': true, files: true });
  assert.match(await runExample(), /"handle":"alerts"/);
  await admin.checkView('secret');
  const token = await admin.copySecret();
  await admin.shows(/^filesmessages:write$/, admin.row(markup).locator('.pills'));
  assert.equal((await sendMessage(server, token, 'beto')).status, 201);
  await admin.act(`Revoke ${markup}`);
  assert.equal((await sendMessage(server, token, 'beto')).status, 401);
});

test('an_incoming_webhook_posts_to_a_person_or_a_group', async () => {
  const post = async (url: string): Promise<number> =>
    (await fetch(url, { method: 'POST', body: '{"text": "disk full"}' })).status;
  const group = await beto.createGroup({ title: markup, members: ['ana', 'alerts'] });
  await admin.act('Create incoming webhook', { Name: 'Pager', Username: '@beto' });
  assert.equal(await runExample(), 'ok');
  const url = await admin.copySecret();
  await admin.shows('@beto', admin.row('Pager'));
  assert.equal((await messageAt('alerts', 2)).text, 'Hello');
  await admin.act('Revoke Pager');
  assert.equal(await post(url), 401);

  await ana.click('Create incoming webhook');
  await admin.dialog.getByLabel('Post to').selectOption({ label: markup });
  await admin.submit({ Name: 'Alertmanager' });
  assert.equal(await post(await admin.copySecret()), 200);
  await admin.shows(markup, admin.row('Alertmanager'));
  assert.equal((await messageAt(group.id, 2)).text, 'disk full');
});

test('an_outgoing_webhook_shows_its_last_error_and_its_recovery', async () => {
  const refreshUntil = (status: string): Promise<boolean> =>
    until(async () => {
      await Promise.all([page.waitForResponse(/admin\/users/), ana.click('Refresh')]);
      return page.getByText(status, { exact: true }).isVisible();
    });
  receiver.status = 503;
  await admin.act('Set webhook', { URL: ` ${receiver.url}/events ` });
  const secret = await admin.copySecret();
  assert.match(secret, /^whsec_/);
  await beto.api.call('POST', '/v1/messages', { body: { to: 'alerts', text: 'status?' } });
  await refreshUntil('Failing');
  await admin.act('Retry @beto');
  await beto.api.call('POST', '/v1/messages', { body: { to: 'alerts', text: 'anyone?' } });
  await admin.act('Skip @beto');
  receiver.status = 204;
  await admin.shows('503', admin.fact('Last error'));
  await admin.checkView('bot');
  await refreshUntil('Delivering');
  await admin.act('Replace webhook');
  assert.notEqual(await admin.copySecret(), secret);
  await admin.act('Remove webhook');
  await admin.shows('No outgoing webhook.');
  await admin.open('Bots');
  await admin.lists('@alerts');
});

test('a_secret_can_be_copied_by_hand_if_the_clipboard_is_unavailable', async () => {
  await page.evaluate(() => Reflect.deleteProperty(Navigator.prototype, 'clipboard')); // as on plain HTTP
  await admin.open('Invitations');
  await admin.act('Create invitation');
  await ana.click('Copy');
  await admin.shows('Copy the selected text', admin.dialog);
  assert.match(await page.evaluate(() => String(getSelection())), /^http:.*#invite=/);
});

test('a_standalone_server_shows_that_it_has_no_backup', async () => {
  await admin.open('Health');
  await admin.shows('1 of 1', admin.fact('Nodes up'));
  await admin.shows('Not configured', admin.fact('Last backup'));
});
