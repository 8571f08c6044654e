// A bot never misses a message or fails silently.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { inspect, promisify } from 'node:util';

import { Account, type Message } from '@chasqui/client';

import { eventually, folderContains, newBot, options, sendAll } from './bot_fixture.js';
import { password, Server } from './server.js';

const web = fileURLToPath(new URL('../../../', import.meta.url));
let server: Server;
let ana: Account;

before(async () => {
  server = await Server.start({ 'limits.profile': 'bench' });
  ana = await server.register('ana');
});
after(() => server.stop());

async function restart(account: Account): Promise<Account> {
  await account.close();
  return server.open(account.me.handle);
}
function runProgram(code: string, ...args: string[]): Promise<{ stdout: string; stderr: string }> {
  const program = `import { Account, useCore } from '@chasqui/client'; ${code}`;
  return promisify(execFile)('node', ['--input-type=module', '-e', program, ...args], {
    cwd: join(web, 'sdk'),
    timeout: 60_000,
  });
}

test('messages_wait_while_there_is_no_listener', options, async () => {
  const { bot, toBot } = await newBot(server, ana);
  await sendAll(toBot, '1', '2', '3', '4', '5');
  const seen = [(await bot.once('message')).text];
  await bot.once('message', ({ text }) => void seen.push(text));
  const listener = ({ text }: Message): void => {
    seen.push(text);
    bot.off('message', listener);
  };
  bot.on('message', listener);
  await eventually(() => seen.length === 3);
  (await restart(bot)).on('message', ({ text }) => seen.push(text));
  await eventually(() => seen.length >= 5);
  assert.deepEqual(seen, ['1', '2', '3', '4', '5']);
});

test('close_sends_the_receipts_that_were_still_delayed', options, async () => {
  const { bot, toBot, toUser } = await newBot(server, ana);
  await sendAll(toUser, 'hello'); // A message request would have no receipts.
  const message = toBot.send('last');
  await (await bot.once('message')).markRead();
  await bot.close();
  await message.until('read');
});

test('a_listener_that_throws_is_reported_and_its_message_is_not_repeated', options, async () => {
  const { bot, toBot } = await newBot(server, ana);
  const cause = new Error('not a number');
  bot.on('message', () => Promise.reject(cause));
  toBot.send('poison');
  const error = await bot.once('error');
  assert.deepEqual([error.act, error.cause], ['listener', cause]);
  const next = (await restart(bot)).once('message');
  toBot.send('healthy');
  assert.equal((await next).text, 'healthy');
});

test('without_an_error_listener_the_process_logs_and_continues', options, async () => {
  const { bot, name, toBot } = await newBot(server, ana);
  await bot.close();
  await sendAll(toBot, 'poison', '21');
  const code = `const account = await Account.open({ store: process.argv[1] });
    account.on('message', (message) => {
      void message.reply(String(2 * JSON.parse(message.text))).until('read');
      void account.close();
    });`;
  assert.match((await runProgram(code, server.store(name))).stderr, /a "message" listener failed/);
  assert.equal((await toBot.history()).at(-1)?.text, '42');
});

test('a_message_is_repeated_after_a_crash_if_its_reply_was_not_stored', options, async () => {
  const { bot, name, toBot } = await newBot(server, ana);
  await bot.close();
  await sendAll(toBot, 'the report, please');
  const code = `const account = await Account.open({ store: process.argv[1] });
    class Stalled extends Blob { stream() { return new ReadableStream(); } }
    (await account.once('message')).reply('', { files: [new Stalled(['report'])] });
    for (let i = 0; i < 10; i++) await account.setProfile({ name: String(i) });
    process.exit();`;
  await runProgram(code, server.store(name));
  await sendAll(toBot, 'later');
  assert.equal((await (await server.open(name)).once('message')).text, 'the report, please');
});

test('a_failed_send_that_nobody_awaits_is_an_error_event', options, async () => {
  const { bot, toUser } = await newBot(server, ana);
  const error = bot.once('error');
  await assert.rejects(toUser.send('', { files: [server.store('awaited')] }).until('stored'), { code: 'NOT_FOUND' });
  toUser.send('', { files: [server.store('ignored')] });
  assert.match((await error).message, /file not found: .*ignored/);
});

test('close_sends_the_queued_messages_and_settles_every_wait', options, async () => {
  const { bot, toBot, toUser } = await newBot(server, ana);
  toUser.send('log', { files: [Buffer.from('red')] });
  const waits = [toUser.send('alert').until('read'), bot.once('typing')];
  await Promise.all([bot.close({ timeoutMs: 60_000 }), bot.close()]);
  assert.deepEqual(
    (await toBot.history()).map(({ text }) => text),
    ['log', 'alert'],
  );
  const late = [
    bot.untilSynced(),
    bot.devices(),
    toUser.history(),
    toUser.markRead(),
    toUser.send('x').until('accepted'),
  ];
  await Promise.all([...waits, ...late].map((wait) => assert.rejects(wait, /account is closed/)));
});

test('close_causes_no_unhandled_rejection_in_an_abandoned_chain', options, async () => {
  const program = `
    import { Account } from '@chasqui/client';
    process.on('unhandledRejection', ({ message }) => console.log(message));
    const account = await Account.open({ store: process.argv[1] });
    const message = (await account.conversation('ana')).send('never read');
    account.once('message').then(console.log);
    void message.until('read');
    message.until('read').then(console.log).finally(() => console.log('settled'));
    message.until('stored').then(() => Promise.reject(new Error('a bug of the application')));
    await account.close();`;
  const { bot, name } = await newBot(server, ana);
  await bot.close();
  const args = ['--input-type=module', '--eval', program, server.store(name)];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: web });
  assert.deepEqual(stdout.trim().split('\n').sort(), ['a bug of the application', 'settled']);
});

