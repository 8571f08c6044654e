// Muting, archiving, pinning, marking, clearing and deleting chats, and starring messages.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';

import { programPath, run, temporaryFolder } from '../harness/node/processes.mjs';
import { until } from '../harness/node/until.mjs';
import { assertHas } from './harness/assertions.ts';
import { bodyOf, fails, type Schemas } from './harness/client.ts';
import { Server } from './harness/server.ts';
import { newUser, newUsers, password, register, type User } from './harness/users.ts';

const server = await Server.start();
const defaults: Schemas['ChatSettings'] = {
  is_muted: false,
  allows_mentions: false,
  is_archived: false,
  is_pinned: false,
  is_marked_unread: false,
  is_deleted: false,
  starred: [],
};

type Chat = Schemas['Conversation'];
function untilListed(user: User, id: string, condition: (chat: Chat) => boolean = () => true): Promise<Chat> {
  return until(`${user.handle} lists a chat with ${String(condition)}`, async () =>
    (await user.list('list_conversations')).find((chat) => chat.id === id && condition(chat)),
  );
}

// A direct chat whose second message is unread for ana.
async function newChat(user?: User): Promise<{ ana: User; beto: User; conversation: string }> {
  const [ana, beto] = [user ?? (await newUser(server)), await newUser(server)];
  await ana.send(beto.handle, 'one');
  const { conversation } = await beto.send(ana.handle, 'two');
  await untilListed(ana, conversation, ({ unread }) => unread === 1);
  return { ana, beto, conversation };
}

// Returns a function that runs the command line as another device of the user.
async function newDevice({ handle }: User): Promise<(...args: string[]) => Promise<string>> {
  const folder = temporaryFolder();
  const cli = (...args: string[]) =>
    run(programPath('chasqui'), ['--home', `${folder}/home`, '--server', server.url, ...args]);
  writeFileSync(`${folder}/password`, password);
  await cli('login', handle, '--password-file', `${folder}/password`);
  return cli;
}

test('a_change_keeps_the_other_settings_except_that_pin_and_archive_exclude_each_other', async () => {
  const { ana, beto, conversation } = await newChat();
  assert.deepEqual(await ana.call('get_chat', { conversation }), defaults);
  await ana.call('edit_chat', { conversation: beto.handle, is_muted: true, is_pinned: true });
  const archived = { ...defaults, is_muted: true, is_archived: true };
  assert.deepEqual(await ana.call('edit_chat', { conversation, is_archived: true }), archived);
  await beto.send(conversation, 'three');
  assertHas(await untilListed(ana, conversation, ({ unread }) => unread === 2), { settings: archived });
  assertHas(await ana.call('edit_chat', { conversation, is_pinned: true }), { is_pinned: true, is_archived: false });
});

test('a_timed_mute_ends_by_itself', async () => {
  const { ana, conversation } = await newChat();
  const before = Date.now();
  const { muted_until_ms = 0 } = await ana.call('edit_chat', { conversation, mute_for_s: 3600 });
  assert(before + 3_595_000 < muted_until_ms && muted_until_ms < Date.now() + 3_605_000, String(muted_until_ms));
  await ana.call('edit_chat', { conversation, mute_for_s: 1 });
  assertHas(await untilListed(ana, conversation, ({ settings }) => !settings.is_muted), { settings: defaults });
});

test('marking_as_unread_keeps_the_read_mark_and_ends_with_reading', async () => {
  const { ana, conversation } = await newChat();
  await ana.call('mark_read', { conversation, seq: 2 });
  await untilListed(ana, conversation, ({ unread }) => unread === 0);
  await ana.call('edit_chat', { conversation, is_marked_unread: true });
  assertHas(await untilListed(ana, conversation, ({ settings }) => settings.is_marked_unread), {
    read_seq: 2,
    unread: 0,
  });
  await ana.call('mark_read', { conversation, seq: 2 });
  assert.deepEqual(await ana.call('get_chat', { conversation }), defaults);
});

test('nobody_else_sees_or_changes_the_settings', async () => {
  const { ana, beto, conversation } = await newChat();
  await ana.call('star_message', { conversation, seq: 1 });
  const settings = await ana.call('edit_chat', { conversation, is_muted: true, is_archived: true });
  assert.deepEqual(await beto.call('get_chat', { conversation }), defaults);
  await beto.call('delete_chat', { conversation });
  const outsider = await newUser(server);
  await fails(outsider.call('get_chat', { conversation }), 404);
  await fails(outsider.call('edit_chat', { conversation, is_muted: false }), 404);
  await fails(outsider.call('delete_chat', { conversation }), 403);
  assertHas(await untilListed(ana, conversation), { settings, last_seq: 2 });
  assert.deepEqual(await ana.texts(conversation), ['one', 'two']);
});

test('clearing_removes_messages_stars_and_the_unread_count', async () => {
  const { ana, beto, conversation } = await newChat();
  await ana.call('star_message', { conversation, seq: 2 });
  await ana.call('edit_chat', { conversation, is_pinned: true });
  await ana.call('clear_chat', { conversation });
  assertHas(await untilListed(ana, conversation, ({ unread }) => unread === 0), {
    settings: { ...defaults, is_pinned: true },
  });
  await fails(ana.call('star_message', { conversation, seq: 2 }), 404);
  await fails(ana.call('get_message', { conversation, seq: 2 }), 404);
  await beto.send(conversation, 'three');
  assert.deepEqual(await ana.texts(conversation), ['three']);
});

