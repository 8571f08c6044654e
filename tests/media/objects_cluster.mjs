// The same in a cluster: its nodes share an object store, and each lets its own bytes go (`check` starts this).
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { Server } from '../harness/node/server.mjs';
import { until as untilEventually } from '../harness/node/until.mjs';
import { ObjectWorld, until } from './object_world.mjs';

const world = await ObjectWorld.start(await Server.createCluster());
world.register('ana', 'beto');

test('all nodes let a file go and give it out, also one whose disk has lost where it is', async () => {
  const film = randomBytes(1_500_000);
  let sent;
  await untilEventually('all nodes are known to be of this version', async () => {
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
  await last.shutDown();
  rmSync(join(last.data, 'files'), { recursive: true });
  await last.restart();
  for (const server of world.servers) {
    await until(
      'it gives the file out',
      async () => (await world.part(sent.path, 1_400_000, 9, server)).status === 206,
    );
    assert.deepEqual((await world.part(sent.path, 0, film.length, server)).body, film);
    await until('it keeps none of it', () => world.here(server).length === 0);
  }
});
