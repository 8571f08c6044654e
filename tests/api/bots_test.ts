// Bot accounts, their tokens, and incoming webhooks.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';

import { Account } from '@chasqui/client';

import { freePort } from '../harness/node/free_port.mjs';
import { untilOk } from '../harness/node/http.mjs';
import { end, outputPath, run, start, temporaryFolder } from '../harness/node/processes.mjs';
import { until } from '../harness/node/until.mjs';
import { assertHas } from './harness/assertions.ts';
import { bodyOf, Client, fails } from './harness/client.ts';
import { Server } from './harness/server.ts';
import { hashOf, logIn, newAdmin, newBot, newToken, newUser, User } from './harness/users.ts';

const server = await Server.start();
const admin = await newAdmin(server);
const anonymous = new Client(server);

async function newHook(): Promise<{ bot: User; conversation: string; url: string; device: number }> {
  const bot = await newBot(admin);
  const conversation = await admin.createGroup(bot);
  const { url, id } = await admin.call('create_hook', { user: bot.handle, to: conversation });
  assert(url);
  return { bot, conversation, url, device: id };
}

test('a_bot_is_marked_and_cannot_log_in', async () => {
  const bot = await newBot(admin);
  assertHas(await admin.call('get_profile', { user: bot.handle }), { is_bot: true });
  assertHas((await admin.call('get_message', await bot.send(admin.handle, 'beep'))).sender, { is_bot: true });
  await fails(logIn(bot), 401);
  await fails(admin.call('issue_reset', { user: bot.handle }), 400);
  const link = `${server.url}/#device=${bot.token}.${bot.handle}`;
  await assert.rejects(Account.loginByLink({ link, store: temporaryFolder() }), {
    code: /UNAUTHENTICATED|PERMISSION_DENIED/,
  });
  await bot.call('get_me');
});

test('an_administrator_cannot_get_a_token_for_a_person', async () => {
  const user = (await newUser(server)).handle;
  await fails(newToken(admin, user, ['messages:read']), 400);
  await fails(admin.call('create_hook', { user, to: admin.handle }), 400);
});

test('tokens_are_scoped_limited_and_revoked_separately', async () => {
  const bot = await newBot(admin, ['messages:write']);
  const user = bot.handle;
  assert.match((await fails(bot.call('list_conversations'), 403, 'MISSING_SCOPE')).detail, /messages:read/);
  assertHas((await admin.call('get_user', { user })).devices[0], { id: bot.device, scopes: ['messages:write'] });
  for (const scopes of [[], ['everything']]) await fails(newToken(admin, user, scopes), 400);
  const others = await Promise.all(Array.from({ length: 9 }, () => newToken(admin, user, ['files'])));
  await fails(newToken(admin, user, ['files']), 400);
  await admin.call('revoke_device', { user, device: bot.device });
  await fails(bot.call('get_me'), 401);
  for (const other of [...others, await newToken(admin, user, ['files'])]) await other.call('get_me');
});

test('only_the_hash_of_a_token_is_stored', async () => {
  const secret = Buffer.from((await newBot(admin)).token.slice(-64), 'hex');
  await server.kill();
  const files = (await run('find', [server.data, '-type', 'f'])).trim().split('\n');
  const stored = Buffer.concat(files.map((path) => readFileSync(path)));
  await server.restart();
  assert(stored.includes(hashOf(secret), 0, 'hex'));
  assert(!stored.includes(secret) && !stored.includes(secret.toString('hex')));
});

