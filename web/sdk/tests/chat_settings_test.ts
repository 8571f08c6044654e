// Chat settings and stars, on two devices of one account.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';

import { Account, type ChatSettings, type Conversation } from '@chasqui/client';

import { eventually, folderContains, newBot, options, sendAll } from './bot_fixture.js';
import { password, Server } from './server.js';

const defaults: ChatSettings = {
  isMuted: false,
  mutedUntil: undefined,
  allowsMentions: false,
  isArchived: false,
  isPinned: false,
  isMarkedUnread: false,
  isDeleted: false,
  starred: [],
};
let server: Server;
let laptop: Account;
let phone: Account;

async function logIn(store: string): Promise<Account> {
  const account = server.use(
    await Account.login({ server: server.url, handle: 'ana', password, store: server.store(store) }),
  );
  account.on('message', () => undefined);
  return account;
}

before(async () => {
  server = await Server.start({ 'limits.profile': 'bench' });
  laptop = await server.register('ana');
  phone = await logIn('phone');
});
after(() => server.stop());

// A new chat with two unread messages: on the laptop, on the phone, and on the sender's device.
async function newChat(): Promise<[Conversation, Conversation, Conversation]> {
  const { toBot, toUser, name } = await newBot(server, laptop);
  await toBot.accept();
  await sendAll(toUser, `first of ${name}`, 'second');
  const there = await phone.conversation(toBot.id);
  await eventually(() => toBot.last?.number === 2 && there.last?.number === 2);
  return [toBot, there, toUser];
}
async function settles(chat: Conversation, changes: Partial<ChatSettings>): Promise<void> {
  const expected = { ...defaults, ...changes };
  await eventually(() => isDeepStrictEqual(chat.settings, expected)).finally(() =>
    assert.deepEqual(chat.settings, expected),
  );
}

test('each_setting_applies_immediately_and_reaches_only_the_own_devices', options, async () => {
  const [here, there, sender] = await newChat();
  const until = new Date(Date.now() + 3_600_000);
  const steps: [() => Promise<void>, Partial<ChatSettings>][] = [
    [
      () => here.muteNotifications({ until, exceptMentions: true }),
      { isMuted: true, mutedUntil: until, allowsMentions: true },
    ],
    [() => here.muteNotifications(), { isMuted: true }],
    [() => here.unmuteNotifications(), {}],
    [() => here.pinChat(), { isPinned: true }],
    [() => here.archive(), { isArchived: true }],
    [() => here.unarchive(), {}],
    [() => here.markUnread(), { isMarkedUnread: true }],
    [() => here.markRead(), {}],
    [() => here.archive(), { isArchived: true }],
    [() => here.pinChat(), { isPinned: true }],
    [() => here.unpinChat(), {}],
  ];
  for (const [change, expected] of steps) {
    const events = [laptop.once('chatSettings'), phone.once('chatSettings')];
    await change();
    assert.deepEqual(here.settings, { ...defaults, ...expected }, String(change));
    for (const event of events) assert.deepEqual((await event).settings, here.settings);
    assert.deepEqual([there.settings, sender.settings], [here.settings, defaults]);
  }
});

test('a_timed_mute_ends_and_a_mistaken_one_is_refused', options, async (context) => {
  const [here] = await newChat();
  await assert.rejects(here.muteNotifications({ hours: 8 } as never), /unknown property "hours"/);
  await assert.rejects(here.muteNotifications({ seconds: 1, until: new Date(8e15) }), /not both/);
  await assert.rejects(here.muteNotifications({ until: new Date(NaN) }), /must be a Date in the future/);
  const past = new Date(here.account.serverTimeMs - 1_000);
  await assert.rejects(here.muteNotifications({ until: past }), /must be a Date in the future/);
  await here.muteNotifications({ seconds: 600 });
  assert.equal(here.settings.isMuted, true);
  const laterMs = Date.now() + 600_000;
  context.mock.method(Date, 'now', () => laterMs);
  const { settings } = here;
  context.mock.restoreAll();
  assert.deepEqual(settings, defaults);
});

test('a_chat_and_a_message_can_be_changed_as_soon_as_they_are_accepted', options, async () => {
  const group = await laptop.createGroup({ title: 'Plans' });
  await group.pinChat();
  const message = group.send('remember this');
  await assert.rejects(message.star(), { code: 'FAILED_PRECONDITION' });
  await (await message.until('accepted')).star();
  await settles(await phone.conversation(group.id), { isPinned: true, starred: [2] });
  await message.unstar();
  await settles(await phone.conversation(group.id), { isPinned: true });
});

