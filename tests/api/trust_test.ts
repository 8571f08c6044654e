// Who is a stranger under each value of accounts.trust, with the default rate limits, on the WebSocket and over HTTP.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { Gate } from '../../web/sdk/src/gen/proto/client_pb.js';
import { until } from '../harness/node/until.mjs';
import { Client, fails, Operator } from './harness/client.ts';
import { Audience } from './harness/frames.ts';
import { createGroupFrame, directId, frame, outcomeOf, sendFrame, textOf } from './harness/limits.ts';
import { Server } from './harness/server.ts';
import { newAdmin, newBot, newUser, newUserIds, newUsers, type User } from './harness/users.ts';

// Each thread has its own WebSocket buckets, so exact counts need a single thread.
const server = await Server.start({ 'limits.profile': 'default', 'cluster.nodes_per_process': 1 });
const operator = new Operator(server);
const admin = await newAdmin(server);
const bot = await newBot(operator, ['messages:read', 'messages:write', 'groups', 'profiles']);

const everyone = await newUserIds(server, 1023);
const ids = (count: number) => everyone.slice(0, count);
const createGroup = (by: User, count: number) =>
  by.call('create_group', { title: 'All', members: ids(count).map((id) => `id:${id}`) });
const sendOnSocket = (from: User, to: User) => sendFrame(from, directId(from, to), textOf('hi'));
const lookUp = (by: User) => outcomeOf(frame(by, { case: 'lookup', value: { handle: 'nobody' } }));
const setGate = (user: User, other: User, gate: Gate) =>
  frame(user, { case: 'setGate', value: { user: BigInt(other.id), gate } });

// Waits until the user's list has the message `seq` of the other.
async function isRequest(user: User, other: User, seq = 1): Promise<boolean> {
  const chat = await until('the message is listed', async () =>
    (await user.list('list_conversations')).find(
      ({ id, last_seq }) => id === directId(user, other) && last_seq === seq,
    ),
  );
  return chat.is_request;
}

test('on_a_public_server_only_administrators_and_bots_are_not_strangers', async () => {
  assert.equal((await new Client(server).call('get_settings')).trust, undefined);
  const [ana, beto] = await newUsers(server);
  for (const sender of [beto, admin]) await sendOnSocket(sender, ana);
  await bot.send(ana.handle, 'hi');
  for (const recipient of [admin, bot]) await beto.send(recipient.handle, 'hi');
  const requests = [
    isRequest(ana, beto),
    isRequest(ana, admin),
    isRequest(ana, bot),
    isRequest(admin, beto),
    isRequest(bot, beto),
  ];
  assert.deepEqual(await Promise.all(requests), [true, false, false, true, false]);
});

test('a_former_administrator_is_a_stranger_again', async () => {
  const [former, ana] = [await newAdmin(server), await newUser(server)];
  await operator.call('set_admin', { user: former.handle, is_admin: false });
  await sendOnSocket(former, ana);
  assert.equal(await isRequest(ana, former), true);
});

test('a_request_that_can_never_fit_gets_a_final_error', async () => {
  const ana = await newUser(server);
  const { detail, retry_after_ms } = await fails(createGroup(ana, 101), 400);
  assert.match(detail, /it has 101, but at most 100 fit.*add_user_burst/);
  assert(!retry_after_ms);
  const outcome = await outcomeOf(createGroupFrame(ana, 'All', ids(101)));
  assert.deepEqual(outcome, { code: 'INVALID_ARGUMENT', mayRetry: false });
  await createGroup(ana, 100);
});

test('an_administrator_or_a_bot_names_a_full_group_in_one_request', async () => {
  await createGroup(bot, 1023);
  await createGroupFrame(admin, 'All', ids(1023));
});

