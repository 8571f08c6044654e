// The admin console's health section, on a cluster of three real nodes with continuous backup.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';

import type { Browser, Locator } from 'playwright-core';

import { temporaryFolder } from '../../../tests/harness/node/processes.mjs';
import { Server } from '../../sdk/tests/server.js';
import { metrics, seriesOf, windowMs, withSample, type Sample } from '../src/admin/health/series.js';
import { problemsOf, type Cluster, type Health, type Stats } from '../src/admin/health/status.js';
import { ConsoleDriver, sendMessage } from './admin_driver.js';
import { intercept, laptop, openBrowser, until, Visitor } from './people.js';

const nodes = await Server.createCluster({
  'node.shards': 8,
  'backup.destination': temporaryFolder(),
  'backup.archive_interval_s': 1,
});
const [first, second, third] = nodes;
let browser: Browser;
let ana: Visitor;
let admin: ConsoleDriver;

const health = (): Promise<Health> => first.admin('GET', '/v1/admin/health');

// Returns the maximum in the text alternative of a graph.
function peak(name: string, node: number): Locator {
  return ana.page.getByRole('table', { name }).locator(`tr:has(th:text-is("${node}")) td:last-child`);
}

before(async () => {
  browser = await openBrowser();
  await Promise.all(nodes.map((node) => node.restart()));
  ana = await Visitor.arrive(browser, first.url, laptop);
  await ana.register('ana');
  // A new cluster needs a moment to enable its newest features.
  await until(() =>
    first.admin('PUT', '/v1/admin/users/ana/role', { is_admin: true }).then(
      () => true,
      () => false,
    ),
  );
  await ana.page.goto(`${first.url}/admin#health`);
  admin = new ConsoleDriver(ana);
});
after(async () => {
  await browser.close();
  for (const node of nodes) await node.stop();
  assert.deepEqual(ana.faults, []);
});

test('a_healthy_cluster_shows_its_nodes_shards_and_backup_age', async () => {
  await admin.shows('3 of 3', admin.fact('Nodes up'));
  await admin.shows(readFileSync('../../VERSION', 'utf8').trim(), admin.row('Node 3'));
  await admin.shows('8 of 8', admin.fact('Shards with a leader'));
  await admin.shows('All replicas reachable: 8');
  await admin.shows(/^\d+ seconds? ago/, admin.fact('Last backup'));
});

test('the_graphs_follow_the_traffic_of_each_node_that_responds', async () => {
  await first.admin('POST', '/v1/admin/bots', { handle: 'load' });
  const { token } = await first.admin<{ token: string }>('POST', '/v1/admin/bots/load/tokens', {
    scopes: ['messages:write'],
  });
  for (let i = 0; i < 5; i++) assert.equal((await sendMessage(first, token, 'ana')).status, 201);
  await admin.shows(/[1-9]/, peak('Messages accepted', 1));
  await admin.shows(/\d ms/, peak('Mean time to accept', 1));

  // Sends the next polls to another node, as a load balancer would.
  const stopRedirecting = await intercept(ana.page, '**/v1/admin/health', async (route) =>
    route.fulfill({ response: await route.fetch({ url: `${second.url}/v1/admin/health` }) }),
  );
  await admin.shows(/^0$/, peak('Messages accepted', 2));
  stopRedirecting();
  await ana.click('Pause updates');
  await peak('Free disk space', 2).scrollIntoViewIfNeeded();
  await admin.checkView('graphs');
  await ana.click('Resume updates');
  await admin.shows('As seen by node 1');
});

