// Banners, notifications, pushes and the chat list's line for reactions. The tests share one scene and run in order.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import type { Conversation, Message } from '@chasqui/client';
import type { Browser, Locator, Page } from 'playwright-core';

import { Server } from '../../sdk/tests/server.js';
import { texts } from '../src/i18n.js';
import type { PushStatus } from '../src/push/subscription.js';
import { openBrowser, until } from './people.js';
import { PushService } from './push_service.js';
import { PushWorker, visibleNotifications } from './push_worker.js';
import { Scene } from './scene.js';
import { checkScreens } from './screens.js';

const service = new PushService();
const server = await Server.create({ 'limits.profile': 'bench' });
let browser: Browser;
let scene: Scene;
let page: Page;
let worker: PushWorker;

before(async () => {
  await service.start();
  await server.configure(service.settings);
  browser = await openBrowser();
  scene = await Scene.create(server, browser);
  ({ page } = scene);
  await service.serve(page.context());
  await page.reload();
  await scene.row('Choir').waitFor();
  worker = await PushWorker.of(page);
});
after(async () => {
  await browser.close();
  await server.stop();
  service.stop();
  assert.deepEqual(scene.ana.faults, []);
});

const line = (emoji: string, { text }: Message): string => `Reacted ${emoji} to “\u2068${text}\u2069”`;
const banner = (text = ''): Locator => page.locator('.alert-banner', { hasText: text });
const gone = (locator: Locator): Promise<void> => locator.waitFor({ state: 'detached' });

// Returns Beto's copy.
async function anaAsks({ id }: Conversation, text: string): Promise<Message> {
  (await scene.anaElsewhere.conversation(id)).send(text);
  return scene.betoGets(text);
}
async function anaDeletes({ conversation, number }: Message): Promise<void> {
  await scene.anaElsewhere.api.call('DELETE', `/v1/conversations/${conversation.id}/messages/${String(number)}`);
}
async function assertNoBanner(): Promise<void> {
  await page.evaluate(() => navigator.locks.request('chasqui notifications', () => undefined));
  assert.equal(await banner().count(), 0);
}
// Runs in the page. Returns false if truncation has cut off the word.
function showsWord(root: Element, word: string): boolean {
  const holder = [...root.querySelectorAll('bdi')].find(({ textContent }) => textContent?.includes(word));
  if (!(holder?.firstChild instanceof Text)) return false;
  const start = holder.firstChild.data.indexOf(word);
  const range = new Range();
  range.setStart(holder.firstChild, start);
  range.setEnd(holder.firstChild, start + word.length);
  const [inner, outer] = [range.getBoundingClientRect(), holder.getBoundingClientRect()];
  return inner.left >= outer.left - 1 && inner.right <= outer.right + 1;
}
async function openSetting(): Promise<Locator> {
  await scene.ana.openSettings('notifications');
  return page.locator('.push-settings .stored-setting input');
}
async function closeSettings(): Promise<void> {
  await page.getByRole('dialog').getByRole('button', { name: texts.value.close, exact: true }).click();
}

test('a_reaction_has_a_banner_and_a_line_until_it_is_taken_back_and_is_not_unread', async () => {
  const question = await anaAsks(scene.choir, 'Rehearsal at six?');
  await anaAsks(scene.choir, 'Or later');
  await anaAsks(scene.direct, 'A newer chat');
  await question.react('👍');
  await banner(`Choir beto: ${line('👍', question)}`).waitFor();
  await page.locator('nav .row').first().getByText(line('👍', question)).waitFor();
  assert.deepEqual([await page.locator('nav .badge').count(), await page.title()], [0, 'Chasqui']);

  await page.reload();
  await scene.row(line('👍', question)).waitFor();
  await assertNoBanner();
  await question.react('🎉');
  await banner('🎉').waitFor();
  await question.react('');
  await scene.row('Or later').waitFor();
  await assertNoBanner();
});

