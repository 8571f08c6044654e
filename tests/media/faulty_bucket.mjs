// Servers with direct transfers, whose versioned bucket is behind the fault proxy.
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after } from 'node:test';
import { promisify } from 'node:util';

import { programPath } from '../harness/node/processes.mjs';
import { until as untilWithin } from '../harness/node/until.mjs';
import { HttpProxy } from '../harness/proxy/http_proxy.mjs';
import { ObjectWorld } from './object_world.mjs';

export const until = (description, condition) => untilWithin(description, condition, 60_000);
// The proxy runs in this process, so no command may block it.
export const run = (program, ...words) => promisify(execFile)(programPath(program), words);
export const isCopy = ({ headers }) => 'x-amz-copy-source' in headers;
export const s3Error = (status, code) => (response) =>
  response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);

export async function startFaultyBucket(servers, settings = {}) {
  const world = await ObjectWorld.start(servers);
  world.store.enableVersioning();
  const proxy = await HttpProxy.start(world.store.address);
  after(() => proxy.stop());
  const restart = (changes) => Promise.all(servers.map((server) => world.restart(server, changes)));
  await restart({
    'media.object_store': `${proxy.url}/chat`,
    'media.direct_transfers': true,
    'media.keep_local_h': undefined,
    'media.keep_objects_h': undefined,
    ...settings,
  });
  const chasqui = async (who, ...words) => (await run('chasqui', '--home', join(world.folder, who), ...words)).stdout;
  for (const who of ['ana', 'beto', 'carla'])
    await chasqui(who, '--server', servers[0].url, 'register', who, '--password-file', join(world.folder, 'password'));

  // Sends random bytes from ana to beto. `object` is undefined unless they went directly to the bucket.
  async function send(sizeBytes, ...options) {
    const bytes = randomBytes(sizeBytes);
    writeFileSync(join(world.folder, 'film.bin'), bytes);
    await chasqui('ana', 'send', 'beto', '--file', join(world.folder, 'film.bin'), ...options);
    const { conversation, seq, files } = JSON.parse(
      (await chasqui('ana', 'history', 'beto', '--json')).trim().split('\n').at(-1),
    );
    const { hash } = files[0];
    const object = world.store.names().find((name) => name.includes('/direct/') && name.includes(hash));
    return { bytes, conversation, seq: String(seq), hash, object };
  }
  async function saved(who, from, seq, ...options) {
    const folder = mkdtempSync(join(world.folder, 'saved-'));
    await chasqui(who, 'save', from, seq, '-o', folder, ...options);
    return readFileSync(join(folder, 'film.bin'));
  }
  return { world, store: world.store, proxy, restart, chasqui, send, saved };
}
