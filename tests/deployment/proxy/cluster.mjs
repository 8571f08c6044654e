// Three nodes with default limits that trust a proxy at 127.0.0.1.
import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { end, freePort } from '../../media/processes.mjs';
import { dataFolder, folder, programs, proxyName, start, untilOk } from './environment.mjs';

// Requests that bypass the proxy come from an address that the nodes do not trust.
export const direct = { localAddress: '127.0.0.3' };

class Node {
  #process;

  constructor(id, port, peerPort) {
    this.id = id;
    this.name = `node-${id}`;
    this.address = `127.0.0.1:${port}`;
    this.peer = `{node = ${id}, address = "127.0.0.1:${peerPort}"}`;
    this.config = join(folder, `${this.name}.toml`);
    this.data = join(dataFolder, this.name);
  }

  async start() {
    this.#process = start(this.name, join(programs, 'chasquid'), ['--config', this.config, '--data-dir', this.data]);
    await untilOk(`http://${this.address}/readyz`, direct);
  }

  kill() {
    return end(this.#process, 'SIGKILL');
  }

  async restart() {
    await end(this.#process, 'SIGTERM');
    assert.equal(this.#process.exitCode, 0, `${this.name} did not shut down cleanly`);
    await this.start();
  }

  unfinishedUploads() {
    return readdirSync(join(this.data, 'uploads')).filter((name) => name.endsWith('.part')).length;
  }
}

export async function configureCluster(publicUrl) {
  const nodes = [];
  for (const id of [1, 2, 3]) nodes.push(new Node(id, await freePort(), await freePort()));
  for (const node of nodes) {
    writeFileSync(
      node.config,
      `listen = "${node.address}"
[http]
public = ["${publicUrl}"]
trusted_proxies = ["127.0.0.1"]
proxy_protocol = ${proxyName === 'haproxy'}
[node]
id = ${node.id}
[cluster]
id = "proxy"
nodes_per_process = 1
peers = [${nodes.map(({ peer }) => peer).join(', ')}]
`,
    );
  }
  return nodes;
}
