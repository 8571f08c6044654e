// Runs chasquid on loopback, alone or as a cluster.
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

import { end, freePort, outputPath, programPath, start, temporaryFolder, until } from './processes.ts';

// Configuration keys by their dotted names.
export type Settings = Record<string, string | number | boolean | string[]>;

const defaults: Settings = {
  'limits.profile': 'bench',
  'node.shards': 6,
  'storage.ballast_bytes_max': 0,
};

export class Server {
  data = temporaryFolder();
  readonly url: string;
  readonly #name: string;
  readonly #settings: Settings;
  #peers = '';
  #process: ChildProcess | undefined;

  private constructor(port: number, settings: Settings) {
    this.url = `http://127.0.0.1:${port}`;
    this.#name = `server-${port}`;
    this.#settings = { ...defaults, listen: `127.0.0.1:${port}`, ...settings };
  }

  static async start(settings: Settings = {}): Promise<Server> {
    const server = new Server(await freePort(), settings);
    await server.restart();
    return server;
  }

  static async startCluster(settings: Settings = {}): Promise<[Server, Server, Server]> {
    const peers: string[] = [];
    const configure = async (id: number): Promise<Server> => {
      peers.push(`{node = ${id}, address = "127.0.0.1:${await freePort()}"}`);
      return new Server(await freePort(), {
        'node.id': id,
        'cluster.id': 'api',
        'cluster.nodes_per_process': 1,
        ...settings,
      });
    };
    const nodes: [Server, Server, Server] = [await configure(1), await configure(2), await configure(3)];
    for (const node of nodes) node.#peers = `cluster.peers = [${peers.join(', ')}]\n`;
    await Promise.all(nodes.map((node) => node.restart()));
    return nodes;
  }

  // Kills the server if it is running, and starts it with `changes`, which also apply to later restarts.
  async restart(changes: Settings = {}, clockShiftS = 0): Promise<void> {
    await this.kill();
    Object.assign(this.#settings, changes);
    const config = outputPath(`${this.#name}.toml`);
    const lines = Object.entries(this.#settings).map(([key, value]) => `${key} = ${JSON.stringify(value)}\n`);
    writeFileSync(config, lines.join('') + this.#peers);
    const clock = { LD_PRELOAD: programPath('libshifted_clock.so'), CHASQUI_CLOCK_SHIFT_S: String(clockShiftS) };
    const args = ['--config', config, '--data-dir', this.data];
    const child = start(this.#name, programPath('chasquid'), args, clockShiftS ? clock : {});
    child.unref(); // It is killed when the test exits.
    this.#process = child;
    await until(`${this.#name} is ready`, async () => {
      assert.equal(child.exitCode ?? child.signalCode, null, this.log());
      return (await fetch(`${this.url}/readyz`, { method: 'HEAD' }).catch(() => undefined))?.ok;
    });
    if (clockShiftS) await this.command('confirm-clock');
  }

  async kill(): Promise<void> {
    this.#process?.ref();
    await end(this.#process, 'SIGKILL');
  }

  log(): string {
    return readFileSync(outputPath(`${this.#name}.log`), 'utf8');
  }

  // Sends a command to the local admin socket, and returns the first line of the response.
  async command(line: string): Promise<string> {
    const socket = connect(`${this.data}/admin.sock`);
    try {
      socket.write(`${line}\n`);
      for await (const response of createInterface(socket)) return response;
      assert.fail(`the admin socket closed without a response to "${line}"`);
    } finally {
      socket.destroy();
    }
  }
}
