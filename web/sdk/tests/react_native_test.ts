// The packed SDK in the React Native example, and on Hermes with SQLite and a real server.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { after, afterEach, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import type { Conversation } from '@chasqui/client';

import { until } from '../../../tests/harness/node/until.mjs';
import { seededRandom } from '../../../tests/harness/proxy/faults.mjs';
import { decode, Phone } from './hermes_phone.js';
import { password, Server } from './server.js';

const hermesPackages = [
  'hermes-engine-cli@0.12.0', // the last version that npm has as a program
  '@babel/preset-env@7',
  'abort-controller@3.0.0',
  'core-js@3',
  'esbuild@0.28',
  'fast-text-encoding@1.0.6',
];

const server = await Server.start({ 'limits.profile': 'bench', 'accounts.directory': true });
after(() => server.stop());
const project = server.store('project');
const env = { ...process.env, CI: '1', EXPO_OFFLINE: '1', EXPO_NO_TELEMETRY: '1', TMPDIR: server.folder };
const run = (program: string, ...words: string[]): string =>
  execFileSync(program, words, { cwd: project, env, encoding: 'utf8' }).trim();
cpSync('examples/react_native', project, { recursive: true });
const archive = run('npm', 'pack', '--silent', '--ignore-scripts', resolve('.'));
const flags = ['--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline', '--loglevel=error'];
run('npm', 'install', ...flags, `./${archive}`, ...hermesPackages);

test('the_example_passes_the_type_checker_and_the_linter', () => {
  run('node_modules/.bin/tsc', '--noEmit');
  const rules = JSON.stringify(resolve('../eslint.config.js'));
  const config = `import rules from ${rules};
    export default [...rules, { languageOptions: { parserOptions: { project: true } } }];`;
  writeFileSync(join(project, 'eslint.config.mjs'), config);
  run(resolve('../node_modules/.bin/eslint'), '--max-warnings', '0', '*.ts', '*.tsx');
});

const skip = parseInt(process.versions.node, 10) < 20 && `Metro needs Node.js 20, but this is ${process.version}`;
test('metro_bundles_the_example_and_the_current_hermes_compiles_it', { skip }, () => {
  run('node_modules/.bin/expo', 'export', '--platform', 'android', '--source-maps', '--max-workers', '1');
  const folder = join(project, 'dist/_expo/static/js/android');
  const [bytecode = '', map = ''] = readdirSync(folder).sort();
  assert.match(bytecode, /\.hbc$/);
  const sources = (JSON.parse(readFileSync(join(folder, map), 'utf8')) as { sources: string[] }).sources.join('\n');
  assert.match(sources, /platform_native\.js/);
  assert.doesNotMatch(sources, /platform_(web|node)|wasm/);
});

const files = {
  hermes: join(project, 'node_modules/hermes-engine-cli/linux64-bin/hermes'),
  bundle: join(project, 'hermes_bundle.js'),
  database: server.store('phone.db'),
};
let phone: Phone | undefined;
afterEach(() => phone?.kill());
async function launch({ isOffline = false } = {}): Promise<Phone> {
  await phone?.kill();
  phone = new Phone(files, isOffline);
  await phone.start();
  return phone;
}
let toAna: Conversation;

test('an_app_signs_up_on_hermes', async () => {
  cpSync('tests/hermes', join(project, 'hermes'), { recursive: true });
  cpSync('tests/hermes/bundle.js', join(project, 'bundle.mjs'));
  run('node', 'bundle.mjs');
  const beto = await server.register('beto');
  phone = new Phone(files);
  const signUp = { server: `${server.url.toUpperCase()}/`, handle: 'Ana', password };
  assert.deepEqual(await phone.start(signUp), { hasWebAssembly: false });
  await phone.run('send', { texts: ['Hola, ¿qué tal? 你好 👍'] });
  const { text, conversation } = await beto.once('message');
  toAna = conversation;
  beto.on('message', () => undefined);
  await toAna.send('hello').until('delivered');
  assert.deepEqual(await phone.run('search', { words: 'QUE' }), ['beto', text]);
  assert.deepEqual(await phone.run('devices'), ['app']);
  await phone.run('suspend');
  assert.equal((await phone.run<{ isOnline: boolean }>('state')).isOnline, false);
  await phone.run('resume');
  await toAna.send('again').until('delivered');
});

