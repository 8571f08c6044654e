// Alerts keep their meaning: unusual webhook bodies, @everyone on every route, and errors in JSON.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';

import { Group } from '@chasqui/client';

import { until } from '../harness/node/until.mjs';
import { pluck } from './harness/assertions.ts';
import { bodyOf, Client, fails } from './harness/client.ts';
import { Server } from './harness/server.ts';
import { connect, newAdmin, newBot, register, type User } from './harness/users.ts';

const server = await Server.start();
const admin = await newAdmin(server);
const anonymous = new Client(server);

async function newHook(owner: User, ...members: User[]): Promise<{ conversation: string; url: string }> {
  const bot = await newBot(admin);
  const conversation = await owner.createGroup(bot, ...members);
  const { url } = await admin.call('create_hook', { user: bot.handle, to: conversation });
  assert(url);
  return { conversation, url };
}

async function newest(user: User, conversation: string) {
  const [event] = (await user.call('list_messages', { conversation, limit: 1 })).items;
  assert(event);
  return event;
}

test('a_hook_accepts_gzip_up_to_the_size_of_a_body', async () => {
  const { url, conversation } = await newHook(admin);
  const post = (body: Buffer) => anonymous.raw('POST', url, new Uint8Array(body), { 'Content-Encoding': 'gzip' });
  const padded = (bytes: number) => gzipSync('{"text":"up"}'.padEnd(bytes));
  await bodyOf(await post(padded(524_288)));
  await bodyOf(await post(Buffer.concat([gzipSync('{"text":'), gzipSync('"down"}')])));
  assert.match((await fails(post(padded(524_289)).then(bodyOf), 400)).detail, /524288 bytes after decompression/);
  assert.match((await fails(post(padded(100).subarray(0, -4)).then(bodyOf), 400)).detail, /incomplete/);
  assert.deepEqual(await admin.texts(conversation), ['up', 'down']);
});

test('an_error_in_json_names_its_position_and_cause', async () => {
  const detail = async (body: string) =>
    (await fails(admin.raw('POST', '/v1/messages', body).then(bodyOf), 400)).detail;
  assert.match(await detail('{\n"text": "a\nb"}'), /line 2, column 11: a string contains a line break/);
  assert.match(await detail('{"attachments": [{}, {"hash": "x"}]}'), /attachments\[1\]: "hash" must be hexadecimal/);
});

test('everyone_is_mentioned_on_each_route_until_an_admin_restricts_it', async (t) => {
  const [ana, beto] = [await register(server), await register(server)];
  const { url, conversation } = await newHook(ana, beto);
  const [owner, member] = [await connect(t, ana), await connect(t, beto)];
  const [ownersGroup, membersGroup] = [await owner.conversation(conversation), await member.conversation(conversation)];
  assert(ownersGroup instanceof Group && membersGroup instanceof Group);
  const routes = [
    () => anonymous.raw('POST', url, '{"text":"<!channel> down"}').then(bodyOf),
    () => beto.send(conversation, '@everyone down'),
    () => membersGroup.send('@everyone down').until('accepted'),
  ];
  await assert.rejects(membersGroup.setEveryoneRole('admin'), { code: 'PERMISSION_DENIED' });
  for (const isAllowed of [true, false]) {
    await ownersGroup.setEveryoneRole(isAllowed ? 'member' : 'admin');
    for (const send of routes) {
      await send();
      const { text, mentions_everyone = false } = await newest(ana, conversation);
      assert.deepEqual([text, mentions_everyone], ['@everyone down', isAllowed]);
    }
  }
  await until('all messages are counted', () => ownersGroup.unread === 6 && ownersGroup.unreadMentions === 3);
  assert.equal((await ownersGroup.info()).everyoneRole, 'admin');
});

test('quoted_text_and_code_do_not_mention_everyone', async (t) => {
  const [ana, beto] = [await register(server), await register(server)];
  const { url, conversation } = await newHook(ana, beto);
  const group = await (await connect(t, beto)).conversation(conversation);
  const post = (body: object) => anonymous.raw('POST', url, JSON.stringify(body)).then(bodyOf);
  for (const send of [
    () => post({ text: 'Commit: thanks @everyone' }),
    () => post({ text: '<!channel> down', mentions_everyone: false }),
    () => beto.call('send_message', { to: conversation, text: 'She wrote: @everyone', mentions_everyone: false }),
    () => beto.send(conversation, 'Type `@everyone` for that'),
    () => group.send('```\n@everyone\n```').until('accepted'),
  ]) {
    await send();
    const { text, mentions_everyone } = await newest(ana, conversation);
    assert.deepEqual([text?.includes('@everyone'), mentions_everyone], [true, undefined], text);
  }
});

test('a_member_called_everyone_keeps_the_handle', async (t) => {
  const [ana, namesake] = [await register(server), await register(server, { handle: 'everyone' })];
  const { url, conversation } = await newHook(ana, namesake);
  const group = await (await connect(t, ana)).conversation(conversation);
  for (const send of [
    () => ana.send(conversation, '@everyone hi'),
    () => group.send('@everyone hi').until('accepted'),
  ]) {
    await send();
    const { users, mentions_everyone } = await newest(ana, conversation);
    assert.deepEqual([pluck(users, 'id'), mentions_everyone], [[namesake.id], undefined]);
  }
  await bodyOf(await anonymous.raw('POST', url, '{"text":"<!channel> down"}'));
  assert.equal((await newest(ana, conversation)).mentions_everyone, true);
  const elsewhere = await ana.send(await ana.createGroup(admin), '@everyone hi');
  assert.equal((await ana.call('get_message', elsewhere)).mentions_everyone, true);
});
