// Blocks, pins, polls, timers, invite links, permissions and totals over HTTP, and the facts that events report.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { until } from '../harness/node/until.mjs';
import { assertHas, pluck } from './harness/assertions.ts';
import { fails, type Schemas } from './harness/client.ts';
import { sendFile } from './harness/files.ts';
import { Audience } from './harness/frames.ts';
import { frame, sendFrame } from './harness/routes.ts';
import { Server } from './harness/server.ts';
import { hashOf, newUser, newUsers, type User } from './harness/users.ts';

const server = await Server.start();
const newest = async (user: User, conversation: string) =>
  (await user.call('list_messages', { conversation })).items[0];
const counts = ({ totals }: Schemas['Tally']) => totals.map(({ text, count }) => [text, count]);

test('a_request_is_accepted_blocked_and_unblocked', async () => {
  const [ana, beto] = await newUsers(server);
  const chat = { conversation: ana.handle };
  const listed = async () => (await beto.list('list_conversations'))[0];
  await ana.send(beto.handle, 'first');
  assertHas(await until('the request is listed', listed), { is_request: true });
  await beto.call('accept_chat', chat);
  await beto.call('unblock_user', chat);
  assertHas(await listed(), { is_request: false, is_blocked: false });

  for (let i = 0; i < 2; i++)
    assert.deepEqual(await beto.call('block_user', chat), { is_blocked: true, is_in_force: true });
  await ana.send(beto.handle, 'withheld');
  assert.deepEqual(await beto.call('unblock_user', chat), { is_blocked: false, is_in_force: true });
  await ana.send(beto.handle, 'last');
  assert.deepEqual(await beto.texts(ana.handle), ['first', 'last']);
  for (const conversation of [beto.handle, await beto.createGroup()])
    await fails(beto.call('block_user', { conversation }), 400);
});

test('pins_and_the_timer_are_the_state_of_a_conversation', async () => {
  const [ana, beto] = await newUsers(server);
  const conversation = await ana.createGroup(beto);
  const [first, second] = [await ana.send(conversation, 'one'), await ana.send(conversation, 'two')];
  for (const message of [second, first]) await beto.call('pin_message', message);
  assert.match((await fails(ana.call('pin_message', first), 400)).detail, /already pinned/);
  await ana.call('set_timer', { conversation, timer_s: 600 });
  assertHas(await beto.call('get_conversation', { conversation }), { pins: [second.seq, first.seq], timer_s: 600 });
  await ana.call('unpin_message', second);
  assert.match((await fails(ana.call('unpin_message', second), 400)).detail, /not pinned/);
  assertHas(await beto.call('get_conversation', { conversation }), { pins: [first.seq] });

  const brief = await beto.call('get_message', await ana.send(conversation, 'brief'));
  assertHas(brief, { expires_ms: brief.time_ms + 600_000, is_group: true });
  assertHas(await beto.call('get_message', first), { expires_ms: undefined });
  await ana.call('remove_member', { conversation, user: beto.handle });
  await fails(beto.call('get_conversation', { conversation }), 403);
});

test('the_last_vote_of_each_user_counts', async () => {
  const [ana, beto, carla] = await newUsers(server);
  const conversation = await ana.createGroup(beto, carla);
  const options = ['Mon', 'Tue', 'Wed'];
  const { seq } = await ana.call('send_poll', { to: conversation, question: 'When?', options, choices_max: 2 });
  const poll = { conversation, seq };
  assertHas(await beto.call('get_message', poll), { text: 'When?', options, choices_max: 2 });
  for (const user of [ana, beto, carla]) await user.call('set_vote', { ...poll, votes: [0] });
  await beto.call('set_vote', { ...poll, votes: [2, 0, 2] });
  await carla.call('delete_vote', poll);
  for (const votes of [[], [3], [0, 1, 2]]) await fails(ana.call('set_vote', { ...poll, votes }), 400);
  const tally = await carla.call('count_votes', poll);
  assert.deepEqual(counts(tally).flat(), ['Mon', 2, 'Tue', 0, 'Wed', 1]);
  assert.deepEqual(
    [pluck(tally.totals[2]?.users ?? [], 'handle'), pluck(tally.withdrawn, 'id')],
    [[beto.handle], [carla.id]],
  );
  await fails(ana.call('count_votes', await ana.send(conversation, 'no poll')), 400);
});

