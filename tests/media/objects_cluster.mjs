// The same in a cluster: its nodes share an object store, and each lets its own bytes go (`check` starts this).
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { ObjectWorld } from './object_world.mjs';
import { freePort, until } from './processes.mjs';

const peers = [];
for (const node of [1, 2, 3]) peers.push(`{node = ${node}, address = "127.0.0.1:${await freePort()}"}`);
const cluster = `[cluster]\nid = "test"\nnodes_per_process = 1\npeers = [${peers.join(', ')}]`;
const world = await ObjectWorld.make([1, 2, 3].map((node) => `[node]\nid = ${node}\nshards = 4\n${cluster}`));
world.register('ana', 'beto');
test.after(() => world.remove());

test('all nodes let a file go and give it out, also one whose disk has lost where it is', async () => {
  const film = randomBytes(1_500_000);
  let sent;
  await until('all nodes are known to be of this version', async () => {
    try {
      sent = world.send(film);
    } catch {
      await sleep(500);
    }
    return sent;
  });
  await until('it has moved', () => world.servers.every((server) => world.here(server).length === 0));
  assert.equal(world.store.names().length, 1);
  const last = world.servers[2];
  await world.stop(last);
  rmSync(join(last.data, 'files'), { recursive: true });
  await world.restart(last);
  for (const server of world.servers) {
    await until('it gives the file out', async () => (await world.part(sent.path, 1_400_000, 9, server)).status === 206);
    assert.deepEqual((await world.part(sent.path, 0, film.length, server)).body, film);
    await until('it keeps none of it', () => world.here(server).length === 0);
  }
});
