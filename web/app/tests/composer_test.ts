// Nothing that the user writes, attaches or records is lost or sent to the wrong place.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { until } from './people.js';
import { ana, page, scene, server } from './scene_fixture.js';

test('a_draft_keeps_its_reply_file_and_edit_across_a_reload', async () => {
  await ana.write('a tpyo');
  await scene.betoGets('a tpyo');
  const asked = await scene.direct.send('the invoice?').until('accepted');
  await ana.choose('the invoice?', 'Reply');
  await scene.attach('invoice.txt', 'twelve chairs');
  await ana.field.fill('here it is');
  await ana.choose('a tpyo', 'Edit');
  await ana.field.fill('a typo');
  await until(() => scene.stores('twelve chairs'));
  await page.reload();
  await ana.click('Save');
  await scene.betoGets('a typo');
  await ana.click('Send');
  const { replyTo, files } = await scene.betoGets('here it is');
  assert.equal(replyTo, asked.number);
  assert.equal(new TextDecoder().decode(await files[0]?.bytes()), 'twelve chairs');
  // The sent file moves from the drafts to the cache.
  await until(() => page.evaluate(async () => (await (await caches.open('draft files')).keys()).length === 0));
});

test('a_reply_begun_during_an_edit_asks_and_leaves_the_message_alone', async () => {
  await ana.choose('a typo', 'Edit');
  await ana.field.fill('overwritten');
  await ana.choose('hello', 'Reply');
  await ana.isAccessible('a confirmation', 'dialog');
  await ana.confirm('Discard');
  await ana.write('at six');
  assert.equal((await scene.betoGets('at six')).replyTo, 1);
  await ana.sees('a typo');
});

test('the_enter_of_an_input_method_sends_nothing', async () => {
  await ana.field.fill('明日');
  await ana.field.dispatchEvent('keydown', { key: 'Enter', keyCode: 229 });
  assert.equal(await ana.field.inputValue(), '明日');
  await ana.field.clear();
});

test('a_recorded_reply_survives_another_chat_and_a_reload', async () => {
  await ana.choose('a typo', 'Reply');
  await ana.click('Record voice message');
  await page.getByRole('timer').filter({ hasNotText: '0:00' }).waitFor();
  await page.locator('.quote').first().click();
  assert.ok(await page.getByRole('timer').isVisible());
  await scene.open('Choir');
  await scene.row('Draft: Voice message').click();
  await page.locator('.recorder').getByRole('button', { name: 'Play' }).waitFor();
  await until(() => scene.stores('OpusHead'));
  await page.reload();
  await ana.click('Send');
  const { files, replyTo } = await scene.betoGets('');
  assert.equal(replyTo, 2);
  assert.ok(Buffer.from((await files[0]?.bytes()) ?? []).includes('OpusHead'));
});

test('a_file_that_may_reveal_a_location_waits_for_consent', async () => {
  await scene.attach('broken.jpg', Buffer.from('ffd8ffe1ffff457869660000', 'hex'), 'image/jpeg');
  await page.getByText('May reveal your location').waitFor();
  await ana.write('my garden');
  await ana.confirm('Cancel');
  await ana.click('Retry');
  assert.ok(!scene.received.some(({ text }) => text === 'my garden'));
  await ana.confirm('Send anyway');
  await scene.betoGets('my garden');
});

test('another_tab_shares_the_draft_and_sends_in_order_what_a_closed_tab_left', async () => {
  const tab = await page.context().newPage();
  await tab.goto(`${server.url}/#@beto`);
  const field = tab.getByRole('textbox', { name: 'Message' });
  await field.fill('first');
  await until(async () => (await ana.field.inputValue()) === 'first');
  await tab.evaluate(() => void (Cache.prototype.matchAll = () => new Promise(() => undefined)));
  await scene.attach('slow.txt', 'slow content');
  await until(() => scene.stores('slow content'));
  await tab.getByText('slow.txt').waitFor();
  await field.press('Enter');
  await field.fill('second, @beto');
  await field.press('Enter');
  await page.locator('.unsent li').nth(1).waitFor();
  await tab.close();
  assert.deepEqual((await scene.betoGets('second, @beto')).mentions, [scene.beto.me.id]);
  assert.deepEqual(
    scene.received.slice(-3).map(({ text }) => text),
    ['my garden', 'first', 'second, @beto'],
  );
});

test('a_draft_that_cannot_be_stored_warns_and_can_still_be_sent', async () => {
  await page.evaluate(() => {
    for (let length = 2 ** 23; length >= 1; length /= 2) {
      try {
        localStorage.setItem(`filler ${String(length)}`, 'x'.repeat(length));
      } catch {
        // The next filler is half as large.
      }
    }
  });
  const text = 'no room'.repeat(400); // more than the previous test's draft frees when it is deleted
  await ana.write(text);
  await ana.isTold('can’t save this draft');
  await scene.betoGets(text);
  await page.evaluate(() => {
    for (const key of Object.keys(localStorage)) if (key.startsWith('filler ')) localStorage.removeItem(key);
  });
});

test('a_rejected_message_a_poll_and_a_draft_to_somebody_new_survive_reloads', async () => {
  await server.register('carla');
  await ana.find('@carla');
  await page.getByRole('region', { name: 'carla' }).waitFor();
  await ana.click('Attach');
  await ana.click('Poll');
  await page.getByLabel('Question').fill('When?');
  await ana.click('Close');
  await scene.open('Choir');
  await page.context().setOffline(true);
  await page.reload();
  await scene.choir.remove('ana');
  await scene.attach('score.txt', 'do re mi');
  await ana.write('too late');
  await ana.seesTick('too late', 'sending');
  await until(() => scene.stores('"isStored":true'));
  await page.goto('about:blank');
  await page.context().setOffline(false);
  await page.goto(server.url);
  await page.locator('.refusals').waitFor(); // It moves the rows below it, which would lose a click in progress.
  await scene.row('Not sent').click();
  await page.getByText('You are no longer a member of this group.').waitFor();
  assert.equal(await ana.field.count(), 0);
  await ana.isAccessible('an unsent message', '.unsent');
  await scene.choir.add('ana');
  await ana.field.waitFor(); // The composer moves the buttons above it.
  await ana.click('Move to draft');
  await ana.click('Send');
  assert.equal((await scene.betoGets('too late')).files[0]?.name, 'score.txt');
  await scene.open('carla');
  await ana.click('Attach');
  await ana.click('Poll');
  assert.equal(await page.getByLabel('Question').inputValue(), 'When?');
});
