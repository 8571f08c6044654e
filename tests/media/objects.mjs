// Files that move to an object store, and what people notice of it: nothing, as long as it is there (`check` starts this).
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { Server } from '../harness/node/server.mjs';
import { ObjectWorld, until } from './object_world.mjs';

const server = await Server.create();
const world = await ObjectWorld.start([server], 'https');
world.register('ana', 'beto', 'carla');

const film = randomBytes(3_500_000);
let sent;

test('a file moves, and is fetched whole and in parts as before', async () => {
  sent = world.send(film);
  await until('it has moved', () => world.here().length === 0);
  assert.equal(world.store.names().length, 1);
  assert.deepEqual(world.saved('beto', 'ana', sent.seq), film);
  await world.restart(server);
  const part = await world.part(sent.path, 1_048_000, 1_000);
  assert.deepEqual(part, { status: 206, retryAfter: null, body: film.subarray(1_048_000, 1_049_000) });
  assert.equal(world.here().length, 0);
});

test('a damaged object is refused', async () => {
  const [object] = world.store.names();
  const bytes = world.store.get(object);
  bytes[2_500_000] ^= 1;
  world.store.put(object, bytes);
  const damaged = await world.part(sent.path, 2_500_000, 10);
  assert.equal(damaged.status, 500);
  assert.match(damaged.body.toString(), /damaged/);
  bytes[2_500_000] ^= 1;
  world.store.put(object, bytes);
  assert.deepEqual((await world.part(sent.path, 2_500_000, 10)).body, film.subarray(2_500_000, 2_500_010));
});

test('while the object store is away people chat and send files', async () => {
  await world.store.kill();
  const away = await world.part(sent.path, 3_200_000, 10);
  assert.equal(away.status, 503);
  assert.equal(away.retryAfter, '5');
  world.chasqui('ana', 'send', 'beto', 'hello');
  const other = randomBytes(100_000);
  const { seq } = world.send(other);
  assert.deepEqual(world.saved('beto', 'ana', seq), other);
  assert.equal(world.here().length, 1);
  await world.store.start();
  await until('the other has moved', () => world.here().length === 0);
  assert.deepEqual(world.saved('beto', 'ana', seq), other);
  assert.deepEqual(world.saved('beto', 'ana', sent.seq), film);
});

test('what has moved can be sent on, and what no message names goes', async () => {
  const [object] = world.store.names();
  world.chasqui('beto', 'forward', 'ana', String(sent.seq), 'carla');
  assert.deepEqual(world.saved('carla', 'beto', 1), film);
  await until('it has an object of its own', () => world.store.names().length === 3);
  await until('it has moved again', () => world.here().length === 0);
  // As if the log had made, and forgotten, that file's row once before.
  const old = object.replace(/\d+$/, '1');
  world.store.put(old, world.store.get(object));
  await until('it is gone', () => !world.store.names().includes(old));
  assert.equal(world.store.names().length, 3);
});

test('who shows a certificate that nobody vouches for is told nothing', async () => {
  await world.restart(server, { 'media.object_store_ca': undefined });
  assert.equal((await world.part(sent.path, 0, 10)).status, 503);
  await until('it says what is missing', () => /not trusted.*media\.object_store_ca/.test(server.log()));
  await world.restart(server, { 'media.object_store_ca': world.store.ca });
  assert.equal((await world.part(sent.path, 0, 10)).status, 206);
});

test('wrong keys are named in the log, but not shown', async () => {
  writeFileSync(join(world.folder, 'keys'), `${world.store.id}\nanother-secret\n`);
  await world.restart(server);
  await until('it says what is wrong', () => /SignatureDoesNotMatch.*media\.object_store_keys/.test(server.log()));
  assert.equal((await world.part(sent.path, 0, 10)).status, 503);
  assert.doesNotMatch(server.log(), /secret-of-the|another-secret/);
});
