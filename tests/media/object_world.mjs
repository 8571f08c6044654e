// The fixture of the object store tests: MinIO, the servers that use it, and users of the command line.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { programPath, temporaryFolder } from '../harness/node/processes.mjs';
import { until as untilWithin } from '../harness/node/until.mjs';
import { ObjectStore } from './object_store.mjs';

// Waits for the background work of a server.
export const until = (description, condition) => untilWithin(description, condition, 20_000);

export class ObjectWorld {
  folder = temporaryFolder();

  // Starts MinIO with `scheme`, and then `servers`, which the launcher has created.
  static async start(servers, scheme = 'http') {
    const world = new ObjectWorld();
    const store = await ObjectStore.make(world.folder, scheme);
    Object.assign(world, { servers, store });
    writeFileSync(join(world.folder, 'password'), 'a long password\n', { mode: 0o600 });
    writeFileSync(join(world.folder, 'keys'), `\ufeff${store.id}\r\n${store.secret}\r\n`, { mode: 0o600 });
    const settings = {
      'limits.profile': 'bench',
      'node.shards': 4,
      'media.object_store': store.bucket,
      'media.object_store_keys': join(world.folder, 'keys'),
      'media.object_store_ca': store.ca ?? '',
      'media.object_store_prefix': 'files',
      'media.keep_local_h': 0,
      'media.keep_objects_h': 0,
    };
    await Promise.all(servers.map((server) => server.restart(settings)));
    return world;
  }
  // Restarts a server after a clean shutdown.
  async restart(server, changes) {
    await server.shutDown();
    await server.restart(changes);
  }

  chasqui(who, ...words) {
    const all = ['--server', this.servers[0].url, '--home', join(this.folder, who), ...words];
    return execFileSync(programPath('chasqui'), all, { encoding: 'utf8', stdio: 'pipe' });
  }
  register(...people) {
    for (const who of people) this.chasqui(who, 'register', who, '--password-file', join(this.folder, 'password'));
  }
  // From ana to beto; where it is fetched.
  send(film) {
    writeFileSync(join(this.folder, 'film.bin'), film);
    this.chasqui('ana', 'send', 'beto', '--file', join(this.folder, 'film.bin'));
    const message = JSON.parse(this.chasqui('ana', 'history', 'beto', '--json').trim().split('\n').at(-1));
    return { seq: message.seq, path: `/v1/files/${message.conversation}/${message.seq}/${message.files[0].hash}` };
  }
  saved(who, from, seq) {
    const to = mkdtempSync(join(this.folder, 'saved-'));
    this.chasqui(who, 'save', from, String(seq), '-o', to);
    return readFileSync(join(to, 'film.bin'));
  }
  // By beto, at that server.
  async part(path, begin, bytes, server = this.servers[0]) {
    const me = JSON.parse(readFileSync(join(this.folder, 'beto', 'credentials.json'), 'utf8'));
    const Authorization = `Bearer ${me.user}.${me.device}.${me.secret}`;
    const response = await fetch(server.url + path, {
      headers: { Authorization, Range: `bytes=${begin}-${begin + bytes - 1}` },
    });
    const body = Buffer.from(await response.arrayBuffer());
    return { status: response.status, retryAfter: response.headers.get('retry-after'), body };
  }

  // Files whose bytes are at the server itself.
  here(server = this.servers[0]) {
    return readdirSync(join(server.data, 'files'), { recursive: true }).filter((name) => /\/[0-9a-f]{64}$/.test(name));
  }
}