test('a_hook_accepts_json_and_forms_and_honours_idempotency_keys', async () => {
  const { url, conversation } = await newHook();
  const payload = JSON.stringify({ text: '1 + 1 = 2, 100%', channel: '#other', username: 'ceo', icon_emoji: ':x:' });
  const key = { 'Idempotency-Key': 'key' };
  const responses = [
    await anonymous.raw('POST', url, new URLSearchParams({ payload })),
    await anonymous.raw('POST', url, payload, { 'Content-Type': 'application/x-www-form-urlencoded' }),
    await anonymous.raw('POST', url, payload, key),
    await anonymous.raw('POST', url, payload, key),
  ];
  for (const response of responses) assert.equal(await response.text(), 'ok');
  for (const body of ['', '{}', 'payload=%', '{"blocks":[null,1,{"text":[]}],"attachments":5}'])
    await fails(anonymous.raw('POST', url, body).then(bodyOf), 400);
  assert.deepEqual(await admin.texts(conversation), Array(3).fill('1 + 1 = 2, 100%'));
});

test('slack_markup_blocks_and_attachments_become_text', async () => {
  const { url, conversation } = await newHook();
  const plain = (text: string) => ({ type: 'plain_text', text });
  const cases: [object, RegExp][] = [
    [{ text: 'a &lt; b &amp;&amp; <https://example.org/1|build>' }, /^a < b && build \(https:\/\/example.org\/1\)$/],
    [{ text: 'load < 5 and free > 2' }, /^load < 5 and free > 2$/],
    [
      {
        blocks: [
          { type: 'header', text: plain('Deploy') },
          { type: 'section', text: plain('Done'), fields: [plain('v2')] },
          { type: 'context', elements: [plain('by CI')] },
        ],
      },
      /^Deploy\s+Done\s+v2\s+by CI$/,
    ],
    [
      { attachments: [{ pretext: 'Alert', title: 'Disk', fields: [{ title: 'Host', value: 'db1' }] }] },
      /^Alert\s+Disk\s+Host: db1$/,
    ],
    [{ attachments: [{ fallback: 'Summary' }] }, /^Summary$/],
  ];
  for (const [payload, expected] of cases) {
    await bodyOf(await anonymous.raw('POST', url, JSON.stringify(payload)));
    assert.match((await admin.texts(conversation)).at(-1) ?? '', expected);
  }
});

test('a_hook_stops_when_its_bot_is_removed_or_it_is_revoked', async () => {
  const { bot, url, conversation, device } = await newHook();
  const post = () => anonymous.raw('POST', url, '{"text":"hi"}').then(bodyOf);
  await post();
  await admin.call('remove_member', { conversation, user: bot.handle });
  await fails(post(), 403);
  await admin.call('revoke_device', { user: bot.handle, device });
  await fails(post(), 401);
});

test('alertmanager_posts_an_alert_and_counts_it_as_delivered', async (t) => {
  const { url, conversation } = await newHook();
  const example = /```yaml\n(.*?)```/s.exec(readFileSync('../../docs/using/bots.md', 'utf8'))?.[1];
  assert(example);
  const config = outputPath('alertmanager.yml');
  writeFileSync(config, example.replace(/api_url: .*/, `api_url: ${url}`).replace(/group_wait: .*/, 'group_wait: 0s'));
  const address = `127.0.0.1:${await freePort()}`;
  const child = start('alertmanager', 'prometheus-alertmanager', [
    `--config.file=${config}`,
    `--storage.path=${temporaryFolder()}`,
    `--web.listen-address=${address}`,
    '--cluster.listen-address=',
  ]);
  t.after(() => end(child, 'SIGKILL'));
  await untilOk(`http://${address}/-/ready`);
  await run('amtool', [
    `--alertmanager.url=http://${address}`,
    'alert',
    'add',
    'alertname=DiskFull',
    '--annotation=summary=db1 is full',
  ]);

  const text = await until('the alert arrives', async () => (await admin.texts(conversation))[0]);
  assert.match(text, /\[FIRING:1\].*DiskFull.*db1 is full/s);
  const metrics = await until('Alertmanager has read the response', async () => {
    const page = await (await fetch(`http://${address}/metrics`)).text();
    return /notification_requests_total{integration="slack"} [1-9]/.test(page) && page;
  });
  assert.match(metrics, /notification_requests_failed_total{integration="slack"} 0/);
});
