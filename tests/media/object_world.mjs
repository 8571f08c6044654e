// What tests of the object store share: an object store, servers of ours that use it, people.
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { ObjectStore } from './object_store.mjs';
import { end, freePort, until } from './processes.mjs';

const bin = process.env.CHASQUI_BIN_DIR;

export class ObjectWorld {
  folder = mkdtempSync(join(tmpdir(), 'chasqui-objects-'));
  servers = [];

  // `more`: lines of the configuration for each server, without [media]. `scheme`: how the object store is spoken to.
  static async make(more, scheme = 'http') {
    const world = new ObjectWorld();
    try {
      await world.begin(more, scheme);
    } catch (error) {
      console.error(world.servers.map((server) => server.log).join('\n'));
      await world.remove();
      throw error;
    }
    return world;
  }
  async begin(more, scheme) {
    this.store = await ObjectStore.make(this.folder, scheme);
    writeFileSync(join(this.folder, 'password'), 'a long password\n', { mode: 0o600 });
    writeFileSync(join(this.folder, 'keys'), `\ufeff${this.store.id}\r\n${this.store.secret}\r\n`, { mode: 0o600 });
    const media = `[media]
object_store = "${this.store.bucket}"
object_store_keys = "${join(this.folder, 'keys')}"
object_store_ca = "${this.store.ca ?? ''}"
object_store_prefix = "files"
keep_local_h = 0
keep_objects_h = 0
`;
    for (const lines of more) {
      const listen = `127.0.0.1:${await freePort()}`;
      const data = join(this.folder, `data-${this.servers.length + 1}`);
      writeFileSync(`${data}.toml`, `listen = "${listen}"\n${lines}\n${media}`);
      this.servers.push({ url: `http://${listen}`, data, log: '' });
    }
    for (const server of this.servers) this.spawn(server);
    for (const server of this.servers) await this.ready(server);
  }
  async remove() {
    for (const server of this.servers) await end(server.process, 'SIGTERM');
    await this.store?.kill();
    rmSync(this.folder, { recursive: true, force: true });
  }

  spawn(server) {
    const words = ['--config', `${server.data}.toml`, '--data-dir', server.data, '--limits', 'bench'];
    server.process = spawn(join(bin, 'chasquid'), words, { stdio: ['ignore', 'ignore', 'pipe'] });
    server.process.stderr.on('data', (text) => {
      server.log += text;
    });
  }
  async ready(server) {
    await until('a server is ready', async () => (await fetch(`${server.url}/readyz`).catch(() => ({}))).status === 200);
  }
  async stop(server) {
    await end(server.process, 'SIGTERM');
  }
  async restart(server) {
    await this.stop(server);
    this.spawn(server);
    await this.ready(server);
  }

  chasqui(who, ...words) {
    const all = ['--server', this.servers[0].url, '--home', join(this.folder, who), ...words];
    return execFileSync(join(bin, 'chasqui'), all, { encoding: 'utf8', stdio: 'pipe' });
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
    const response = await fetch(server.url + path, { headers: { Authorization, Range: `bytes=${begin}-${begin + bytes - 1}` } });
    const body = Buffer.from(await response.arrayBuffer());
    return { status: response.status, retryAfter: response.headers.get('retry-after'), body };
  }

  // Files whose bytes are at the server itself.
  here(server = this.servers[0]) {
    return readdirSync(join(server.data, 'files'), { recursive: true }).filter((name) => /\/[0-9a-f]{64}$/.test(name));
  }
}
