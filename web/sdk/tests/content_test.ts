// Content is kept until it is deleted, and then leaves the store.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';

import { create } from '@bufbuild/protobuf';
import { folded, matchRanges, type Account, type ExportOptions } from '@chasqui/client';

import { About_Kind, PayloadSchema } from '../src/gen/proto/client_pb.js';
import { eventually, folderContains, newBot, options, sendAll } from './bot_fixture.js';
import { Server } from './server.js';

let server: Server;
let ana: Account;

before(async () => {
  server = await Server.start({ 'limits.profile': 'bench' });
  ana = await server.register('ana');
});
after(() => server.stop());

test('editing_a_caption_keeps_the_attachment', options, async () => {
  const { bot, toBot } = await newBot(server, ana);
  const sent = toBot.send('mondya', { files: [Buffer.from('minutes')] });
  const edited = sent.edit('monday');
  const received = await bot.once('message');
  const expect = async (caption: string): Promise<void> => {
    await eventually(() => received.text === caption);
    for (const { files } of [sent, received])
      assert.equal(new TextDecoder().decode(await files[0]?.bytes()), 'minutes');
  };
  await edited;
  await expect('monday');
  await sent.edit('');
  await expect('');
  const about = { kind: About_Kind.EDIT, seq: 1n };
  await toBot.say(create(PayloadSchema, { about, content: { case: 'text', value: 'from an older client' } }));
  await expect('from an older client');
});