test('a_revoked_device_rejects_every_wait_and_keeps_its_folder_until_forget', options, async () => {
  const { bot, name } = await newBot(server, ana);
  const store = server.store(name);
  await bot.close();
  const other = await Account.login({ server: server.url, handle: name, password, store: server.store('revoker') });
  await server.use(other).endDevice(1);
  const revoked = await server.open(name);
  const message = (await revoked.conversation('ana')).send('unsent alert');
  const waits = [
    message.until('accepted'),
    revoked.untilSynced(),
    revoked.once('message'),
    revoked.devices(),
    revoked.conversation('stranger'),
  ];
  await Promise.all(waits.map((wait) => assert.rejects(wait, { code: 'UNAUTHENTICATED' })));
  assert.equal((await revoked.once('ended')).cause, 'revoked');
  await revoked.close();
  assert(await folderContains(store, 'unsent alert'));
  writeFileSync(join(store, 'files', 'own.txt'), 'the application wrote this');
  await Account.forget({ store });
  assert(!(await folderContains(store, 'unsent alert')));
  assert(await folderContains(store, 'the application wrote this'));
});

test('close_resolves_offline_and_an_unknown_device_keeps_its_data', options, async (context) => {
  const lost = await Server.start();
  context.after(() => lost.stop());
  const bot = await lost.register('bot');
  await lost.kill();
  (await bot.conversation('bot')).send('written offline');
  const waiting = assert.rejects(bot.devices(), /account is closed/);
  const [error] = await Promise.all([bot.once('error'), bot.close({ timeoutMs: 100 }), waiting]);
  assert.match(error.message, /unsent messages \(1\)/);
  rmSync(lost.store('data'), { recursive: true });
  await lost.start();
  const unknown = await lost.open('bot');
  assert.equal((await unknown.once('ended')).cause, 'unknown-device');
  await unknown.close();
  assert(await folderContains(lost.store('bot'), 'written offline'));
});

test('a_restart_restores_names_and_the_votes_of_an_earlier_poll', options, async () => {
  const { bot } = await newBot(server, ana);
  await bot.setProfile({ name: 'Deployer' });
  const group = await bot.createGroup({ title: 'Release' });
  const joined = await ana.join(await group.createLink());
  const poll = group.sendPoll({ question: 'deploy?', options: ['yes', 'no'] });
  await poll.vote(0);
  await sendAll(group, ...Array.from({ length: 110 }, (_, i) => String(i))); // more than a page
  await bot.close();
  await (await joined.history({ before: Number(poll.number) + 1, limit: 1 }))[0]?.vote(1);
  const again = await restart(bot);
  assert.deepEqual([again.me.name, (await again.conversation(group.id)).name], ['Deployer', 'Release']);
  const { id, votes } = await again.once('update');
  assert.equal(id, poll.id);
  assert.deepEqual(votes.map((vote) => [vote.from.handle, ...vote.options]).sort(), [
    ['ana', 1],
    [bot.me.handle, 0],
  ]);
});

test('skip_history_emits_only_the_messages_after_the_login', options, async () => {
  const { bot, name, toBot } = await newBot(server, ana);
  await sendAll(toBot, 'old');
  const login = { server: server.url, handle: name, password, skipHistory: true };
  const fresh = await Account.login({ ...login, store: server.store('fresh') });
  await fresh.close();
  await sendAll(toBot, 'new');
  const first = await (await server.open('fresh')).once('message');
  assert.equal(first.text, 'new');
  assert.equal((await first.conversation.history()).length, 2);

  const { link } = await bot.linkDevice();
  const linked = server.use(await Account.loginByLink({ link, store: server.store('linked'), skipHistory: true }));
  toBot.send('newest');
  assert.equal((await linked.once('message')).text, 'newest');
});

test('a_message_can_be_logged', options, async () => {
  const { bot, toBot } = await newBot(server, ana);
  const sent = await toBot
    .send('good morning', { files: [{ data: Buffer.from('x'), name: 'sun.txt' }] })
    .until('accepted');
  const message = await bot.once('message');
  for (const shown of [JSON.stringify(message), inspect(message)])
    assert.match(shown, new RegExp(`${String(sent.id)}.*ana.*good morning.*sun.txt`, 's'));
  assert.match(JSON.stringify([message.conversation, bot]), /"name":"ana".*"isOnline":true/);
});

test('a_page_in_place_of_the_core_is_explained', options, async () => {
  const code = `useCore(Buffer.from('<!doctype html>'));
    await Account.load().catch((error) => console.log(error.message));`;
  assert.match((await runProgram(code)).stdout, /cannot load chasqui.wasm.*useCore\(\)/);
});

test('the_types_compile_in_a_strict_project_without_the_dom', options, async () => {
  const cwd = server.store('project');
  mkdirSync(join(cwd, 'node_modules/@chasqui'), { recursive: true });
  symlinkSync(join(web, 'sdk'), join(cwd, 'node_modules/@chasqui/client'));
  symlinkSync(join(web, 'node_modules/@types'), join(cwd, 'node_modules/@types'));
  writeFileSync(join(cwd, 'bot.mts'), "export * from '@chasqui/client';");
  const flags = '--noEmit --strict --target es2022 --lib es2022 --module nodenext --types node --skipDefaultLibCheck';
  const { stdout } = await promisify(execFile)(join(web, 'node_modules/.bin/tsc'), [...flags.split(' '), 'bot.mts'], {
    cwd,
  });
  assert.equal(stdout, '');
});
