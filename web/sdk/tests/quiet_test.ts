// Do-not-disturb on two devices, and the facts that a `message` listener needs to decide on an alert.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { Account } from '@chasqui/client';

import { eventually, newBot, options } from './bot_fixture.js';
import { password, Server } from './server.js';

let server: Server;
let laptop: Account;

before(async () => {
  server = await Server.start({ 'limits.profile': 'bench' });
  laptop = await server.register('ana');
});
after(() => server.stop());

test('a_change_reaches_other_devices_and_is_known_offline', options, async () => {
  const store = server.store('phone');
  let phone = server.use(await Account.login({ server: server.url, handle: 'ana', password, store }));
  await phone.untilSynced();
  const changed = phone.once('quiet');
  await laptop.setDoNotDisturb();
  assert(laptop.isQuiet);
  assert.equal((await changed).untilMs, Infinity);

  await phone.close();
  await laptop.endDoNotDisturb();
  assert(!laptop.isQuiet);
  await laptop.setQuietHours({ periods: [{ start: '9:00', end: '09:00' }], timeZone: 'America/Lima' });
  phone = await server.open('phone');
  await phone.untilSynced();
  assert.deepEqual(phone.quiet, laptop.quiet);
  const exported: string[] = [];
  for await (const line of phone.export()) exported.push(line);
  assert(exported.includes(`${JSON.stringify({ quiet: laptop.quiet })}\n`));

  await phone.close();
  await server.kill();
  phone = await server.open('phone');
  await assert.rejects(phone.setQuietHours({ periods: [] }), { code: 'UNAVAILABLE' });
  assert(phone.isQuiet);
  assert.deepEqual(phone.quiet, laptop.quiet);
  await server.start();
  await eventually(() => laptop.isSynced);
});

test('an_invalid_change_is_refused_and_changes_nothing', options, async () => {
  const { quiet } = laptop;
  const night = { start: '22:00', end: '07:00' };
  await assert.rejects(laptop.setQuietHours({ periods: [night], timeZone: 'America/Atlantis' }), /America\/Atlantis/);
  await assert.rejects(laptop.setQuietHours({ periods: [{ ...night, end: '24:00' }] }), /00:00 to 23:59/);
  await assert.rejects(laptop.setQuietHours({ periods: [{ ...night, days: [] }] }), /has no days/);
  await assert.rejects(laptop.setDoNotDisturb({ until: new Date(1) }), /pass a later time/);
  assert.deepEqual(laptop.quiet, quiet);
});

test('a_listener_knows_of_a_request_and_of_a_reply_when_the_message_arrives', options, async () => {
  const facts: boolean[][] = [];
  const stop = laptop.on(
    'message',
    ({ conversation, mentionsMe }) => void facts.push([conversation.isRequest, mentionsMe]),
  );
  const { toBot, toUser } = await newBot(server, laptop);
  toUser.send('hello');
  await eventually(() => facts.length === 1);
  const question = await toBot.send('who is this?').until('accepted');
  await eventually(() => !toBot.isRequest);
  toUser.send('a bot', { replyTo: Number(question.number) });
  await eventually(() => facts.length === 2 && toBot.unreadMentions === 1);
  stop();
  assert.deepEqual(facts, [
    [true, false],
    [false, true],
  ]);
});

test('the_servers_time_does_not_follow_a_wrong_device_clock', options, async (t) => {
  const realNow = Date.now.bind(Date);
  t.mock.method(Date, 'now', () => realNow() - 3_600_000);
  const account = await server.register('late');
  await account.untilSynced();
  assert(Math.abs(account.serverTimeMs - realNow()) < 5_000);
});

test('the_servers_time_recovers_when_the_device_clock_is_set_forward', options, async (t) => {
  const account = await server.register('early');
  await account.untilSynced();
  const realNow = Date.now.bind(Date);
  t.mock.method(Date, 'now', () => realNow() + 3_600_000);
  await Promise.all([account.once('connection', ({ isSynced }) => isSynced), account.devices()]);
  assert(Math.abs(account.serverTimeMs - realNow()) < 5_000);
});
