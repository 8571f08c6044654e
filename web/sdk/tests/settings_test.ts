// Account settings and nicknames on two devices.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { Account } from '@chasqui/client';

import { eventually, options } from './bot_fixture.js';
import { password, Server } from './server.js';

let server: Server;
let laptop: Account;
let phone: Account;
let beto: Account;

before(async () => {
  server = await Server.start({ 'limits.profile': 'bench' });
  laptop = await server.register('ana');
  beto = await server.register('beto');
  const store = server.store('phone');
  phone = server.use(await Account.login({ server: server.url, handle: 'ana', password, store }));
});
after(() => server.stop());

async function exported(account: Account): Promise<string> {
  let text = '';
  for await (const line of account.export()) text += line;
  return text;
}

test('a_change_by_id_does_not_overtake_one_that_needs_a_lookup', options, async () => {
  await Promise.all([laptop.setNickname('beto', 'first'), laptop.setNickname(beto.me, 'second')]);
  assert.equal(laptop.getSetting('nickname', beto.me.id), 'second');
  await eventually(() => phone.getSetting('nickname', beto.me.id) === 'second');
});

test('a_nickname_reaches_the_other_device_and_nobody_else', options, async () => {
  const chat = await phone.conversation('beto');
  const changed = phone.once('setting');
  await laptop.setNickname('@Beto', '\uFEFF Papa\u0301\r\n');
  const setting = { name: 'nickname', key: beto.me.id, value: 'Papá' };
  assert.deepEqual(laptop.settings, [setting]);
  assert.deepEqual(await changed, setting);
  assert.equal(chat.other?.nickname, 'Papá');
  await chat.send('hola').until('accepted');
  assert((await exported(phone)).includes(`${JSON.stringify({ setting })}\n`));
  assert.doesNotMatch(await exported(beto), /Papá/);
});

test('an_invalid_change_is_refused_and_changes_nothing', options, async () => {
  const { settings } = laptop;
  await assert.rejects(laptop.setNickname('beto', 'x'.repeat(65)), /at most 64 characters/);
  await assert.rejects(laptop.setNickname('beto', 'two\nlines'), /one line/);
  await assert.rejects(laptop.setNickname('ana', 'me'), /another person/);
  await assert.rejects(laptop.setNickname('nobody', 'x'), { code: 'NOT_FOUND' });
  await assert.rejects(laptop.setSetting({ name: 'colour', value: 'red' }), /no setting "colour".*nickname/);
  assert.deepEqual(laptop.settings, settings);
});

test('offline_a_nickname_is_known_and_a_change_waits', options, async () => {
  await phone.close();
  await server.kill();
  phone = await server.open('phone');
  const { other } = await phone.conversation(beto.me);
  const removed = phone.setNickname(beto.me, '');
  assert.deepEqual(
    phone.pending.map(({ action }) => action),
    ['setSetting'],
  );
  assert.equal(other?.nickname, 'Papá');
  await server.start();
  await removed;
  assert(!('nickname' in other));
  await eventually(() => laptop.settings.length === 0);
});

test('close_waits_for_the_changes', options, async () => {
  await Promise.all([phone.setNickname({ id: '1' }, 'a'), phone.setNickname({ id: '2' }, 'b'), phone.close()]);
  await eventually(() => laptop.settings.length === 2);
  phone = await server.open('phone');
});

test('two_devices_fill_the_setting_at_once_and_lose_nothing', options, async () => {
  const ids = Array.from({ length: 1_000 }, (_, i) => ({ id: String(i + 1) }));
  await Promise.all(ids.map((who, i) => (i % 10 === 0 ? phone : laptop).setNickname(who, `friend ${who.id}`)));
  await assert.rejects(phone.setNickname(beto.me, 'one more'), { code: 'FAILED_PRECONDITION' });
  await eventually(() => laptop.settings.length === 1_000);
  assert.deepEqual(phone.settings, laptop.settings);
});