test('a_mute_leaves_only_the_line_and_a_block_or_the_setting_leaves_nothing', async () => {
  const choir = await scene.anaElsewhere.conversation(scene.choir.id);
  const question = await anaAsks(choir, 'Who brings tea?');
  await choir.muteNotifications({ exceptMentions: true });
  await page.locator('nav .icon-muted').waitFor();
  await question.react('🙋');
  await scene.row('🙋').waitFor();
  await assertNoBanner();
  await choir.unmuteNotifications();

  const direct = await scene.anaElsewhere.conversation('beto');
  await direct.block();
  await gone(scene.row('🙋'));
  await direct.unblock();
  await scene.row('🙋').waitFor();

  const box = await openSetting();
  await box.click();
  await until(() => scene.anaElsewhere.getSetting('reaction_alerts') === 'off');
  await gone(scene.row('🙋'));
  await question.react('🍵');
  await anaAsks(choir, 'Thanks');
  await scene.row('Thanks').waitFor();
  await assertNoBanner();
  await assert.rejects(scene.anaElsewhere.setSetting({ name: 'reaction_alerts', value: 'no' }), /pass off/);
  await scene.anaElsewhere.setSetting({ name: 'reaction_alerts', value: '' });
  await until(() => box.isChecked());
  await page.getByRole('checkbox', { name: 'Notifications', exact: true }).click();
  await page.getByRole('button', { name: 'Send a test' }).waitFor();
  await closeSettings();
});

test('a_notification_sounds_once_and_ends_when_the_reaction_is_taken_back_read_or_erased', async () => {
  await scene.setLooking(false);
  const question = await anaAsks(scene.direct, 'Lunch?');
  scene.direct.send('One moment');
  await question.react('👍');
  await worker.shows('beto: One moment', `beto: ${line('👍', question)}`);
  await question.react('👎');
  await worker.shows('beto: One moment', `beto: ${line('👎', question)} (silent)`);
  await question.react('');
  await worker.shows('beto: One moment');

  const direct = await scene.anaElsewhere.conversation('beto');
  await direct.markRead();
  await question.react('🍕');
  await worker.shows(`beto: ${line('🍕', question)}`);
  await until(() => direct.messages.get(question.number ?? 0)?.reactions[0]?.text === '🍕');
  await direct.markRead();
  await worker.shows();

  await question.react('🥗');
  await worker.shows(`beto: ${line('🥗', question)}`);
  await anaDeletes(question);
  await worker.shows();
  await scene.row('One moment').waitFor();
  await scene.setLooking(true);
});

test('a_reaction_in_the_open_chat_is_read_so_that_no_other_device_notifies', async () => {
  await scene.open('beto');
  const question = await anaAsks(scene.direct, 'Coffee?');
  await question.react('☕');
  const direct = await scene.anaElsewhere.conversation('beto');
  await until(() => direct.readElsewhere === question.reactionEvents[0]?.number);
  await assertNoBanner();
  await scene.back(1);
});

test('a_push_opens_the_message_and_respects_hidden_previews', async () => {
  const { api } = scene.anaElsewhere;
  const endpoint = await service.subscribe((await api.call<PushStatus>('GET', '/v1/me/push')).public_key);
  const question = await anaAsks(scene.choir, 'Same song?');
  const push = async (emoji: string, previews: boolean): Promise<void> => {
    await api.call('PUT', '/v1/me/push', { body: { ...endpoint.subscription, previews } });
    await question.react(emoji);
    await worker.deliver(await endpoint.next(({ chats }) => chats[0]?.seq === question.reactionEvents[0]?.number));
  };
  await scene.setLooking(false);
  await page.goto('about:blank');
  await push('🎵', true);
  const shown = await until(async () => (await visibleNotifications(worker.scope))[0]);
  assert.equal(shown.replace('@', ''), `Choir: beto: ${line('🎵', question)}`);
  const place = `${scene.choir.id}/${String(question.number)}`;
  assert.equal(await worker.click(place), `/#chat=${place}`);
  await worker.shows();
  await push('🎶', false);
  await worker.shows('Chasqui: New reaction');

  await question.react('');
  await page.goto(server.url);
  await worker.shows();
});

test('the_screens_are_accessible_and_logging_out_erases_the_record', async () => {
  await (await anaAsks(scene.direct, 'Can I pick you up 20 minutes early, or is that too soon?')).react('👍');
  const question = await anaAsks(scene.choir, 'هل نلتقي يوم الأحد في العاشرة صباحًا أمام المدخل الرئيسي للمسرح؟');
  await checkScreens(scene.ana, async ({ check }) => {
    await scene.row('👍').waitFor();
    await question.react('🎉');
    await banner('🎉').hover();
    await check('reaction_alert', 'nav');
    assert.ok(await scene.row('👍').evaluate(showsWord, 'Can'));
    for (const place of [scene.row('🎉'), banner('🎉')]) assert.ok(await place.evaluate(showsWord, 'هل'));
    await question.react('');
    await (await openSetting()).scrollIntoViewIfNeeded();
    await check('reaction_setting', '.push-settings');
    await closeSettings();
  });
  const isStored = (): Promise<boolean> => page.evaluate(() => Object.keys(localStorage).join().includes('reacted '));
  assert.ok(await isStored());
  await scene.revoke();
  await until(async () => !(await isStored()));
});