test('starred_messages_are_listed_newest_first_until_they_are_deleted', options, async () => {
  const [here, there, sender] = await newChat();
  const changed = there.last?.once('change', ({ isStarred }) => isStarred);
  for (const message of await here.history()) await message.star();
  await changed;
  assert.deepEqual(
    (await phone.starredMessages()).map(({ number }) => number),
    [2, 1],
  );
  await sender.last?.delete();
  await here.hide(1, 1);
  await eventually(async () => (await phone.starredMessages({ conversation: there })).length === 0);
  await settles(here, {});
});

test('clearing_erases_messages_and_stars_for_this_user_only', options, async () => {
  const [here, there, sender] = await newChat();
  await here.last?.star();
  await here.pinChat();
  await here.markUnread();
  await here.clearChat();
  for (const chat of [here, there]) {
    await eventually(() => chat.unread === 0 && chat.last === undefined);
    await settles(chat, { isPinned: true });
    assert.deepEqual(await chat.history(), []);
  }
  await eventually(async () => !(await folderContains(server.store('phone'), `first of ${here.name}`)));
  assert.equal((await sender.history()).length, 2);
});

test('a_deleted_chat_returns_with_its_next_message_and_stays_muted', options, async () => {
  const [here, there, sender] = await newChat();
  await here.muteNotifications();
  await here.archive();
  await here.deleteChat();
  for (const chat of [here, there]) await settles(chat, { isDeleted: true, isMuted: true });
  sender.send('third');
  for (const chat of [here, there]) {
    await settles(chat, { isMuted: true });
    assert.deepEqual(
      (await chat.history({ after: 0 })).map(({ text }) => text),
      ['third'],
    );
  }
});

test('a_blocked_chat_with_withheld_messages_can_be_deleted', options, async () => {
  const [here, there, sender] = await newChat();
  await Promise.all([phone.once('chatSettings', ({ isBlocked }) => isBlocked), here.block()]);
  await sendAll(sender, 'withheld');
  const firstRun = await logIn('tablet');
  await firstRun.untilSynced();
  await firstRun.close();
  const chat = await (await server.open('tablet')).conversation(here.id);
  await chat.deleteChat();
  for (const one of [chat, there]) await settles(one, { isDeleted: true });
  await eventually(() => there.isHidden(2));
});

test('close_waits_until_the_server_has_the_settings', options, async () => {
  const [{ id }, there] = await newChat();
  await laptop.close();
  laptop = await server.open('ana');
  await (await laptop.conversation(id)).archive();
  await laptop.close({ timeoutMs: 60_000 });
  await settles(there, { isArchived: true });
  laptop = await server.open('ana');
});

test('offline_changes_of_two_devices_survive_a_restart_and_are_merged', options, async () => {
  const [here, there] = await newChat();
  const [deleted, deletedThere] = await newChat();
  await server.kill();
  await Promise.all([here.pinChat(), here.last?.star(), there.muteNotifications(), deleted.deleteChat()]);
  await laptop.close({ timeoutMs: 0 });
  laptop = await server.open('ana');
  const reopened = await laptop.conversation(here.id);
  assert.deepEqual(reopened.settings, { ...defaults, isPinned: true, starred: [2] });
  assert.equal((await laptop.conversation(deleted.id)).settings.isDeleted, true);
  await server.start();
  for (const chat of [reopened, there]) await settles(chat, { isPinned: true, starred: [2], isMuted: true });
  await settles(deletedThere, { isDeleted: true });
});

test('a_change_that_the_server_refuses_is_undone_and_reported', options, async () => {
  const [here, there, sender] = await newChat();
  await sendAll(sender, ...Array<string>(999).fill('more'));
  await eventually(() => here.last?.number === 1_001 && there.last?.number === 1_001);
  // The laptop stars a message offline, and the phone then reaches the limit.
  const message = here.last ?? assert.fail();
  await server.kill();
  await message.star();
  await laptop.close({ timeoutMs: 0 });
  await server.start();
  await Promise.all((await there.history({ before: 1_001, limit: 1_000 })).map((one) => one.star()));
  await phone.close({ timeoutMs: 60_000 });
  laptop = await server.open('ana');
  const { code, act } = await laptop.once('error');
  assert.deepEqual({ code, act }, { code: 'FAILED_PRECONDITION', act: 'changeChat' });
  await settles(await laptop.conversation(here.id), { starred: there.settings.starred });
});