test('a_deleted_chat_stays_muted_and_returns_with_its_next_message', async () => {
  const [ana, beto] = await newUsers(server);
  const conversation = await beto.createGroup(ana);
  const old = await beto.send(conversation, 'old');
  await ana.call('edit_chat', { conversation, is_muted: true, is_archived: true, is_marked_unread: true });
  await ana.call('delete_chat', { conversation });
  const { seq } = await beto.call('set_reaction', { ...old, text: '👍' });
  assertHas(await untilListed(ana, conversation, ({ last_seq }) => last_seq === seq), {
    settings: { ...defaults, is_muted: true, is_deleted: true },
  });
  await beto.send(conversation, 'new');
  await untilListed(ana, conversation, ({ settings }) => !settings.is_deleted);
  assert.deepEqual(await ana.texts(conversation), ['new']);
});

test('the_chat_of_a_left_or_deleted_group_can_be_deleted', async () => {
  const [ana, beto, carla] = await newUsers(server);
  const conversation = await beto.createGroup(ana, carla);
  await beto.send(conversation, 'before');
  await ana.call('remove_member', { conversation, user: ana.handle });
  await beto.send(conversation, 'after');
  await ana.call('delete_chat', { conversation });
  await beto.call('delete_group', { conversation });
  await carla.call('delete_chat', { conversation });
  for (const user of [ana, carla]) assertHas(await user.call('get_chat', { conversation }), { is_deleted: true });
});

test('a_websocket_device_agrees_with_the_api', async () => {
  const { ana, beto, conversation } = await newChat(await register(server));
  const cli = await newDevice(ana);
  for (const seq of [2, 1, 2]) await ana.call('star_message', { conversation, seq });
  await ana.call('edit_chat', { conversation, is_pinned: true, is_marked_unread: true });
  const frame = { ask_hidden: { conversation: Buffer.from(conversation, 'hex').toString('base64') } };
  const { hidden } = JSON.parse(await cli('api', JSON.stringify(frame))) as { hidden: { settings: object } };
  assert.deepEqual(hidden.settings, { is_pinned: true, is_marked_unread: true, starred: ['1', '2'] });

  await cli('inbox', '--read');
  await untilListed(ana, conversation, ({ settings }) => !settings.is_marked_unread);
  await cli('delete', beto.handle, '1', '--for-me');
  assert.deepEqual(await ana.call('get_chat', { conversation }), { ...defaults, is_pinned: true, starred: [2] });

  await cli('block', beto.handle);
  await beto.send(conversation, 'withheld');
  await ana.call('delete_chat', { conversation });
  assertHas(await ana.call('get_chat', { conversation }), { is_deleted: true });
  assert.equal(await cli('history', beto.handle), '');
});

test('concurrent_stars_all_count_up_to_the_limit', async () => {
  const ana = await register(server);
  const cli = await newDevice(ana);
  const conversation = await ana.createGroup();
  const seqs: number[] = [];
  while (seqs.length < 1001) {
    const batch = await Promise.all(Array.from({ length: 13 }, () => ana.send(conversation, 'note')));
    seqs.push(...batch.map(({ seq }) => seq));
  }
  await untilListed(ana, conversation, ({ last_seq }) => last_seq === 1002);
  const [extra = 0, ...concurrent] = seqs.splice(0, 11);
  await cli(
    'api',
    JSON.stringify({ change_chat: { conversation: Buffer.from(conversation, 'hex').toString('base64'), star: seqs } }),
  );
  await Promise.all(concurrent.map((seq) => ana.call('star_message', { conversation, seq })));
  assert.equal((await ana.call('get_chat', { conversation })).starred.length, 1000);
  assert.match((await fails(ana.call('star_message', { conversation, seq: extra }), 400)).detail, /1,000/);
  await ana.call('unstar_message', { conversation, seq: 1002 });
  await ana.call('star_message', { conversation, seq: extra });
});

test('bad_input_changes_nothing', async () => {
  const { ana, conversation } = await newChat();
  for (const body of [
    { is_pinned: true, is_archived: true },
    { is_pinned: 'yes' },
    { is_muted: false, mute_for_s: 60 },
    { is_deleted: true },
    ...[0, -1, 1.5, 2 ** 32, '8h'].map((mute_for_s) => ({ mute_for_s })),
  ]) {
    await fails(ana.raw('PATCH', `/v1/conversations/${conversation}/settings`, JSON.stringify(body)).then(bodyOf), 400);
  }
  const deletion = await ana.call('delete_message', { conversation, seq: 1 });
  for (const seq of [1, deletion.seq, 99]) await fails(ana.call('star_message', { conversation, seq }), 404);
  for (const name of ['nobody', ana.handle])
    await fails(ana.call('edit_chat', { conversation: name, is_pinned: true }), 404);
  assert.deepEqual(await ana.call('get_chat', { conversation }), defaults);
});

test('settings_survive_a_crash_and_changes_are_rate_limited', async () => {
  const { ana, conversation } = await newChat();
  await ana.call('star_message', { conversation, seq: 1 });
  const settings = await ana.call('edit_chat', { conversation, mute_for_s: 3600, allows_mentions: true });
  await server.restart({ 'limits.setting_device_burst': 1, 'limits.setting_device_refill_ms': 600_000 });
  assert.deepEqual(await ana.call('get_chat', { conversation }), settings);
  await ana.call('edit_chat', { conversation, is_pinned: true });
  await fails(ana.call('clear_chat', { conversation }), 429);
  assert.deepEqual(await ana.texts(conversation), ['one', 'two']);
});
