// Runs the examples of http_api.md, bots.md and embedded_chat.md in docs/using/, with only their addresses changed.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';

import { freePort } from '../harness/node/free_port.mjs';
import { end, programPath, run, start, temporaryFolder } from '../harness/node/processes.mjs';
import { until } from '../harness/node/until.mjs';
import { Operator } from './harness/client.ts';
import { Server } from './harness/server.ts';
import { Site } from './harness/site.ts';
import { password, register } from './harness/users.ts';

const botPort = String(await freePort());
const site = await Site.start();
const server = await Server.start({ ...site.settings, 'outbound.allow': [`http://127.0.0.1:${botPort}`] });
const folder = temporaryFolder();

function examples(page: string, language: string): string[] {
  const text = readFileSync(`../../docs/using/${page}`, 'utf8')
    .replace(/http:\/\/127\.0\.0\.1:8080|\b9000\b/g, (match) => (match === '9000' ? botPort : server.url))
    .replace(/^link=.*/m, `link=${site.publish('<title>Example</title>')}`);
  return [...text.matchAll(/```(\w+)\n(.*?)```/gs)].flatMap(([, name, code = '']) => (name === language ? [code] : []));
}

function shell(...scripts: string[]): Promise<string> {
  const setup = `cd '${folder}'; export no_proxy='*'
    chasqui() { '${programPath('chasqui')}' --home home --server ${server.url} "$@"; }`;
  return run('bash', ['-euo', 'pipefail', '-c', [setup, ...scripts].join('\n')]);
}

await shell(`chasqui register ana --password-file - <<<'${password}'`);
await new Operator(server).call('set_admin', { user: 'ana', is_admin: true });
const [beto, carla] = [await register(server, { handle: 'beto' }), await register(server, { handle: 'carla' })];

test('the_curl_examples_work', async () => {
  const report = randomBytes(2_000_000);
  writeFileSync(`${folder}/report.pdf`, report);
  assert.match(await shell(...examples('http_api.md', 'sh')), /ana: Build 1842 passed\nana: hi\n/);
  assert.deepEqual(await beto.texts('ana'), ['Build 1842 passed', 'Are you there?', 'Nightly report']);
  assert.equal((await carla.call('get_message', { conversation: 'ana', seq: 1 })).link_preview?.title, 'Example');
  assert(readFileSync(`${folder}/copy.pdf`).equals(report));
});

test('the_embedded_login_example_works', async () => {
  assert.match(await shell(...examples('embedded_chat.md', 'sh')), /"handle":"guest__[0-9a-f]{16}","token":/);
  assert((await new Operator(server).call('get_user', { user: 'shop' })).is_confined);
});

test('the_bot_examples_work', async (t) => {
  const scripts = examples('bots.md', 'sh');
  const output = await shell(...scripts.slice(0, -1), 'echo " $TOKEN $WEBHOOK_SECRET"');
  const [TOKEN, WEBHOOK_SECRET] = output.trim().split(/\s+/).slice(-2);
  const args = ['--input-type=module', '--eval', ...examples('bots.md', 'js')];
  const echo = start('echo', process.execPath, args, { SERVER: server.url, TOKEN, WEBHOOK_SECRET });
  t.after(() => end(echo, 'SIGKILL'));
  await beto.send('alerts', 'ping');
  await until('the bot replies', async () => (await beto.texts('alerts')).length === 4);
  assert.deepEqual(await beto.texts('alerts'), [
    'The disk is full',
    'Deployed build 1842 (https://ci.example.org/1842)',
    'ping',
    'ping',
  ]);
  assert.match(await shell(...scripts.slice(-1)), /Last delivery/);
});
