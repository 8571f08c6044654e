// What sdk.md shows, run as it stands, with the package as `npm pack` makes it, in a folder outside of the
// repository. With CHASQUI_FROM_GIT it is installed from the repository's git address, which builds the last commit.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';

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
function shown(name: string): string {
  const page = readFileSync(join(web, '../docs/reference/sdk.md'), 'utf8');
  const code = new RegExp(`\`\`\`js\\n(// ${name}\\n[^]*?)\`\`\``).exec(page)?.[1];
  assert(code !== undefined, `docs/reference/sdk.md shows no ${name}`);
  assert(code.includes('http://127.0.0.1:8080'));
  return code.replaceAll('http://127.0.0.1:8080', server.url);
}

test('the_bot_of_the_page_answers', { timeout: 90_000 }, async () => {
  const code = shown('bot.js');
  assert(code.trim().split('\n').length <= 15, 'a bot is 15 lines');
  writeFileSync(join(outside, 'bot.js'), code);
  const ana = await server.register('ana');
  const bot = spawn('node', ['bot.js'], {
    cwd: outside,
    env: { ...process.env, BOT_PASSWORD: password },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  try {
    await once(bot.stdout, 'data');
    const answer = ana.once('message');
    (await ana.conversation('echo_bot')).send('hola');
    assert.equal((await answer).text, 'hola, hola');
  } finally {
    const over = once(bot, 'exit');
    bot.kill();
    await over;
  }
});
