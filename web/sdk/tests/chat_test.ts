// Two people, each with the package, at a real server.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { Account, ChasquiError, type Message } from '@chasqui/client';

import { password, Server } from './server.js';

let server: Server;
let ana: Account;
let beto: Account;
const limits = { timeout: 60_000 };

before(async () => {
  server = await Server.start();
  ana = await server.register('ana');
  beto = await server.register('beto');
});
after(() => server.stop());

// The next message that says that.
function hears(account: Account, text: string): Promise<Message> {
  return account.once('message', (message) => message.text === text);
}

test('what_one_writes_the_other_reads_and_the_ticks_tell', limits, async () => {
  const heard = hears(beto, 'hola, beto');
  const request = beto.once('request');
  const message = (await ana.conversation('@Beto ')).send('hola, beto');
  assert.equal(message.state, 'sending');
  const states: string[] = [];
  message.on('change', ({ state }) => states.push(state));

  const received = await heard;
  assert.equal(received.from.handle, 'ana');
  assert.equal(received.conversation.name, 'ana');
  assert.equal(await request, received.conversation);
  assert.equal(received.conversation.isRequest, true, 'beto has neither answered nor accepted');
  const answer = hears(ana, '¡hola! te leo');
  received.reply('¡hola! te leo');
  assert.equal((await answer).replyTo, message.number);

  await message.until('delivered');
  await received.markRead();
  await message.until('read');
  assert.deepEqual(states, [...new Set(states)], 'no state is told twice');
  assert.equal(states.at(-1), 'read');
  assert.deepEqual(message.reached, { delivered: 1, read: 1, of: 1 });
});

test('what_is_written_while_the_server_is_down_arrives_once', limits, async () => {
  const conversation = await ana.conversation('beto');
  const offline = ana.once('connection', ({ isOnline }) => !isOnline);
  await server.kill();
  await offline;
  const texts = ['are you', 'still', 'there?'];
  const heard = texts.map((text) => hears(beto, text));
  const sent = texts.map((text) => conversation.send(text));
  assert.deepEqual(
    sent.map(({ state }) => state),
    ['sending', 'sending', 'sending'],
  );
  await server.start();
  await Promise.all([...heard, ...sent.map((message) => message.until('accepted'))]);
  const last = (await (await beto.conversation('ana')).history({ limit: 4 })).map(({ text }) => text);
  assert.deepEqual(last, ['¡hola! te leo', ...texts]);
});

test('a_program_that_ends_goes_on_where_it_was', limits, async () => {
  const offline = ana.once('connection', ({ isOnline }) => !isOnline);
  await server.kill();
  await offline;
  (await ana.conversation('beto')).send('written before the end');
  await ana.close({ timeoutMs: 0 });
  ana = await server.open('ana');
  assert.deepEqual(
    ana.sending.map(({ text }) => text),
    ['written before the end'],
  );
  const heard = hears(beto, 'written before the end');
  await server.start();
  await heard;
  await ana.untilSynced();

  // Nobody listens here any more, so it is told in the next life.
  await beto.close();
  await (await ana.conversation('beto')).send('while you were away').until('accepted');
  beto = await server.open('beto');
  const missed = await new Promise<Message>((resolve) => beto.on('message', resolve));
  assert.equal(missed.text, 'while you were away');
});

test('edits_reactions_votes_and_deletions_are_seen_by_both', limits, async () => {
  const conversation = await ana.conversation('beto');
  const heard = hears(beto, 'lunch at noon');
  const lunch = conversation.send('lunch at noon');
  const seen = await heard;
  const edited = beto.once('update', (message) => message === seen && message.isEdited);
  await lunch.edit('lunch at one');
  await edited;
  assert.equal(seen.text, 'lunch at one');
  assert.ok(seen.editTime && seen.editTime >= seen.time);
  assert.deepEqual(lunch.editTime, seen.editTime);
  const reacted = ana.once('update', () => lunch.reactions.length === 1);
  await seen.react('👍');
  await reacted;
  assert.deepEqual(lunch.reactions, [{ from: lunch.reactions[0]?.from, text: '👍' }]);
  assert.equal(lunch.reactions[0]?.from.handle, 'beto');

  const asked = beto.once('message', ({ content }) => content.kind === 'poll');
  const poll = conversation.sendPoll({ question: 'where?', options: ['here', 'there'] });
  const voted = ana.once('update', () => poll.votes.length === 1);
  await (await asked).vote(1);
  await voted;
  assert.deepEqual(poll.votes[0]?.options, [1]);

  const deleted = beto.once('update', () => seen.content.kind === 'deleted');
  await lunch.delete();
  await deleted;
  const [first] = await (await beto.conversation('ana')).history({ limit: 2 });
  assert.equal(first?.content.kind, 'deleted');
  await assert.rejects(seen.edit('not mine'), ChasquiError);
});

test('history_is_read_backwards_in_pages', limits, async () => {
  const conversation = await ana.conversation('beto');
  const sent = Array.from({ length: 12 }, (_, i) => conversation.send(`page ${String(i)}`));
  await Promise.all(sent.map((message) => message.until('accepted')));
  const last = await conversation.history({ limit: 5 });
  const before = await conversation.history({ limit: 5, before: last[0] ?? 0 });
  const texts = [...before, ...last].map(({ text }) => text);
  assert.deepEqual(
    texts,
    Array.from({ length: 10 }, (_, i) => `page ${String(i + 2)}`),
  );
  assert.equal(last.at(-1), sent.at(-1), 'a message is one object');
  await last[0]?.hide();
  assert.equal((await conversation.history({ limit: 5 })).length, 5);
  assert(!(await conversation.history({ limit: 5 })).includes(last[0] as Message));
});