test('an_organization', async (t) => {
  const [earlierSender, earlierRecipient] = await newUsers(server);
  await sendOnSocket(earlierSender, earlierRecipient);
  await server.restart({ 'accounts.trust': 'organization' });
  assert.equal((await new Client(server).call('get_settings')).trust, 'organization');

  await t.test('turns_a_request_into_a_chat_at_its_next_message', async () => {
    assert.equal(await isRequest(earlierRecipient, earlierSender), true);
    await sendOnSocket(earlierSender, earlierRecipient);
    assert.equal(await isRequest(earlierRecipient, earlierSender, 2), false);
  });

  await t.test('has_no_message_requests_and_no_strict_limits', async () => {
    const ana = await newUser(server);
    for (let i = 0; i < 22; i++) {
      const colleague = await newUser(server);
      await (i % 2 === 0 ? sendOnSocket(ana, colleague) : ana.send(colleague.handle, 'hi'));
      if (i >= 20) assert.equal(await isRequest(colleague, ana), false);
    }
    for (let i = 0; i < 11; i++) await createGroupFrame(ana, 'Team');
    for (let i = 0; i < 51; i++) assert.equal((await lookUp(ana)).code, 'NOT_FOUND');
    await createGroup(ana, 1023);
  });

  await t.test('keeps_blocks', async () => {
    const [ana, beto] = await newUsers(server);
    await setGate(beto, ana, Gate.BLOCKED);
    await ana.send(beto.handle, 'withheld');
    await setGate(beto, ana, Gate.REQUEST);
    await ana.send(beto.handle, 'visible');
    assert.equal(await isRequest(beto, ana, 2), false);
    assert.deepEqual(await beto.texts(ana.handle), ['visible']);
  });

  await t.test('does_not_make_a_colleague_a_contact', async () => {
    const [ana, beto] = await newUsers(server);
    await beto.call('edit_profile', { name: 'Beto' });
    await frame(beto, { case: 'setPrivacy', value: { adds: Audience.CONTACTS, profile: Audience.CONTACTS } });
    for (const other of [ana, admin]) {
      await other.send(beto.handle, 'hi');
      assert.equal(await isRequest(beto, other), false);
      assert.equal((await other.call('get_profile', { user: beto.handle })).name, undefined);
      assert.deepEqual(Object.keys(await other.roles(await other.createGroup(beto))), [other.id]);
    }
  });
});

test('the_limits_for_trusted_users_hold_on_every_route', async () => {
  const limits = ['lookup', 'add', 'trusted_lookup', 'trusted_add'].flatMap((name): [string, number][] => [
    [`limits.${name}_user_burst`, name.startsWith('trusted') ? 2 : 1],
    [`limits.${name}_user_refill_ms`, 3_600_000],
  ]);
  await server.restart(Object.fromEntries(limits));
  assert.equal((await lookUp(admin)).code, 'NOT_FOUND');
  await fails(admin.call('get_profile', { user: 'nobody' }), 404);
  assert.equal((await lookUp(admin)).code, 'RESOURCE_EXHAUSTED');
  await fails(admin.call('get_profile', { user: 'nobody' }), 429);

  await fails(createGroup(admin, 3), 400);
  await createGroup(admin, 1);
  await createGroupFrame(admin, 'Team', ids(1));
  await fails(createGroup(admin, 1), 429);
  assert.equal((await outcomeOf(createGroupFrame(admin, 'Team', ids(1)))).code, 'RESOURCE_EXHAUSTED');
});

test('a_message_or_picture_above_the_byte_burst_gets_a_final_error', async () => {
  await server.restart({ 'limits.send_bytes_user_burst': 1000 });
  const [ana, beto] = await newUsers(server);
  const conversation = directId(ana, beto);
  const picture = Buffer.concat([Buffer.from('ffd8ff', 'hex')], 1001);
  assert.match((await fails(ana.send(conversation, 'x'.repeat(1001)), 400)).detail, /send_bytes_user_burst/);
  await fails(ana.call('edit_profile', { picture: picture.toString('base64') }), 400);
  const outcome = await outcomeOf(sendFrame(ana, conversation, textOf('x'.repeat(1001))));
  assert.deepEqual(outcome, { code: 'INVALID_ARGUMENT', mayRetry: false });
  await ana.send(conversation, 'short');
  assert.deepEqual(await beto.texts(conversation), ['short']);
});