test('rates_skip_a_restart_and_old_samples_are_dropped', async () => {
  const { stats } = await health();
  const sample = (timeMs: number, node: number, uptime_ms: number, more: number): Sample => ({
    timeMs,
    node,
    stats: { ...stats, uptime_ms, accepted_ms: { more, sum: 7 * more } },
  });
  const samples = [
    sample(0, 1, 5000, 10),
    sample(1000, 2, 6000, 900),
    sample(2000, 1, 7000, 16),
    sample(4000, 1, 1000, 20),
  ];
  const [rates, latencies] = metrics.map((metric) =>
    seriesOf(samples, metric).map(({ points }) => points.map(({ value }) => value)),
  );
  assert.deepEqual(rates, [[undefined, 3, undefined], [undefined]]);
  assert.deepEqual(latencies, [[undefined, 7, undefined], [undefined]]);
  assert.equal(withSample(samples, sample(windowMs + 3000, 1, 0, 0)).length, 2);
});

test('rare_faults_are_explained', async () => {
  const { cluster, stats } = await health();
  const faults: [Partial<Cluster>, Partial<Stats>, RegExp][] = [
    [{ processes: cluster.processes.slice(0, 1) }, {}, /no quorum for 8 shards/],
    [{ store_damaged: true }, {}, /Node 1 has a damaged store/],
    [{ awaits_upgrade: true }, {}, /chasqui cluster upgrade/],
    [{}, { disk: 2 }, /rejects messages/],
    [{}, { backup_age_ms: 2 * 86_400_000 }, /overdue/],
  ];
  for (const [inCluster, inStats, expected] of faults) {
    const faulty = { cluster: { ...cluster, ...inCluster }, stats: { ...stats, ...inStats } };
    assert.doesNotMatch(JSON.stringify(problemsOf({ cluster, stats })), expected);
    assert.match(JSON.stringify(problemsOf(faulty)), expected);
  }
});

test('the_recovery_point_and_its_problems_are_shown', async () => {
  const stops: (() => void)[] = [];
  const respondWith = async (members: Partial<Cluster>): Promise<void> => {
    const { cluster, stats } = await health();
    const json = { cluster: { ...cluster, ...members }, stats };
    stops.push(await intercept(ana.page, '**/v1/admin/health', (route) => route.fulfill({ json })));
  };
  await respondWith({ backup: { recovery_point: null }, warnings: [{ message: 'Shard 3 has no snapshot.' }] });
  await admin.shows('None is known', admin.fact('Recovery point'));
  await admin.shows(/Needs attention.*Shard 3 has no snapshot/);
  await respondWith({ backup: { recovery_point: '2027-03-15T14:30:00Z', recovery_point_age_ms: 21_000 } });
  await admin.shows(/^21 seconds ago.*Mar.*2027/, admin.fact('Recovery point'));
  await ana.page.getByRole('heading', { level: 1 }).scrollIntoViewIfNeeded();
  await admin.checkView('recovery_point');
  for (const stop of stops) stop();
});

test('a_setting_that_differs_on_another_node_is_named', async () => {
  await third.configure({ 'accounts.directory': true });
  await admin.shows('The setting accounts.directory is false on nodes 1 and 2, but true on node 3.');
  await admin.checkView('warnings');
});

test('a_stopped_node_appears_without_a_reload', async () => {
  await third.kill();
  await admin.shows(/Needs attention.*Node 3 is unreachable/);
  await admin.shows('Unreachable', admin.row('Node 3'));
  await admin.shows('Unknown', admin.row('Node 3'));
  await admin.shows('2 of 3', admin.fact('Nodes up'));
  await admin.shows('Replica unreachable: 8');
  await ana.page.getByText('List all shards').click();
  await admin.shows('Replica unreachable', admin.row('Shard 7'));
  await ana.page.getByRole('heading', { level: 1 }).scrollIntoViewIfNeeded();
  await admin.checkView('health');
});

test('the_status_is_unknown_until_the_consoles_own_node_returns', async () => {
  await first.kill();
  await admin.shows('The current status is unknown');
  await Promise.all([first.start(), third.start()]);
  await admin.shows('3 of 3', admin.fact('Nodes up'));
  assert.equal(await ana.page.getByText('status is unknown').count(), 0);
});
