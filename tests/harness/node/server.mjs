// Runs chasquid on loopback, alone or as a cluster of three. This is the only launcher for Node.js tests.
//
// A server has the product's defaults, except for its address and the settings that you pass. It keeps its address and
// its data across restarts, and is killed when the test exits. A suite adds its own conveniences in a subclass.
import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import { freePort } from './free_port.mjs';
import { isOk } from './http.mjs';
import { end, hasExited, outputPath, programPath, start, temporaryFolder } from './processes.mjs';
import { until } from './until.mjs';

/** @import { ChildProcess } from 'node:child_process' */

/**
 * Configuration keys by their dotted names, such as "limits.profile". An undefined value leaves the default.
 * @typedef {Record<string, string | number | boolean | object | undefined>} Settings
 */

/**
 * @template {Server} T
 * @typedef {new (port: number, settings: Settings) => T} ServerClass
 */

export class Server {
  /** A temporary folder that contains the data directory. A test may put its own files there. */
  folder = temporaryFolder();
  data = join(this.folder, 'data');
  /** The source address of readiness requests. */
  probeAddress = '127.0.0.1';
  /** @type {Record<string, string>} Additional environment variables for the next start. */
  environment = {};

  /** @type {ChildProcess | undefined} */
  #process;

  /**
   * Use one of the static functions instead.
   * @param {number} port
   * @param {Settings} settings
   */
  constructor(port, settings) {
    /** @readonly */
    this.name = `server-${port}`;
    /** @readonly */
    this.address = `127.0.0.1:${port}`;
    /** @readonly */
    this.url = `http://${this.address}`;
    /** @type {Settings} The configuration for the next start. */
    this.settings = { listen: this.address, ...settings };
  }

  /**
   * Returns a server that has an address but is not running yet.
   * @template {Server} T
   * @this {ServerClass<T>}
   * @param {Settings} [settings]
   * @returns {Promise<T>}
   */
  static async create(settings = {}) {
    return new this(await freePort(), settings);
  }

  /**
   * Returns a server that is ready.
   * @template {Server} T
   * @this {ServerClass<T>}
   * @param {Settings} [settings]
   * @returns {Promise<T>}
   */
  static async start(settings = {}) {
    const server = new this(await freePort(), settings);
    await server.restart();
    return server;
  }

  /**
   * Returns the nodes of a cluster, which have addresses but are not running yet.
   * @template {Server} T
   * @this {ServerClass<T>}
   * @param {Settings} [settings]
   * @returns {Promise<[T, T, T]>}
   */
  static createCluster(settings = {}) {
    return createNodes(this, settings);
  }

  /**
   * Returns the nodes of a cluster that is ready.
   * @template {Server} T
   * @this {ServerClass<T>}
   * @param {Settings} [settings]
   * @returns {Promise<[T, T, T]>}
   */
  static async startCluster(settings = {}) {
    const nodes = await createNodes(this, settings);
    await Promise.all(nodes.map((node) => node.restart()));
    return nodes;
  }

  /**
   * Kills the server if it is running, starts it, and waits until it is ready.
   * @param {Settings} [changes] They also apply to later starts.
   * @param {number} [clockShiftS] Shifts the clock of this run, and confirms the new time to the server.
   * @returns {Promise<void>}
   */
  async restart(changes = {}, clockShiftS = 0) {
    await this.kill();
    Object.assign(this.settings, changes);
    await this.start(clockShiftS);
    await this.untilReady();
    if (clockShiftS) await this.command('confirm-clock');
  }

  /**
   * Starts the server and waits only until it listens. It may not be ready yet.
   * @param {number} [clockShiftS] Shifts the clock of this run.
   * @returns {Promise<void>}
   */
  async start(clockShiftS = 0) {
    assert(!this.#process || hasExited(this.#process), `${this.name} is already running: call restart() instead`);
    const config = outputPath(`${this.name}.toml`);
    writeFileSync(config, `${tomlPairs(this.settings).join('\n')}\n`);
    const listenFile = join(this.data, 'listen');
    rmSync(listenFile, { force: true });
    const clock = { LD_PRELOAD: programPath('libshifted_clock.so'), CHASQUI_CLOCK_SHIFT_S: String(clockShiftS) };
    const args = ['--config', config, '--data-dir', this.data];
    this.#process = start(this.name, programPath('chasquid'), args, {
      ...this.environment,
      ...(clockShiftS ? clock : {}),
    });
    await this.#until('listens', () => existsSync(listenFile));
  }

  /** @returns {Promise<void>} */
  untilReady() {
    return this.#until('is ready', () => isOk(`${this.url}/readyz`, { localAddress: this.probeAddress }));
  }

  /**
   * Ends the server with SIGKILL if it is running.
   * @returns {Promise<void>}
   */
  kill() {
    return end(this.#process, 'SIGKILL');
  }

  /**
   * Ends the server with SIGTERM, and fails unless it exits with 0.
   * @returns {Promise<void>}
   */
  async shutDown() {
    await end(this.#process, 'SIGTERM');
    assert.equal(this.#process?.exitCode, 0, `${this.name} did not shut down cleanly. Its log is:\n${this.log()}`);
  }

  /**
   * Returns the output of all runs since the last `clearLog()`.
   * @returns {string}
   */
  log() {
    return readFileSync(outputPath(`${this.name}.log`), 'utf8');
  }

  clearLog() {
    truncateSync(outputPath(`${this.name}.log`));
  }

  /**
   * Sends a command to the local admin socket, and returns the first line of the response.
   * @param {string} line
   * @returns {Promise<string>}
   */
  async command(line) {
    const socket = connect(join(this.data, 'admin.sock'));
    try {
      socket.write(`${line}\n`);
      for await (const response of createInterface(socket)) return response;
      assert.fail(`the admin socket closed without a response to "${line}"`);
    } finally {
      socket.destroy();
    }
  }

  /**
   * Waits for `condition`, but fails immediately if the server exits.
   * @param {string} description
   * @param {() => boolean | Promise<boolean>} condition
   */
  async #until(description, condition) {
    await until(`${this.name} ${description}`, () => {
      if (this.#process && !hasExited(this.#process)) return condition();
      const status = this.#process?.exitCode ?? this.#process?.signalCode;
      assert.fail(`${this.name} has exited with ${status}. Its log is:\n${this.log()}`);
    });
  }
}

/**
 * @template {Server} T
 * @param {ServerClass<T>} Class
 * @param {Settings} settings
 * @returns {Promise<[T, T, T]>}
 */
async function createNodes(Class, settings) {
  const peers = await Promise.all([1, 2, 3].map(async (node) => ({ node, address: `127.0.0.1:${await freePort()}` })));
  const cluster = { 'cluster.id': 'test', 'cluster.nodes_per_process': 1, 'cluster.peers': peers };
  /** @param {number} id */
  const create = async (id) => new Class(await freePort(), { 'node.id': id, ...cluster, ...settings });
  return [await create(1), await create(2), await create(3)];
}

/**
 * @param {object} table
 * @returns {string[]}
 */
function tomlPairs(table) {
  return Object.entries(table).flatMap(([key, value]) => (value === undefined ? [] : `${key} = ${tomlValue(value)}`));
}

/**
 * @param {unknown} value
 * @returns {string}
 */
function tomlValue(value) {
  if (Array.isArray(value)) return `[${value.map(tomlValue).join(', ')}]`;
  if (typeof value === 'object' && value) return `{${tomlPairs(value).join(', ')}}`;
  return JSON.stringify(value);
}
