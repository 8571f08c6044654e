// What sdk.md shows, run as it stands, with the package as `npm pack` makes it, in a folder outside of the
// repository. With CHASQUI_FROM_GIT it is installed from the repository's git address, which builds the last commit.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';

import type { Message } from '@chasqui/client';

import { until } from '../../../tests/harness/node/until.mjs';
import { password, Server } from './server.js';

const web = fileURLToPath(new URL('../../../', import.meta.url));
let server: Server;
let outside: string;

before(async () => {
  server = await Server.start();
  outside = join(server.folder, 'bot');
  mkdirSync(outside);
  const npm = (...words: string[]): string => execFileSync('npm', words, { cwd: outside, encoding: 'utf8' });
  const from = process.env['CHASQUI_FROM_GIT']
    ? [`git+file://${join(web, '..')}`]
    : ['--ignore-scripts', `./${npm('pack', '--silent', '--ignore-scripts', join(web, 'sdk')).trim()}`];
  writeFileSync(join(outside, 'package.json'), JSON.stringify({ name: 'bot', private: true, type: 'module' }));
  npm('install', '--no-audit', '--no-fund', '--prefer-offline', '--loglevel=error', ...from);
});
after(() => server.stop());

// The program under that name in the page, less what differs here: the server.
function shown(name: string, path = 'docs/reference/sdk.md'): string {
  const page = readFileSync(join(web, '..', path), 'utf8');
  const code = new RegExp(`\`\`\`js\\n(// ${name}\\n[^]*?)\`\`\``).exec(page)?.[1];
  assert(code !== undefined, `${path} shows no ${name}`);
  assert(code.includes('http://127.0.0.1:8080'));
  return code.replaceAll('http://127.0.0.1:8080', server.url);
}

const env = { ...process.env, BOT_PASSWORD: password };

// Runs `code` as the file `name`, and calls `use` once the bot has printed that it is listening.
async function withBot(name: string, code: string, use: () => Promise<void>): Promise<void> {
  writeFileSync(join(outside, name), code);
  const bot = spawn('node', [name], { cwd: outside, env, stdio: ['ignore', 'pipe', 'inherit'] });
  const over = once(bot, 'exit');
  try {
    await once(bot.stdout, 'data');
    await use();
  } finally {
    bot.kill();
    await over;
  }
}

// Downloads each attachment, and returns its name, type and text.
function attachmentsOf({ content }: Message): Promise<string[][]> {
  assert(content.kind === 'files');
  return Promise.all(
    content.files.map(async (file) => [file.name, file.type, Buffer.from(await file.bytes()).toString()]),
  );
}

test('the_bot_of_the_page_answers', { timeout: 90_000 }, async () => {
  const code = shown('bot.js');
  assert(code.trim().split('\n').length <= 15, 'a bot is 15 lines');
  const ana = await server.register('ana');
  await withBot('bot.js', code, async () => {
    const answer = ana.once('message');
    (await ana.conversation('echo_bot')).send('hola');
    assert.equal((await answer).text, 'hola, hola');
  });
});

test('two_copies_of_the_bot_do_not_answer_each_other', { timeout: 90_000 }, async () => {
  const hugo = await server.register('hugo');
  const copy = (name: string, use: () => Promise<void>): Promise<void> =>
    withBot(`${name}.js`, shown('bot.js').replaceAll('echo_bot', name), use);
  await copy('echo_one', () =>
    copy('echo_two', async () => {
      const group = await hugo.createGroup({ title: 'Echoes' });
      for (const bot of ['echo_one', 'echo_two']) await group.add(bot);
      const texts: string[] = [];
      hugo.on('message', ({ text }) => void texts.push(text));
      for (const [round, text] of ['a', 'b', 'c'].entries()) {
        group.send(text);
        await until('both answers', () => texts.length >= 2 * round + 2);
      }
      assert.deepEqual(texts, ['a, a', 'a, a', 'b, b', 'b, b', 'c, c', 'c, c']);
    }),
  );
});

test('the_file_example_sends_a_file_and_exits', { timeout: 90_000 }, async () => {
  writeFileSync(join(outside, 'send_file.js'), shown('send_file.js'));
  writeFileSync(join(outside, 'report.pdf'), '%PDF sales');
  const beto = await server.register('beto');
  execFileSync('node', ['send_file.js', 'beto', 'report.pdf'], { cwd: outside, env, timeout: 60_000 });
  const message = await beto.once('message');
  assert.equal(message.text, 'Here is the report');
  assert.deepEqual(await attachmentsOf(message), [['report.pdf', 'application/pdf', '%PDF sales']]);
});

test('the_readme_bot_replies_with_a_file', { timeout: 90_000 }, async () => {
  const carla = await server.register('carla');
  await withBot('file_bot.mjs', shown('file_bot.mjs', 'web/sdk/README.md'), async () => {
    const answer = carla.once('message');
    (await carla.conversation('file_bot')).send('hola');
    assert.deepEqual(await attachmentsOf(await answer), [['message.txt', 'text/plain', 'hola\n']]);
  });
});

test('a_location_is_sent_by_both_documented_names', { timeout: 90_000 }, async () => {
  const [dora, eva] = [await server.register('dora'), await server.register('eva')];
  const conversation = await dora.conversation('eva');
  const location = { latitude: -12.0464, longitude: -77.0428, accuracyMeters: 20, name: 'Lima' };
  for (const method of ['sendLocation', 'sendPlace'] as const) {
    const received = eva.once('message');
    conversation[method](location);
    assert.deepEqual((await received).content, { kind: 'place', ...location });
  }
});
