// A server of its own for each test file: the real one, on loopback.
import { execFileSync, spawn, type ChildProcess, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

import { Account } from '@chasqui/client';

import { freePort } from './free_port.js';

const programs = process.env['CHASQUI_BIN_DIR'] ?? '';
if (!programs) throw new Error('CHASQUI_BIN_DIR names the folder of chasquid and chasqui: run web/sdk/check');
export const password = 'a long password';

export class Server {
  readonly folder = mkdtempSync(join(tmpdir(), 'chasqui-sdk-'));
  url = '';
  config = ''; // TOML that start() appends to the [http] section
  #process: ChildProcess | undefined;
  #accounts: Account[] = [];

  readonly #options: string[];

  // `options`: of chasquid, beside those that a test needs.
  constructor(...options: string[]) {
    this.#options = options;
  }
  static async start(...options: string[]): Promise<Server> {
    const server = new Server(...options);
    await server.start();
    return server;
  }
  // Again: at the same address. `origins`: of pages that may connect.
  async start(origins: string[] = []): Promise<void> {
    const listen = join(this.folder, 'data', 'listen');
    rmSync(listen, { force: true });
    const address = this.url === '' ? `127.0.0.1:${String(await freePort())}` : new URL(this.url).host;
    const config = join(this.folder, 'chasquid.toml');
    writeFileSync(config, `[http]\norigins = ${JSON.stringify(origins)}\n${this.config}\n`);
    const options = [
      '--config',
      config,
      '--data-dir',
      join(this.folder, 'data'),
      '--listen',
      address,
      ...this.#options,
    ];
    const log = openSync(join(this.folder, 'chasquid.log'), 'a');
    this.#process = spawn(join(programs, 'chasquid'), options, { stdio: ['ignore', log, log] });
    closeSync(log);
    for (let i = 0; i < 600 && !(existsSync(listen) && readFileSync(listen, 'utf8').endsWith('\n')); i++)
      await sleep(50);
    if (!existsSync(listen))
      throw new Error(`chasquid does not start: ${readFileSync(join(this.folder, 'chasquid.log'), 'utf8')}`);
    this.url = `http://${readFileSync(listen, 'utf8').trim()}`;
  }
  async kill(): Promise<void> {
    if (!this.#process) return;
    const over = once(this.#process, 'exit');
    this.#process.kill('SIGKILL');
    await over;
    this.#process = undefined;
  }

  // Starts or restarts the server with this configuration.
  async configure(config: string): Promise<void> {
    this.config = config;
    await this.kill();
    await this.start();
  }
  // Calls a route of the HTTP API through the local admin socket, and returns the body of a successful response.
  async admin<Body>(method: string, target: string, body?: object): Promise<Body> {
    const socket = connect(join(this.folder, 'data', 'admin.sock'));
    socket.write(`api ${method} ${target}${body ? ` ${JSON.stringify(body)}` : ''}\n`);
    const [line] = (await once(createInterface(socket), 'line')) as [string];
    socket.destroy();
    const response = JSON.parse(line) as { status: number; body: Body };
    if (!(response.status < 300)) throw new Error(`${method} ${target} failed: ${line}`);
    return response.body;
  }

  store(name: string): string {
    return join(this.folder, name);
  }
  async register(handle: string): Promise<Account> {
    return this.use(await Account.register({ server: this.url, handle, password, store: this.store(handle) }));
  }
  async open(name: string): Promise<Account> {
    return this.use(await Account.open({ store: this.store(name) }));
  }
  use(account: Account): Account {
    this.#accounts.push(account);
    return account;
  }

  // The command line, as another user.
  chasqui(who: string, ...words: string[]): string {
    const secret = join(this.folder, 'password');
    writeFileSync(secret, `${password}\n`, { mode: 0o600 });
    const options = ['--server', this.url, '--home', join(this.folder, `home-${who}`)];
    const rest = words[0] === 'register' ? [...words, '--password-file', secret] : words;
    return execFileSync(join(programs, 'chasqui'), [...options, ...rest], { encoding: 'utf8' });
  }

  // Likewise, for a command that stays.
  chasquiBeside(who: string, ...words: string[]): ChildProcessWithoutNullStreams {
    return spawn(join(programs, 'chasqui'), ['--home', join(this.folder, `home-${who}`), ...words]);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#accounts.map((account) => account.close({ timeoutMs: 0 })));
    await this.kill();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
