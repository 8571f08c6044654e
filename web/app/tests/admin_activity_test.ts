// The admin console's graphs of each node, and a degraded node, on three real nodes with default limits.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import type { Locator } from 'playwright-core';

import { FaultyDisk } from '../../../tests/harness/node/faulty_disk.mjs';
import { until } from '../../../tests/harness/node/until.mjs';
import { Server } from '../../sdk/tests/server.js';
import { stageTitles } from '../src/admin/health/activity.js';
import type { ClusterNode, Health } from '../src/admin/health/status.js';
import { ConsoleDriver, sendMessage } from './admin_driver.js';
import { laptop, openBrowser, Visitor } from './people.js';

const nodes = await Server.createCluster({ 'node.shards': 6 });
const [first, second, third] = nodes;
const disk = new FaultyDisk(second);
const [browser] = await Promise.all([openBrowser(), ...nodes.map((node) => node.restart())]);
const ana = await Visitor.arrive(browser, first.url, laptop);
await ana.register('ana');
await until('the cluster has enabled its features', () =>
  first.admin('PUT', '/v1/admin/users/ana/role', { is_admin: true }).then(
    () => true,
    () => false,
  ),
);
const { page } = ana;
await page.goto(`${first.url}/admin#health`);
const admin = new ConsoleDriver(ana);
const panel = page.getByRole('region', { name: 'Traffic and latency by node' });

// Thirty conversations are practically certain to include a shard of each node.
const tokens: string[] = [];
for (let i = 0; i < 30; i++) {
  await first.admin('POST', '/v1/admin/bots', { handle: `load${i}` });
  const body = { scopes: ['messages:write'] };
  tokens.push((await first.admin<{ token: string }>('POST', `/v1/admin/bots/load${i}/tokens`, body)).token);
}
const finished = new AbortController();
const senders = tokens.map(async (token, index) => {
  await sleep(100 * index);
  while (!finished.signal.aborted) {
    // Sending fails while a node is down.
    await sendMessage(first, token, 'ana')
      .then((response) => response.text())
      .catch(() => undefined);
    await sleep(100 * tokens.length);
  }
});
after(async () => {
  finished.abort();
  await browser.close();
  for (const node of nodes) await node.stop();
  await Promise.all(senders);
  assert.deepEqual(ana.faults, []);
});

const graph = (name: string): Locator => panel.locator('.graph', { has: page.getByRole('heading', { name }) });
const traffic = graph('Messages per second');
const cells = (within: Locator, node: number): Locator => within.locator(`tr:has(th:text-is("${node}")) td`);
const latest = (within: Locator, node: number): Locator => cells(within, node).first();
const peak = (within: Locator, node: number): Locator => cells(within, node).last();

// Detection and recovery take longer than ConsoleDriver waits.
async function eventually(where: Locator, hasText: string | RegExp): Promise<void> {
  await until(`the page shows ${hasText}`, () => where.filter({ hasText }).count());
}

// Returns the number of separate parts of a node's traffic line.
async function lineParts(node: number): Promise<number> {
  const path = await traffic
    .locator('.plot .line')
    .nth(node - 1)
    .getAttribute('d');
  return path?.match(/M/g)?.length ?? 0;
}

test('one_node_charts_the_traffic_and_the_stages_of_all_nodes', async () => {
  for (const node of [1, 2, 3]) {
    await eventually(peak(traffic, node), /[1-9]/);
    for (const title of [stageTitles.queue, stageTitles.disk_sync, stageTitles.replication, stageTitles.apply])
      await eventually(peak(graph(title), node), /\d ms/);
  }
  const receiver = await page.context().newPage();
  await receiver.goto(first.url);
  await eventually(graph(stageTitles.delivery).getByRole('table'), /\d ms/);
  await receiver.close();
  assert.equal(await panel.getByRole('combobox').count(), 0);
});

test('a_slow_disk_is_named_and_charted_until_it_recovers', async () => {
  disk.delaySyncs(300);
  await eventually(admin.row('Node 2'), /Degraded: slow disk/);
  await admin.shows(/Needs attention.*Node 2 has a slow disk/, page.locator('.verdict'));
  await admin.shows('Node 2: slow disk', panel);
  await admin.shows(/\d{3} ms/, peak(graph(stageTitles.disk_sync), 2));
  await admin.checkView('degraded', page.locator('.verdict'));
  await admin.checkView('stages', panel);
  disk.delaySyncs(0);
  await eventually(admin.row('Node 2').locator('.pills'), /^Up$/);
});

test('a_stopped_node_leaves_a_gap', async () => {
  const partsBefore = await lineParts(3);
  await third.kill();
  await eventually(panel, 'Node 3: unreachable');
  await admin.shows('–', latest(traffic, 3));
  await admin.shows(/[1-9]/, peak(traffic, 3));
  await third.start();
  await eventually(latest(traffic, 3), /\d/);
  assert.ok((await lineParts(3)) > partsBefore);
  await admin.checkView('gap', panel);
});

test('an_offline_console_shows_no_latest_values', async () => {
  const partsBefore = await lineParts(1);
  await page.context().setOffline(true);
  await admin.shows('–', latest(traffic, 1));
  await page.context().setOffline(false);
  await eventually(latest(traffic, 1), /\d/);
  assert.ok((await lineParts(1)) > partsBefore);
});

// One machine cannot run this many nodes, so the test adds them to a real response.
test('a_large_cluster_shows_its_degraded_and_slowest_nodes_and_any_others_on_request', async () => {
  const { cluster, stats } = await first.admin<Health>('GET', '/v1/admin/health');
  const [real] = cluster.processes;
  assert.ok(real);
  const special: Record<number, Partial<ClusterNode>> = {
    1: { state: 'here' },
    17: { degraded: ['cpu', 'network'] },
    201: { degraded: undefined, activity: undefined }, // an older version
  };
  cluster.processes = Array.from({ length: 201 }, (_, index) => ({
    ...real,
    process: index + 1,
    state: 'linked',
    degraded: [],
    activity: { sample: 1, messages_per_second: index, stage_ms: { apply: index } },
    ...special[index + 1],
  }));
  await page.route('**/v1/admin/health', (route) => route.fulfill({ json: { cluster, stats } }));
  await page.reload();
  await admin.shows(/Showing 5 of 201 nodes.*Node 17: slow CPU and network/, panel);
  assert.deepEqual(await traffic.getByRole('rowheader').allInnerTexts(), ['17', '197', '198', '199', '200']);
  await admin.checkView('many_nodes', panel);
  await panel.getByRole('combobox').selectOption('Node 201');
  await admin.shows('Node 201: no measurements', panel);
  await admin.shows('–', peak(traffic, 201));
});