test('1000_messages_each_way_survive_20_kills', async (context) => {
  const random = seededRandom(1);
  const [stored, received, written]: [string[], Set<string>, string[]] = [[], new Set(), []];
  const watch = (app: Phone): Phone =>
    app.on('stored', (text: string) => stored.push(text)).on('received', (text: string) => received.add(text));
  for (let life = 1; life <= 20; life++) {
    await phone?.kill();
    phone = watch(new Phone(files));
    await phone.start();
    const texts = (who: string, length: number): string[] =>
      Array.from({ length }, (_, i) => `${who} ${String(life)}.${String(i)}`);
    phone.run('send', { texts: texts('ana', 200) }).catch(console.error);
    for (const text of texts('beto', 50)) {
      written.push(toAna.send(text).text);
      if (stored.length < 50 * life) await once(phone, 'stored');
    }
    await sleep(random() * 100);
  }
  await phone?.kill();
  phone = watch(new Phone(files));
  await phone.start();
  await phone.run('send', { texts: ['the end'] });
  await until('all messages', () => written.every((text) => received.has(text)));
  await until('the last message', async () => (await toAna.history({ limit: 50 })).some((m) => m.text === 'the end'));
  await toAna.send('goodbye').until('delivered');
  await phone.run('suspend');

  const pages = [await toAna.history({ limit: 200 })];
  for (let first = pages[0]?.[0]; first; first = pages[0]?.[0])
    pages.unshift(await toAna.history({ limit: 200, before: first.number }));
  const texts = pages.flat().map(({ text }) => text);
  assert(stored.length > 1_000);
  assert.equal(new Set(texts).size, texts.length);
  // A message that was being stored at a kill may have been sent too.
  assert.deepEqual(
    texts.filter((text) => stored.includes(text)),
    stored,
  );
  const offline = await (await launch({ isOffline: true })).run('history');
  assert.deepEqual(
    offline,
    pages.flat().map(({ number, text }) => `${String(number)} ${text}`),
  );
  context.diagnostic(
    `${String(stored.length)} stored and ${String(written.length)} received, of ${String(texts.length)}`,
  );
});

test('an_upload_of_20_mb_resumes_after_a_kill', async (context) => {
  const [path, content] = [server.store('video.mp4'), randomBytes(20_000_000)];
  writeFileSync(path, content);
  const first = await launch();
  const interrupted = new Promise((resolve) => {
    first.on('patch', (offset: number, size: number) => offset + size > 5e6 && resolve(first.kill()));
  });
  await first.run('attach', { text: 'video', path });
  rmSync(path);
  await interrupted;
  assert.notEqual(toAna.last?.text, 'video');
  const offsets: number[] = [];
  phone = new Phone(files).on('patch', (offset: number) => offsets.push(offset));
  await phone.start();
  await until('the video', () => toAna.last?.text === 'video');
  assert(Math.min(...offsets) > 5e6);
  assert(content.equals((await toAna.last?.files[0]?.bytes()) ?? Buffer.alloc(0)));
  assert(content.equals(decode(await phone.run('download'))));
  context.diagnostic(`resumed at byte ${String(offsets[0])}`);
});

test('a_photo_loses_its_location_on_hermes', async (context) => {
  const segment = (marker: string, body: string): string =>
    `\xff${marker}\0${String.fromCharCode(body.length + 2)}${body}`;
  const xmp = segment('\xe1', 'http://ns.adobe.com/xap/1.0/\0<exif:GPSLatitude>48.8577</exif:GPSLatitude>');
  const image = segment('\xc0', '\x08\0\x01\0\x01\x01\x01\x11\0') + segment('\xda', '\x01\x01\0\0\x3f\0');
  const pixels = `${'pixels'.repeat(500_000)}\xff\xd9`;
  writeFileSync(server.store('photo.jpg'), `\xff\xd8${xmp}${image}${pixels}`, 'latin1');
  const app = await launch();
  const before = app.cpuSeconds;
  await app.run('attach', { text: 'photo', path: server.store('photo.jpg'), stripMetadata: true });
  context.diagnostic(`${(app.cpuSeconds - before).toFixed(1)} s of CPU for 3 MB, with the relay`);
  await until('the photo', () => toAna.last?.text === 'photo');
  const bytes = Buffer.from((await toAna.last?.files[0]?.bytes()) ?? []);
  assert(bytes.toString('latin1') === `\xff\xd8${image}${pixels}`);
});
