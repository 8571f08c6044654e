// Work on a file that involves several nodes, and outlasts the fixed time limits.
import assert from 'node:assert/strict';
import { btoa } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { Server } from '../harness/node/server.mjs';
import { TcpProxy } from '../harness/proxy/tcp_proxy.mjs';
import { isCopy, startFaultyBucket, until } from './faulty_bucket.mjs';

const nodes = await Server.createCluster();
const peers = nodes[0].settings['cluster.peers'];
const links = await Promise.all(peers.map(({ address }) => TcpProxy.start(address)));
after(() => links.forEach((link) => link.stop()));
nodes.forEach((node, own) => {
  node.settings['cluster.listen_peers'] = peers[own].address;
  node.settings['cluster.peers'] = peers.map((peer, i) => ({ ...peer, address: `127.0.0.1:${links[i].port}` }));
});
const { world, proxy, restart, send } = await startFaultyBucket(nodes, { 'limits.exchange_idle_ms': 3_000 });

test('a request that another node relays can poll for a slow copy, or wait for it', async () => {
  const me = JSON.parse(readFileSync(join(world.folder, 'ana', 'credentials.json'), 'utf8'));
  const headers = { Authorization: `Bearer ${me.user}.${me.device}.${me.secret}`, 'Upload-Length': '1000' };
  const post = (url, metadata) => fetch(url, { method: 'POST', headers: { ...headers, 'Upload-Metadata': metadata } });
  await until('the cluster allows direct uploads', async () => (await send(1_000)).object);
  const { bytes, conversation, hash } = await send(1_000);
  const created = await post(`${nodes[0].url}/v1/uploads`, `conversation ${btoa(conversation)},direct MQ==`);
  await fetch((await created.json()).direct.url, { method: 'PUT', body: bytes });

  proxy.rule = (request) => (isCopy(request) ? sleep(10_000) : undefined);
  const upload = nodes[1].url + created.headers.get('location');
  assert((await post(upload, `hash ${btoa(hash)},poll MQ==`)).headers.has('chasqui-pending-ms'));
  assert.equal((await post(upload, `hash ${btoa(hash)}`)).headers.get('chasqui-blob'), hash);
});

test('an upload through a node waits for its slow replication', async () => {
  await restart({ 'media.direct_transfers': false });
  for (const link of links) link.set('both', { bytesPerS: 3_000_000 });
  const startMs = Date.now();
  const { hash } = await send(45_000_000, '--timeout', '10');
  assert(Date.now() - startMs > 10_000, 'the replication has outlasted the timeout');
  assert(nodes.filter((node) => world.here(node).some((name) => name.endsWith(hash))).length >= 2);
});