test('an_emoji_is_one_reaction_however_it_is_typed', async () => {
  const [ana, beto, carla] = await newUsers(server);
  const message = await ana.send(await ana.createGroup(beto, carla), 'hi');
  await ana.call('set_reaction', { ...message, text: 'ok' });
  await beto.call('set_reaction', { ...message, text: ' \u2764\n' });
  const about = { kind: 4, seq: BigInt(message.seq) } as const;
  await sendFrame(carla, message.conversation, { about, content: { case: 'text', value: '\u2764' } });
  assertHas(await newest(ana, message.conversation), { text: '\u2764\ufe0f' });
  assert.deepEqual(counts(await ana.call('count_reactions', message)).flat(), ['\u2764\ufe0f', 2, 'ok', 1]);
});

test('an_invite_link_admits_users_until_it_is_used_up_or_revoked', async () => {
  const [ana, beto, carla] = await newUsers(server);
  const conversation = await ana.createGroup();
  const { id, secret, url, expires_ms } = await ana.call('create_group_link', {
    conversation,
    max_uses: 1,
    expires_in_s: 60,
  });
  assert.equal(url, `${server.url}/#join=${conversation}.${secret}`);
  await beto.call('join_group', { conversation, secret });
  await fails(carla.call('join_group', { conversation, secret }), 403);
  assertHas((await ana.call('get_group', { conversation })).links[0], { id, expires_ms, uses: 1, secret: undefined });
  assert.deepEqual((await beto.call('get_group', { conversation })).links, []);

  const second = await ana.call('create_group_link', { conversation });
  await ana.call('revoke_group_link', { conversation, id: second.id });
  await fails(carla.call('join_group', { conversation, secret: second.secret }), 403);
});

test('an_admin_answers_a_join_request_and_lifts_a_ban', async () => {
  const [ana, beto] = await newUsers(server);
  const conversation = await ana.createGroup();
  const target = { conversation, user: beto.handle };
  const { secret } = await ana.call('create_group_link', { conversation, asks_approval: true });
  await ana.call('remove_member', { ...target, ban: true });
  assertHas(await newest(ana, conversation), { change: 'remove', is_ban: true });
  assert.deepEqual(pluck((await ana.call('get_group', { conversation })).banned, 'handle'), [beto.handle]);
  await fails(beto.call('join_group', { conversation, secret }), 403);
  await ana.call('lift_ban', target);
  assert.match((await fails(beto.call('join_group', { conversation, secret }), 400)).detail, /approval/);
  assert.deepEqual(pluck((await ana.call('get_group', { conversation })).join_requests, 'id'), [beto.id]);
  await ana.call('answer_join_request', { ...target, admit: true });
  assertHas(await newest(beto, conversation), { change: 'answer', is_admitted: true });
});

test('permissions_are_set_and_the_role_for_everyone_stays', async () => {
  const [ana, beto] = await newUsers(server);
  const conversation = await ana.createGroup(beto);
  const permissions = { send: 'member', edit: 'admin', add: 'owner', history_to_newcomers: true } as const;
  await ana.call('set_group_permissions', { conversation, ...permissions, mention_everyone: 'admin' });
  await ana.call('set_group_permissions', { conversation, ...permissions });
  assertHas(await newest(beto, conversation), { permissions });
  assertHas(await beto.call('get_group', { conversation }), {
    permissions: { ...permissions, mention_everyone: 'admin' },
  });
  assertHas(await beto.call('get_message', await beto.send(conversation, '@everyone')), {
    mentions_everyone: undefined,
  });
});

