// The cluster operations of the admin socket: each typed route against its released text command, also on broken nodes.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { test } from 'node:test';

import { freePort } from '../harness/node/free_port.mjs';
import { until } from '../harness/node/until.mjs';
import { assertHas, pluck } from './harness/assertions.ts';
import { fails, type Input, Operator, type Output, type Schemas } from './harness/client.ts';
import type { OperationId } from './harness/openapi.ts';
import { Server } from './harness/server.ts';
import { newUser } from './harness/users.ts';

async function printed<T extends object>(server: Server, command: string): Promise<T> {
  return JSON.parse(await server.command(command)) as T;
}

// Waits until the command prints the response of the route, because a status can change between the two requests.
async function same<Id extends OperationId>(
  server: Server,
  command: string,
  id: Id,
  input?: Input<Id>,
): Promise<Output<Id>> {
  const line = await until(`"${command}" prints the response of ${id}`, async () => {
    const response = JSON.stringify(await new Operator(server).call(id, input));
    return JSON.stringify(await printed(server, command)) === response && response;
  });
  return JSON.parse(line) as Output<Id>;
}

async function sameRefusal<Id extends OperationId>(
  server: Server,
  command: string,
  id: Id,
  input?: Input<Id>,
  status = 400,
): Promise<string> {
  const { detail } = await fails(new Operator(server).call(id, input), status);
  assert.deepEqual(await printed(server, command), { error: detail });
  return detail;
}

// The Operator client would repeat a request that gets 503.
function attemptOnce(server: Server, request: string): Promise<{ status: number; body: Schemas['Problem'] }> {
  return printed(server, `api ${request}`);
}

test('a_standalone_server_gives_the_same_results_both_ways', async (t) => {
  const server = await Server.start({ 'cluster.nodes_per_process': 2 });
  t.after(() => server.kill());
  const operator = new Operator(server);

  const status = await same(server, 'cluster', 'get_cluster');
  assertHas(status, { shards: 6, map_at: [1], places: [[1], [1], [1], [1], [1], [1]], backup: undefined });
  assertHas(status.processes[0], { process: 1, state: 'here', standing: 'serves', address: '', holds: 6 });
  const stats = await operator.call('get_stats');
  assert.equal(stats['nodes'], 2);
  assert.deepEqual(Object.keys(await printed(server, 'stats')), Object.keys(stats));
  assert.deepEqual(Object.keys(await operator.call('get_bundle')), ['time_ms', 'status', 'settings', 'metrics']);

  await sameRefusal(server, 'verify-status', 'get_verification', {}, 404);
  assertHas(await printed<Output<'start_verification'>>(server, 'verify'), { shards: 6, disks: 2 });
  await until('the verification ends', async () => (await operator.call('get_verification')).done);
  assertHas(await same(server, 'verify-status', 'get_verification'), { shards_done: 6, problems: [] });
  assertHas(await operator.call('start_verification'), { shards: 6, disks: 2 });

  assert.match(await server.command('confirm-clock'), /^{"done":true,"time_ms":\d+}$/);
  assert(Math.abs((await operator.call('confirm_clock')).time_ms - Date.now()) < 60_000);

  assertHas(await same(server, 'backup-info', 'get_backup_info'), { shards: 6, peers: 0, checkpoints: undefined });
  assertHas(await same(server, 'checkpoint', 'create_checkpoints'), {
    checkpoints: ['/store/staging/checkpoint', '/store-2/staging/checkpoint'],
  });

  const added = { cell: 1, shards: 2 };
  assertHas(await same(server, 'cell-add 1 2 dry-run', 'add_cell', { ...added, dry_run: true }), { done: false });
  assert.match(await sameRefusal(server, 'cell-close 0', 'close_cell', { cell: 0 }), /no cell would be open/);
  assert.match(await sameRefusal(server, 'cell-open 1', 'open_cell', { cell: 1 }), /no cell 1/);
  assert.match(await sameRefusal(server, 'cell-add 1 2 region=x', 'add_cell', { ...added, region: 'x' }), /region x/);

  assert.match(await sameRefusal(server, 'replace 2', 'replace_node', { node: 2 }), /standalone/);
  assert.match(await sameRefusal(server, 'invite', 'invite_node'), /no peer address/);
  const address = `127.0.0.1:${await freePort()}`;
  assert.match(
    await sameRefusal(server, `invite address=${address} zone=A`, 'invite_node', { address, zone: 'A' }),
    /zone/,
  );
  const invitation = await operator.call('invite_node', { address, zone: 'a' });
  assertHas(invitation, { done: true, address, lasts_s: 600, has_zones: true });
  const second = await printed<Output<'invite_node'>>(server, `invite address=${address} zone=a`);
  assert.notEqual(second.word, invitation.word);
  assert.equal(JSON.stringify({ ...second, word: invitation.word }), JSON.stringify(invitation));
});

test('a_malformed_request_is_refused', async (t) => {
  const server = await Server.start();
  t.after(() => server.kill());
  for (const request of [
    'POST /v1/admin/cluster/nodes/one/drain',
    'POST /v1/admin/cluster/shards/0/move {"from":1}',
    'POST /v1/admin/cluster/upgrade {"dryrun":true}',
    'POST /v1/admin/cluster/upgrade?dry_run=true',
  ]) {
    assertHas((await attemptOnce(server, request)).body, { code: 'INVALID_ARGUMENT' });
  }
  assert.equal((await attemptOnce(server, 'GET /v1/admin/cluster/upgrade')).status, 405);
  assert.match(await server.command('drain one'), /^error the commands are/);
});

