// Tests the demo as a visitor uses it. `./dev demo --screenshot` runs this file and keeps its two screenshots.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { promisify } from 'node:util';

import { freePort } from '../../../tests/harness/node/free_port.mjs';
import { laptop, openBrowser, phone, until, Visitor } from './people.js';

const programs = process.env['CHASQUI_BIN_DIR'] ?? '';
const root = mkdtempSync(join(tmpdir(), 'chasqui demo '));
const folder = join(root, 'demo');
const otherData = join(root, 'other');

async function run(program: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(program, args, { env: { ...process.env, CHASQUID_DATA_DIR: otherData } })).stdout;
}

const demoIn = (data: string, ...args: string[]): Promise<string> => run('../../demo/main.py', programs, data, ...args);
const read = (name: string): string => readFileSync(join(folder, name), 'utf8');

async function start(...args: string[]): Promise<{ url: string; password: string }> {
  const output = await demoIn(folder, ...args);
  const [, url, password] =
    /running at (http:\/\/127\.0\.0\.1:\d+)\s+Username: demo\s+Password: (\S+)/.exec(output) ?? [];
  assert(url && password, output);
  return { url, password };
}

let login = await start('--port', String(await freePort()));
after(async () => {
  await demoIn(folder, '--stop');
  rmSync(root, { recursive: true });
});

function cli(...args: string[]): Promise<string> {
  return run(join(programs, 'chasqui'), '--home', join(folder, 'homes/demo'), '--server', login.url, ...args);
}

async function assertBotAnswers(text: string, answer: string): Promise<void> {
  await cli('send', 'demo_bot', text);
  await until(async () => (await cli('history', 'demo_bot', '--limit', '1')).includes(answer));
}

test('the_samples_have_organized_chats', async () => {
  const chats = await cli('chats');
  assert.match(chats, /Weekend hike .* pinned/);
  assert.match(chats, /Neighbours .* muted except for mentions/);
  assert.doesNotMatch(chats, /request|invitation/);
  assert.match(await cli('chats', '--archived'), /Moving day/);
  assert.match(await cli('starred'), /Saturday/);
});

test('a_visitor_logs_in_and_sees_the_sample_group', async (t) => {
  const browser = await openBrowser();
  t.after(() => browser.close());
  const visitor = await Visitor.arrive(browser, login.url, laptop);
  const { page } = visitor;
  await page.evaluate(() => localStorage.setItem('chasqui notifications', 'off')); // Hides the offer.
  await page.reload();
  await page.getByLabel('Username').fill('demo');
  await page.getByLabel('Password', { exact: true }).fill(login.password);
  await visitor.click('Log in');
  await page.getByText('Weekend hike').first().click();
  await visitor.sees('Which day suits you?');
  await visitor.sees('The Condor Trail');
  await visitor.seesTick('Already packed', 'read');
  await page.waitForFunction(() => [...document.images].some(({ naturalWidth }) => naturalWidth === 960));
  await visitor.click('Dismiss');
  await page.mouse.move(0, 0);
  await visitor.picture('laptop_chat');
  assert(phone.viewport);
  await page.setViewportSize(phone.viewport);
  await until(() => visitor.isInSight(page.locator('.bubble', { hasText: 'Already packed' })));
  await visitor.picture('phone_chat');
  assert.deepEqual(visitor.faults, []);
});

test('the_bot_answers_immediately_and_after_a_delay', async () => {
  await assertBotAnswers('¿qué tal?', 'You wrote:\n    ¿qué tal?');
  await assertBotAnswers('format', 'code block');
  await assertBotAnswers('later 99999', 'from 1 to 3600 seconds');
  await assertBotAnswers(' Later 1 ', 'delayed answer');
});

test('a_second_run_prints_the_login_of_the_running_demo', async () => {
  const pid = read('chasquid.pid');
  assert.deepEqual(await start(), login);
  assert.equal(read('chasquid.pid'), pid);
});

test('the_demo_stops_and_restarts_with_its_data_beside_a_busy_port', async (t) => {
  const [, botUrl = ''] = /outbound.allow = \["(.*)"\]/.exec(read('chasquid.toml')) ?? [];
  assert.equal((await fetch(botUrl, { method: 'POST', body: '{}' })).status, 401);
  assert.equal(await demoIn(folder, '--stop'), 'The demo has stopped.\n');
  assert.equal(await demoIn(folder, '--stop'), 'The demo is not running.\n');
  await assert.rejects(fetch(botUrl));
  assert.equal(read('bot.log'), '');

  const previous = login;
  const occupant = createServer().listen(Number(new URL(previous.url).port), '127.0.0.1');
  t.after(() => occupant.close());
  await once(occupant, 'listening');
  login = await start();
  assert.notEqual(login.url, previous.url);
  assert.equal(login.password, previous.password);
  await assertBotAnswers('help', 'three commands');
  assert.match(await cli('history', 'demo_bot'), /qué tal/);
});

test('a_reset_erases_only_the_data_of_the_demo', async () => {
  await assert.rejects(demoIn(root, '--reset'), /files that the demo did not create/);
  login = await start('--reset');
  assert.doesNotMatch(await cli('history', 'demo_bot'), /qué tal/);
  assert(!existsSync(otherData));
});