test('a_group_change_reports_invitations_roles_and_the_new_owner', async () => {
  const [ana, beto, carla] = await newUsers(server);
  await frame(carla, { case: 'setPrivacy', value: { adds: Audience.NOBODY } }, 'privacySet');
  const created = await ana.call('create_group', { title: 'Team', members: [carla.handle] });
  const { conversation } = created;
  await fails(ana.call('add_members', { conversation, users: [beto.handle, 'id:12345'] }), 404);
  const added = await ana.call('add_members', { conversation, users: [beto.handle, carla.handle] });
  const event = await newest(ana, conversation);
  for (const invited of [created.invited, added.invited, event?.invited])
    assert.deepEqual(pluck(invited ?? [], 'handle'), [carla.handle]);
  assert.deepEqual(pluck(event?.users ?? [], 'handle'), [beto.handle]);
  await ana.call('set_member_role', { conversation, user: beto.handle, role: 'admin' });
  assertHas(await newest(ana, conversation), { change: 'set_role', role: 'admin' });
  await ana.call('remove_member', { conversation, user: ana.handle });
  assert.equal((await newest(beto, conversation))?.new_owner?.id, beto.id);
});

test('a_message_reports_a_forward_and_the_size_of_its_upload', async () => {
  const [ana, beto] = await newUsers(server);
  const { conversation } = await ana.call('get_profile', { user: beto.handle });
  await sendFrame(ana, conversation, { content: { case: 'text', value: 'hi' }, forwards: 1 });
  await ana.call('edit_message', { conversation, seq: 1, text: 'hello' });
  assertHas(await beto.call('get_message', { conversation, seq: 1 }), { is_forwarded: true, is_group: false });
  await sendFile(ana, conversation, 'minutes');
  await ana.call('send_message', {
    to: conversation,
    attachments: [{ hash: hashOf(Buffer.from('minutes')), size_bytes: 1 }],
  });
  assertHas((await newest(beto, conversation))?.attachments[0], { size_bytes: 7 });
});

test('history_is_read_backwards_from_a_seq', async () => {
  const ana = await newUser(server);
  const conversation = ana.handle;
  for (let i = 0; i < 5; i++) await ana.send(conversation, 'note');
  assert.deepEqual(pluck(await ana.list('list_messages', { conversation, before: 4, limit: 2 }), 'seq'), [3, 2, 1]);
  assert.deepEqual(await ana.list('list_messages', { conversation, before: 1 }), []);
  await fails(ana.call('list_messages', { conversation, before: 4, after: 1 }), 400);
});

test('the_order_by_id_lists_a_conversation_that_changes_between_pages', async () => {
  const ana = await newUser(server);
  const groups = (await Promise.all(Array.from({ length: 5 }, () => ana.createGroup()))).sort();
  await until('all groups are listed', async () => (await ana.list('list_conversations')).length === 5);
  const first = await ana.call('list_conversations', { order: 'id', limit: 2 });
  for (const group of groups) await ana.send(group, 'hi');
  await until('all have moved', async () =>
    (await ana.list('list_conversations')).every(({ last_seq }) => last_seq === 2),
  );
  const rest = await ana.call('list_conversations', { order: 'id', cursor: first.next_cursor });
  assert.deepEqual(pluck([...first.items, ...rest.items], 'id'), groups);
  assertHas(rest.items[0], { title: 'Team', last_seq: 2 });
  await fails(ana.call('list_conversations', { cursor: first.next_cursor }), 400);
});

test('a_count_continues_with_a_cursor_in_a_long_history', async () => {
  await server.restart({ 'limits.page_events_max': 1 });
  const [ana, beto] = await newUsers(server);
  const message = await ana.send(beto.handle, 'hi');
  await beto.call('set_reaction', { ...message, text: 'ok' });
  await Promise.all(Array.from({ length: 24 }, () => ana.send(beto.handle, 'more')));
  await beto.call('delete_reaction', message);
  const pages = await ana.pages('count_reactions', message);
  assert.deepEqual(
    pages.map((page) => [counts(page).flat(), pluck(page.withdrawn, 'id')]),
    [
      [['ok', 1], []],
      [[], [beto.id]],
    ],
  );
});