test('files_go_up_and_come_down_with_progress', limits, async () => {
  const bytes = Uint8Array.from({ length: 3_000_000 }, (_, i) => (i * i) % 251);
  const heard = beto.once('message', ({ content }) => content.kind === 'files');
  const message = (await ana.conversation('beto')).send('the beach', { files: [{ data: bytes, name: 'beach.jpg' }] });
  const progress: number[] = [];
  message.on('progress', ({ doneBytes }) => progress.push(doneBytes));
  const { content } = await heard;
  assert(content.kind === 'files');
  assert.equal(content.text, 'the beach');
  const [file] = content.files;
  assert.deepEqual([file?.name, file?.type, file?.sizeBytes], ['beach.jpg', 'image/jpeg', bytes.length]);
  assert(progress.length >= 2 && progress.at(-1) === bytes.length, String(progress));
  assert.deepEqual(await file?.bytes(), bytes);
});

test('a_file_that_is_gone_fails_its_message_in_words', limits, async () => {
  const message = (await ana.conversation('beto')).send('', { files: ['/nowhere/at all.jpg'] });
  await assert.rejects(message.until('accepted'), /file not found: .*at all\.jpg/);
  assert.equal(message.state, 'failed');
});

test('presence_and_typing_are_told_to_who_watches', limits, async () => {
  const typing = ana.once('typing', ({ isOver }) => !isOver);
  const seen = ana.once('presence', ({ person, isOnline }) => person.handle === 'beto' && isOnline);
  await ana.watch('beto');
  await seen;
  await (await beto.conversation('ana')).typing();
  assert.equal((await typing).person.handle, 'beto');
});

test('a_user_who_is_watched_again_is_dropped_last', limits, async () => {
  const others = Array.from({ length: 64 }, (_, i) => ({ id: String(BigInt(beto.me.id) + BigInt(1_000 + i)) }));
  await ana.watch(beto.me, ...others.slice(0, 63));
  const dropped = await ana.watch(beto.me, ...others.slice(63));
  assert.deepEqual(
    dropped.map(({ id }) => id),
    [others[0]?.id],
  );
  await ana.watch();
});

test('a_block_holds_until_it_is_lifted', limits, async () => {
  const carla = await server.register('carla');
  const request = beto.once('request');
  await (await carla.conversation('beto')).send('do you know me?').until('accepted');
  const conversation = await request;
  assert.equal(conversation.name, 'carla');
  await conversation.block();
  await (await carla.conversation('beto')).send('hello?').until('accepted');
  await conversation.unblock();
  const heard = hears(beto, 'and now?');
  await (await carla.conversation('beto')).send('and now?').until('accepted');
  await heard;
  assert.deepEqual(
    (await conversation.history()).map(({ text }) => text),
    ['do you know me?', 'and now?'],
  );
});

test('a_server_that_ends_every_connection_is_left_for_the_next_one', limits, async () => {
  const broken = createServer((socket) => socket.destroy());
  await once(broken.listen(0, '127.0.0.1'), 'listening');
  const address = `http://127.0.0.1:${String((broken.address() as AddressInfo).port)}`;
  const options = { server: [address, server.url], handle: 'dani', password, store: server.store('dani') };
  const dani = server.use(await Account.register(options));
  await dani.untilSynced();
  await (await dani.conversation('ana')).send('by the second one').until('accepted');
  broken.close();
});

test('a_journal_becomes_short_again_and_loses_nothing', limits, async () => {
  const erik = await server.register('erik');
  const conversation = await erik.conversation('erik');
  const texts = Array.from({ length: 8 }, (_, i) => String(i).repeat(60_000));
  await Promise.all(texts.map((text) => conversation.send(text).until('accepted')));
  const bytes = (): number => statSync(join(server.store('erik'), 'journal')).size;
  assert(bytes() > 400_000);
  // What has not come back as an event and been shown is kept by a short journal, too.
  const hasAll = async (): Promise<boolean> =>
    (await erik.ask('overview')).conversations.some(({ taken }) => taken === texts.length);
  while (!(await hasAll())) await sleep(20);
  await erik.close();
  // It may have been shortened amid the events, and up to 256 KiB it is left as it is.
  const longBytes = 256 * 1024;
  const shortBytes = bytes() > longBytes ? 100_000 : longBytes;
  const again = await server.open('erik');
  await (await again.conversation('erik')).send('the last').until('accepted');
  for (let i = 0; i < 100 && bytes() > shortBytes; i++) await sleep(50);
  assert(bytes() < shortBytes, `${String(bytes())} bytes of journal`);
  await again.close();
  const third = await server.open('erik');
  const all = (await (await third.conversation('erik')).history()).map(({ text }) => text);
  assert.deepEqual(all, [...texts, 'the last']);
  assert.deepEqual(third.sending, []);
});

test('mistakes_are_told_in_words', limits, async () => {
  await assert.rejects(ana.conversation('nobody_at_all'), /no user has that handle/);
  await assert.rejects(server.open('ana'), /in use/);
  await assert.rejects(server.open('somebody'), /no account is logged in/);
  const store = server.store('other');
  const options = { server: server.url, handle: 'ana', password: 'a wrong password', store };
  await assert.rejects(
    Account.login(options),
    (error) => error instanceof ChasquiError && error.code === 'UNAUTHENTICATED',
  );
  await assert.rejects(
    Account.register(options),
    (error) => error instanceof ChasquiError && error.code === 'ALREADY_EXISTS',
  );
  await assert.rejects(Account.login({ ...options, server: 'ana.example' }), /http:\/\/HOST:PORT/);
  await assert.rejects(Account.login({ ...options, handle: 'a b' }), /invalid username "a b"/);
});