test('a_cluster_gives_the_same_results_both_ways_until_and_after_it_loses_its_majority', async (t) => {
  const nodes = await Server.createCluster();
  const [first, second, third] = nodes;
  t.after(() => Promise.all(nodes.map((node) => node.kill())));

  // A cluster that has never formed is at the first feature level. start() returns only once the cluster has formed.
  const firstStarted = first.start();
  await until('the admin socket exists', () => existsSync(`${first.data}/admin.sock`));
  await until('a shard has applied an entry', async () => (await same(first, 'cluster', 'get_cluster')).feature_level);
  assertHas(await same(first, 'cluster', 'get_cluster'), { feature_level: 1, without_leader: 6 });
  const { status, body } = await attemptOnce(first, 'GET /v1/admin/node/backup');
  assert.equal(status, 503);
  assert.deepEqual(await printed(first, 'backup-info'), { error: body.detail });

  await Promise.all([second.restart(), third.restart(), firstStarted]);
  const dry_run = true;
  assertHas(await same(first, 'upgrade dry-run', 'upgrade_cluster', { dry_run }), { done: false });
  assertHas(await same(first, 'upgrade', 'upgrade_cluster'), { done: true });
  const change = { done: true, process: 3, holds: 6 };
  assert.deepEqual(await same(first, 'undrain 3', 'undrain_node', { node: 3 }), change);
  assertHas(await same(first, 'undrain 3 dry-run', 'undrain_node', { node: 3, dry_run }), { done: false });
  assert.match(await sameRefusal(first, 'drain 3 dry-run', 'drain_node', { node: 3, dry_run }), /only 2 nodes/);
  assert.match(await sameRefusal(first, 'drain 9 dry-run', 'drain_node', { node: 9, dry_run }), /no node 9/);
  assert.match(await sameRefusal(first, 'remove 3 dry-run', 'remove_node', { node: 3, dry_run }), /holds 6 shards/);
  const move = { shard: 4, from: 1, to: 2, dry_run };
  assert.match(await sameRefusal(first, 'move 4 1 2 dry-run', 'move_shard', move), /shard 4 .* node 2/);
  assert.match(await sameRefusal(first, 'rescue dry-run', 'rescue_map', { dry_run }), /needs no rescue/);

  await third.kill();
  rmSync(third.data, { recursive: true });
  const thirdStarted = third.start();
  const operator = new Operator(first);
  await until(
    'the new store is refused',
    async () => (await operator.call('get_cluster')).processes[2]?.state === 'new_store',
  );
  const replacement = await same(first, 'replace 3 dry-run', 'replace_node', { node: 3, dry_run });
  assert.deepEqual(replacement, { process: 3, would_replace: 1 });
  assert.deepEqual(await operator.call('replace_node', { node: 3 }), { process: 3, replaced: true });
  await thirdStarted;

  await Promise.all([second.kill(), third.kill()]);
  await until('no shard has a leader', async () => (await operator.call('get_cluster')).without_leader === 6);
  assert.deepEqual(pluck((await same(first, 'cluster', 'get_cluster')).processes, 'leads'), [0, 0, 0]);
  assertHas(await same(first, 'undrain 3 dry-run', 'undrain_node', { node: 3, dry_run }), { done: false });
  assert.match(await sameRefusal(first, 'rescue dry-run', 'rescue_map', { dry_run }), /may come back/);
  const [refusal, line] = await Promise.all([
    attemptOnce(first, 'POST /v1/admin/cluster/invitations'),
    printed(first, 'invite'),
  ]);
  assert.deepEqual([refusal.status, refusal.body.code], [503, 'ABORTED']);
  assert.deepEqual(line, { done: false, why: refusal.body.detail });
});

test('cluster_operations_do_not_count_against_calls_max', async (t) => {
  const silentSite = createServer();
  await once(silentSite.listen(0, '127.0.0.1'), 'listening');
  const origin = `http://127.0.0.1:${(silentSite.address() as AddressInfo).port}`;
  const server = await Server.start({
    'cluster.nodes_per_process': 1,
    'limits.calls_max': 1,
    'link_previews.enabled': true,
    'link_previews.allow': [origin],
  });
  t.after(() => server.kill().then(() => silentSite.close()));
  const ana = await newUser(server);

  await ana.call('get_me'); // A token that is known to be valid shares the operator's limit.
  // The request stays in flight until the site's connection closes. The client would repeat it if it used `ana.call`.
  const isFetching = once(silentSite, 'request');
  const preview = fetch(`${server.url}/v1/link-previews`, {
    method: 'POST',
    headers: { Authorization: `Bearer ${ana.token}` },
    body: JSON.stringify({ url: `${origin}/page` }),
  });
  await isFetching;
  assertHas(await new Operator(server).call('get_cluster'), { shards: 6 });
  assert.match(await server.command('confirm-clock'), /^{"done":true/);
  assert.equal((await attemptOnce(server, 'GET /v1/admin/retention')).status, 429);
  silentSite.closeAllConnections();
  await preview;
});

test('cluster_operations_work_while_the_server_stops', async () => {
  const server = await Server.start();
  // The server waits a few seconds for the body of this request before it exits.
  const socket = connect(Number(new URL(server.url).port), '127.0.0.1').on('error', () => socket.destroy());
  socket.write(
    'POST /v1/password-reset HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\nExpect: 100-continue\r\n\r\n',
  );
  await once(socket, 'data');

  const stopped = server.shutDown();
  await until('the server begins to stop', () => server.log().includes('"stopping"'));
  assertHas(await same(server, 'cluster', 'get_cluster'), { shards: 6 });
  socket.destroy();
  await stopped;
});
