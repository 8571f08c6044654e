// Adds SDK accounts and the command line to the launcher, for the tests of the SDK and the web client.
import { execFileSync, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { Account } from '@chasqui/client';

import { programPath, startPiped } from '../../../tests/harness/node/processes.mjs';
import { Server as Launcher, type Settings } from '../../../tests/harness/node/server.mjs';

export const password = 'a long password';

export class Server extends Launcher {
  readonly #initialSettings = { ...this.settings };
  readonly #accounts: Account[] = [];

  // Starts or restarts the server with its initial settings and `changes`. Earlier changes no longer apply.
  async configure(changes: Settings): Promise<void> {
    this.settings = { ...this.#initialSettings, ...changes };
    await this.kill();
    await this.start();
  }
  // Calls a route of the HTTP API through the local admin socket, and returns the body of a successful response.
  async admin<Body>(method: string, target: string, body?: object): Promise<Body> {
    const line = await this.command(`api ${method} ${target}${body ? ` ${JSON.stringify(body)}` : ''}`);
    const response = JSON.parse(line) as { status: number; body: Body };
    if (!(response.status < 300)) throw new Error(`${method} ${target} failed: ${line}`);
    return response.body;
  }
  // Like admin(), but over HTTP with a token.
  async callAs<Body>(token: string, method: string, target: string, body?: object): Promise<Body> {
    const headers = { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' };
    const response = await fetch(this.url + target, { method, headers, body: JSON.stringify(body) });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${target} failed with ${String(response.status)}: ${text}`);
    return JSON.parse(text || '{}') as Body;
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
  // Makes stop() close the account.
  use(account: Account): Account {
    this.#accounts.push(account);
    return account;
  }

  // Runs the command line as the user `who`, and returns its output.
  chasqui(who: string, ...words: string[]): string {
    const secret = this.store('password');
    writeFileSync(secret, `${password}\n`, { mode: 0o600 });
    const options = ['--server', this.url, '--home', this.store(`home-${who}`)];
    const rest = words[0] === 'register' ? [...words, '--password-file', secret] : words;
    return execFileSync(programPath('chasqui'), [...options, ...rest], { encoding: 'utf8' });
  }
  // Starts an interactive or long-running command as the user `who`.
  chasquiBeside(who: string, ...words: string[]): ChildProcessWithoutNullStreams {
    return startPiped(programPath('chasqui'), ['--home', this.store(`home-${who}`), ...words]);
  }

  // Closes the accounts, kills the server and removes its folder.
  async stop(): Promise<void> {
    await Promise.all(this.#accounts.map((account) => account.close({ timeoutMs: 0 })));
    await this.kill();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
