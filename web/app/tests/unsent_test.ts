// A message that has not left the browser can be edited and withdrawn.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { TcpProxy } from '../../../tests/harness/proxy/tcp_proxy.mjs';
import { until } from './people.js';
import { Scene } from './scene.js';
import { ana, browser, page, scene, server } from './scene_fixture.js';

test('offline_a_message_is_edited_and_another_is_withdrawn_after_a_reload', async () => {
  await server.kill();
  await page.reload();
  for (const text of ['at sxi', 'a surprise party', 'bring braed']) await ana.write(text);
  await ana.choose('at sxi', 'Edit');
  await ana.field.fill('at six');
  await ana.click('Save');
  await scene.bubble('at six').waitFor();
  await until(async () => !(await scene.stores('at sxi')));
  await page.reload();
  await ana.choose('a surprise party', 'Don’t send');
  await ana.confirm('Don’t send');
  await page.getByText('Message discarded.').waitFor();
  await scene.bubble('a surprise party').waitFor({ state: 'detached' });
  await until(async () => !(await scene.stores('a surprise party')));
  await ana.field.press('ArrowUp');
  await page.locator('.composer .about', { hasText: 'bring braed' }).waitFor();
  await server.start();
  await scene.betoGets('bring braed');
  const received = scene.received.filter(({ text }) => text !== 'hello');
  assert.deepEqual(
    received.map(({ text, isEdited }) => [text, isEdited]),
    [
      ['at six', false],
      ['bring braed', false],
    ],
  );
});

test('an_edit_that_began_before_its_message_left_becomes_an_ordinary_edit', async () => {
  await ana.field.fill('bring bread');
  await scene.bubble('bring braed').locator('.is-sending').waitFor({ state: 'detached' });
  await page.reload();
  await ana.click('Save');
  assert((await scene.betoGets('bring bread')).isEdited);
  await page.locator('.unsent').waitFor({ state: 'detached' });
});

test('queued_reactions_and_votes_are_shown_and_can_be_changed', async () => {
  const news = await scene.direct.send('I passed').until('delivered');
  const poll = await scene.direct
    .sendPoll({ question: 'When?', options: ['Friday', 'Sunday'], choicesMax: 2 })
    .until('delivered');
  await scene.open('beto');
  await server.kill();
  const reaction = page.locator('.reactions .is-own');
  await ana.choose('I passed', '🎉');
  await reaction.locator('.pending-mark').waitFor();
  await ana.choose('I passed', '🎉');
  await reaction.waitFor({ state: 'detached' });
  for (const day of ['Friday', 'Sunday']) {
    await page.locator('.poll label', { hasText: day }).click();
    await page.locator('.poll label', { hasText: day }).locator('.count', { hasText: '1' }).waitFor();
  }
  await ana.choose('I passed', '👍');
  await server.start();
  await until(() => news.reactions[0]?.text === '👍');
  assert.deepEqual(poll.votes[0]?.options, [0, 1]);
  await until(async () => (await page.locator('.pending-mark').count()) === 0);
});

test('a_message_that_may_have_left_shows_that_it_is_being_deleted', async (t) => {
  const proxy = await TcpProxy.start(new URL(server.url).host);
  t.after(() => proxy.stop());
  const slow = await Scene.create(server, browser, { suffix: '2', url: `http://127.0.0.1:${String(proxy.port)}` });
  await slow.open('beto2');
  proxy.set('down', { isHeld: true });
  await slow.ana.write('too late');
  const received = await slow.betoGets('too late');
  await slow.ana.choose('too late', 'Don’t send');
  await slow.ana.confirm('Don’t send');
  await slow.bubble('too late').getByText('being deleted').waitFor();
  proxy.set('down', {});
  await slow.page.getByText('now deleted for everyone').waitFor();
  await until(() => received.content.kind === 'deleted');
});