test('a_download_link_carries_the_file_name', options, async () => {
  const sent = await (await ana.conversation('ana')).send('', { files: [Buffer.from('minutes')] }).until('accepted');
  const response = await fetch(String(await sent.files[0]?.url({ downloadName: 'Q&A #1 ñ.txt' })));
  assert.equal(await response.text(), 'minutes');
  assert.match(decodeURIComponent(response.headers.get('Content-Disposition') ?? ''), /^attachment.*Q&A #1 ñ\.txt/);
});

test('deleted_hidden_and_expired_messages_leave_both_folders', options, async () => {
  const { bot, name, toBot } = await newBot(server, ana);
  const isGone = async (text: string): Promise<boolean> =>
    !(await folderContains(server.store(name), text)) && !(await folderContains(server.store('ana'), text));
  for (const how of ['delete', 'hide', 'expire']) {
    const text = `a secret to ${how}`;
    if (how === 'expire') toBot.setTimer(5);
    const sent = await toBot.send(text, { files: [Buffer.from(text)] }).until('accepted');
    const received = await bot.once('message', ({ id }) => id === sent.id);
    assert(!(await isGone(text)) || received.content.kind === 'expired');
    if (how === 'delete') await sent.delete();
    if (how === 'hide') await Promise.all([sent.hide(), received.hide()]);
    await eventually(() => isGone(text));
  }
});

test('a_failed_message_leaves_no_copy_of_its_files', options, async () => {
  const message = (await ana.conversation('ana')).send('', {
    files: [Buffer.from('an orphan'), server.store('missing')],
  });
  await assert.rejects(message.until('accepted'), { code: 'NOT_FOUND' });
  assert(!(await folderContains(server.store('ana'), 'an orphan')));
});

test('the_first_unread_message_is_found_among_many', options, async () => {
  const { toBot, toUser } = await newBot(server, ana);
  await toUser.accept();
  const [first] = await sendAll(toBot, ...Array.from({ length: 150 }, (_, i) => String(i)));
  await first?.react('👍');
  await eventually(() => toUser.unread === 150 && toUser.last?.text === '149');
  assert.equal((await toUser.firstUnread())?.text, '0');
  await toUser.markRead(await toUser.firstUnread());
  await toUser.hide(2, 2);
  await eventually(() => toUser.unread === 149);
  assert.equal((await toUser.firstUnread())?.text, '2');
  await toUser.markRead();
  await sendAll(toUser, 'mine');
  await sendAll(toBot, 'theirs');
  await eventually(() => toUser.last?.text === 'theirs' && toUser.unread === 1);
  assert.equal((await toUser.firstUnread())?.text, 'theirs');
});

test('membership_follows_joining_removal_and_leaving', options, async () => {
  const { bot, name } = await newBot(server, ana);
  const group = await ana.createGroup({ title: 'Choir' });
  const link = await group.createLink();
  const joined = await bot.join(link);
  assert(joined.isMember);
  await Promise.all([bot.once('group', ({ what }) => what === 'remove'), group.remove(name)]);
  assert.deepEqual([joined.isMember, group.isMember], [false, true]);
  await bot.join(await group.createLink());
  assert(joined.isMember);
  await joined.leave();
  assert.equal(joined.isMember, false);
});

test('match_ranges_point_into_the_original_text', () => {
  const matches = (text: string, words: string): string[] =>
    matchRanges(text, words).map(({ start, end }) => text.slice(start, end));
  assert.deepEqual(matches('😀 Cafe\u0301, Straße, ﬁn', 'fin STRASSE café'), ['Cafe\u0301', 'Straße', 'ﬁn']);
  assert.deepEqual(matches('don’t visit Łódź or ΟΔΟΣ', "don't lodz οδος"), ['don’t', 'Łódź', 'ΟΔΟΣ']);
  assert.deepEqual(matches('sandals (a+)', 'sand dals (a+'), ['sandals', '(a+']);
  assert.deepEqual(matches('text', ' \u0301 '), []);
});

test('search_ignores_the_quotes_around_words', () => {
  const text = `the quick fox's "key": 27"`;
  const matches = (words: string): string[] => matchRanges(text, words).map(({ start, end }) => text.slice(start, end));
  for (const words of ['"quick fox"', '“quick fox”', '« quick fox »', "'quick fox'", '"quick" "fox'])
    assert.deepEqual(matches(words), ['quick', 'fox'], words);
  for (const words of ['"key":', '27"', "fox's"]) assert.deepEqual(matches(words), [words]);
});

test('folding_ignores_the_keyboard_but_keeps_marks_that_distinguish_words', () => {
  const same = [
    "it's it’s it´s it`s itʼs ｉｔ＇ｓ",
    '"a-b" “a–b” «a—b» „a‑b“',
    'istanbul İSTANBUL ıstanbul',
    'strasse Straße STRAẞE',
    'viet Việt',
    'еж ЁЖ',
    'احمد أَحْمَد ٱحـــمد',
    'علي على علی',
    'مكتبة مکتبه',
    '25 ٢٥ ۲۵ ２５',
    'שלום שָׁלוֹם',
    'バス ﾊﾞｽ ハ\u3099ス',
    '❤ ❤\ufe0f',
  ];
  for (const forms of same) assert.equal(new Set(forms.split(' ').map(folded)).size, 1, forms);
  for (const pair of ['दिल दाल', 'ดี ดู', 'ไม่ ไม้', 'パス バス', 'スキ スギ', 'கல் கால்']) {
    const [wanted = '', other = ''] = pair.split(' ');
    assert.deepEqual([matchRanges(other, wanted), matchRanges(wanted, wanted).length], [[], 1], pair);
  }
  assert.deepEqual(matchRanges('のﾊﾞｽ', 'バス'), [{ start: 1, end: 4 }]);
});

test('an_export_includes_files_and_notes_those_that_are_gone', options, async () => {
  const { bot, toUser } = await newBot(server, ana);
  const files = ['one', 'two'].map((text) => ({ data: Buffer.from(text), name: `${'ñ'.repeat(123)}a:b.txt` }));
  const sent = await toUser.send('', { files }).until('accepted');
  const exported = async (key: string, how: ExportOptions): Promise<Record<string, string>[]> => {
    const lines: Record<string, Record<string, string>>[] = [];
    for await (const line of bot.export(how)) lines.push(JSON.parse(line) as (typeof lines)[0]);
    return lines.map((line) => line[key]).filter((value) => value !== undefined);
  };
  const folder = server.store('export');
  const saved = await exported('file', { files: folder });
  assert.deepEqual(
    saved.map(({ path = '' }) => readFileSync(join(folder, path), 'utf8')),
    ['one', 'two'],
  );
  assert.match(saved[0]?.path ?? '', /^[0-9a-f]{32}\/1\/ñ+a_b\.txt$/);
  assert.equal(saved[1]?.path, saved[0]?.path?.replace('.txt', ' (2).txt'));
  await assert.rejects(exported('file', { files: folder }), { code: 'ALREADY_EXISTS' });

  const errors = await exported('error', {
    files: async (_path, chunks) => {
      if (sent.content.kind !== 'deleted') await sent.delete();
      await chunks[Symbol.asyncIterator]().next();
    },
  });
  assert.deepEqual(
    errors.map(({ code }) => code),
    ['NOT_FOUND', 'NOT_FOUND'],
  );
});
