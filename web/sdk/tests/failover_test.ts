// HTTP requests leave a node that cannot serve, and a change whose outcome is unknown is not repeated.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { after, before, beforeEach, test } from 'node:test';

import { Account } from '@chasqui/client';

import { isOk } from '../../../tests/harness/node/http.mjs';
import { until } from '../../../tests/harness/node/until.mjs';
import { HttpProxy } from '../../../tests/harness/proxy/http_proxy.mjs';
import { options } from './bot_fixture.js';
import { password, Server } from './server.js';

const page = 'https://chat.example.org';
const newPassword = 'another long password';

let nodes: [Server, Server, Server];
let first: HttpProxy;
let second: HttpProxy;

async function register(handle: string, server = [first.url, second.url]): Promise<Account> {
  return nodes[1].use(await Account.register({ server, handle, password, store: nodes[1].store(handle) }));
}

async function transferFile(account: Account): Promise<void> {
  const content = randomBytes(600_000);
  const message = (await account.conversation(account.me)).send('', { files: [content] });
  await message.until('accepted');
  assert.ok(content.equals((await message.files[0]?.bytes()) ?? new Uint8Array()));
}

before(async () => {
  nodes = await Server.startCluster({ 'limits.profile': 'bench', 'node.shards': 2, 'http.origins': [page] });
  [first, second] = await Promise.all([HttpProxy.start(nodes[1].address), HttpProxy.start(nodes[2].address)]);
});
beforeEach(() => {
  for (const proxy of [first, second]) proxy.clear();
});
after(async () => {
  for (const proxy of [first, second]) proxy.stop();
  await Promise.all(nodes.map((node) => node.stop()));
});

test('an_upload_resumes_on_another_node_while_the_websocket_stays', options, async () => {
  const ana = await register('ana');
  first.rule = ({ url }) => (url.startsWith('/v1/uploads') && first.seen('PATCH').length > 1 ? 503 : undefined);
  await transferFile(ana);
  assert.ok(Number(second.seen('PATCH')[0]?.headers['upload-offset']) > 0);
});

test('a_download_leaves_a_node_that_signs_urls_but_cannot_read_the_file', options, async () => {
  first.rule = ({ line }) => (line.startsWith('GET /v1/files') ? 503 : undefined);
  await transferFile(await register('beto'));
  assert.equal(first.seen('GET /v1/files').length, 1);
});

test('a_change_with_a_lost_response_is_not_reported_as_a_wrong_password', options, async () => {
  const carla = await register('carla');
  first.inject('POST /v1/password', 'cut');
  await assert.rejects(carla.changePassword(password, newPassword), { code: 'UNAVAILABLE' });
  assert.deepEqual(second.seen('POST'), []);
  await carla.changePassword(newPassword, password);
});

test('a_change_skips_a_node_that_hangs', options, async () => {
  const dora = await register('dora');
  first.rule = () => () => undefined;
  await dora.api.beginTotp(password);
  assert.deepEqual(first.seen('POST /v1/me'), []);
});

test('requests_succeed_if_no_readiness_can_be_read', options, async () => {
  first.rule = () => 'reset';
  second.rule = ({ url }) => (url === '/readyz/node' ? 'reset' : undefined);
  const erik = await register('erik');
  await erik.changePassword(password, newPassword);
  await transferFile(erik);
});

test('another_cluster_in_the_list_logs_nobody_out', options, async (context) => {
  const stranger = await Server.start();
  const third = await HttpProxy.start(stranger.address);
  context.after(async () => {
    third.stop();
    await stranger.stop();
  });
  third.rule = () => 'reset';
  await (await register('gema', [third.url, second.url])).close();
  third.clear();
  const gema = await nodes[1].open('gema');
  await gema.api.beginTotp(password);
  await transferFile(gema);
  assert.match(stranger.log(), /session_refused/);
});

test('a_single_server_is_not_probed', options, async () => {
  await transferFile(await register('fina', [first.url]));
  assert.deepEqual(first.seen('GET /readyz'), []);
});

test('only_the_configured_origins_can_read_the_readiness', options, async () => {
  for (const origin of [page, 'https://other.example.org']) {
    const { headers } = await fetch(`${nodes[1].url}/readyz/node`, { headers: { Origin: origin } });
    assert.equal(headers.get('Access-Control-Allow-Origin'), origin === page ? page : null);
  }
});

test('an_upload_restarts_if_the_node_with_its_bytes_dies', options, async () => {
  const doomed = await HttpProxy.start(nodes[0].address);
  doomed.rule = async () => {
    if (doomed.seen('PATCH').length > 1) await nodes[0].kill();
    return undefined;
  };
  try {
    await transferFile(await register('hugo', [doomed.url, second.url]));
    assert.equal(second.seen('PATCH')[0]?.headers['upload-offset'], '0');
  } finally {
    doomed.stop();
  }
});

test('a_first_node_without_a_majority_is_skipped', options, async () => {
  await nodes[0].kill();
  rmSync(nodes[0].data, { recursive: true });
  nodes[0].start().catch(() => undefined); // This waits for a file that a refused node never writes.
  await until('node 1 responds', () => isOk(`${nodes[0].url}/healthz`));
  const server = nodes.map(({ url }) => url);
  const gala = await register('gala', server);
  await gala.api.beginTotp(password);
  await transferFile(gala);
  const { token } = await nodes[1].admin<{ token: string }>('POST', '/v1/admin/users/gala/password-reset');
  assert.deepEqual(await Account.resetPassword({ server, link: token, password: newPassword }), { handle: 'gala' });
});
