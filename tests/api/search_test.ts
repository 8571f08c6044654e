// GET /v1/search. chat_guards_test.ts checks that it finds only what the caller may read.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { folded } from '@chasqui/client';

import { pluck } from './harness/assertions.ts';
import { fails } from './harness/client.ts';
import { sendFile } from './harness/files.ts';
import { Server } from './harness/server.ts';
import { newUser, newUsers, type User } from './harness/users.ts';

const server = await Server.start();

type Query = NonNullable<Parameters<typeof search>[1]>;
function search(user: User, query?: Parameters<typeof user.list<'search_messages'>>[1]) {
  return user.list('search_messages', query);
}
async function found(user: User, query: Query): Promise<(string | undefined)[]> {
  return pluck(await search(user, query), 'text').sort();
}

test('it_finds_words_of_every_script_as_the_sdk_folds_them', async () => {
  const ana = await newUser(server);
  const texts = [
    'Crème brûlée',
    'Ёлка и СНЕГ',
    '明天下午开会',
    'ｶﾞｲﾄﾞブック',
    'مَرْحَبًا ٤٢',
    '회의는 내일',
    'ΟΔΌΣ',
    'Straße',
  ];
  for (const text of texts) await ana.send(ana.handle, text);
  for (const q of ['“CREME bru”', 'елка снег', '会', 'ガイド', 'مرحبا 42', '내일', 'οδος', 'STRASSE']) {
    const words = folded(q).replaceAll('"', '').split(' ');
    const expected = texts.filter((text) => words.every((word) => folded(text).includes(word)));
    assert.equal(expected.length, 1, q);
    assert.deepEqual(await found(ana, { q }), expected);
  }
  assert.deepEqual(await found(ana, { q: 'カイ' }), []);
});

test('the_filters_select_senders_dates_kinds_and_mentions', async () => {
  const [ana, beto] = await newUsers(server);
  const conversation = await ana.createGroup(beto);
  await beto.send(conversation, `@${ana.handle} has the budget`);
  await beto.send(ana.handle, 'see example.org');
  const link_preview = { url: 'https://video.example/x7', title: 'Lemon tart' };
  await ana.call('send_message', { to: conversation, text: link_preview.url, link_preview });
  await sendFile(ana, conversation, 'contents');
  assert.deepEqual(await found(ana, { has: 'mentions' }), [`@${ana.handle} has the budget`]);
  assert.deepEqual(await found(beto, { has: 'mentions' }), []);
  assert.deepEqual(await found(ana, { has: 'links' }), [link_preview.url, 'see example.org']);
  assert.deepEqual(await found(ana, { has: 'links', conversation }), [link_preview.url]);
  assert.deepEqual(await found(ana, { has: 'links', from: beto.handle }), ['see example.org']);
  assert.deepEqual(await found(ana, { q: 'lemon' }), [link_preview.url]);
  assert.equal((await search(ana, { has: 'files' })).length + (await search(ana, { has: 'media' })).length, 1);
  const [mention] = await search(ana, { q: 'budget' });
  assert(mention);
  assert.deepEqual(await search(ana, { q: 'budget', since_ms: mention.time_ms }), [mention]);
  assert.deepEqual(await search(ana, { q: 'budget', until_ms: mention.time_ms }), []);
});

test('pages_omit_nothing_and_only_the_last_is_complete', async () => {
  const [ana, beto] = await newUsers(server);
  const chats = [beto.handle, ana.handle, await ana.createGroup(beto)];
  for (const to of chats) for (const i of [1, 2, 3]) await ana.send(to, `report ${i}`);
  await ana.call('clear_chat', { conversation: ana.handle });
  const pages = await ana.pages('search_messages', { q: 'report', limit: 2 });
  assert.equal(pages.flatMap(({ items }) => items).length, 6);
  assert.deepEqual(pluck(pages, 'is_complete'), [...pages.slice(1).map(() => false), true]);
});

test('a_bad_query_is_refused_and_no_term_is_logged', async () => {
  const ana = await newUser(server);
  await ana.send(ana.handle, 'hello');
  for (const query of [{}, { q: ' \u200b' }, { q: 'a', cursor: 'AAAA' }, { q: 'zebracorn'.repeat(200) }])
    await fails(ana.call('search_messages', query), 400);
  const words = Array.from({ length: 65 }, (_, i) => `zebracorn${i}`).join(' ');
  assert.match((await fails(ana.call('search_messages', { q: words }), 400)).detail, /65 words/);
  await fails(ana.call('search_messages', { q: 'zebracorn', from: 'nobody' }), 404);
  assert.deepEqual(await found(ana, { q: 'zebracorn' }), []);
  assert.doesNotMatch(server.log(), /zebracorn/);
});

test('the_scanned_events_count_against_a_quota_of_each_user', async () => {
  await server.restart({ 'limits.search_events_user_burst': 128, 'limits.search_events_user_per_s': 1 });
  const [ana, beto] = await newUsers(server);
  await ana.send(beto.handle, 'hello');
  const query = { q: 'hello', conversation: beto.handle };
  for (let i = 0; i < 2; i++) assert.deepEqual(await found(ana, query), ['hello']);
  assert((await fails(ana.call('search_messages', query), 429)).retry_after_ms);
  assert.deepEqual(await found(beto, { q: 'hello' }), ['hello']);
});
