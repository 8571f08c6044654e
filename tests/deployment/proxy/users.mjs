// Users of the SDK, the command line and the web client, with the same methods. No method retries a failed action.
//
//   signUp()              creates the account
//   join(group)           opens the group, and starts to receive its messages
//   send(text, path)      sends a message with an optional file, and waits until the server accepts it
//   received()            returns the texts that have arrived in the running client, in order
//   download(message)     returns the bytes of the file of `message`, which is {text, number}
import { createHash, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect } from 'node:tls';

import { Account } from '@chasqui/client';
import { chromium } from 'playwright-core';

import { chromiumOptions, laptop, Visitor } from '../../../web/app/tests/people.ts';
import { password } from '../../../web/sdk/tests/server.ts';
import { end, run, start } from '../../harness/node/processes.mjs';
import { timeoutMs } from '../../harness/node/until.mjs';
import { certificate, dataFolder, folder } from './environment.mjs';

class User {
  constructor(name, link) {
    this.name = name;
    this.link = link;
    this.home = join(dataFolder, name);
  }
}

export class SdkUser extends User {
  #messages = [];

  async signUp() {
    this.account = await Account.register({ server: this.link.url, handle: this.name, password, store: this.home });
  }
  async join(group) {
    this.group = await this.account.conversation(group.id);
    this.account.on('message', (message) => void this.#messages.push(message));
  }
  async send(text, path) {
    await this.group.send(text, path ? { files: [path] } : {}).until('accepted');
  }
  received() {
    return this.#messages.map(({ text }) => text);
  }
  download({ text }) {
    return this.#messages.find((message) => message.text === text).content.files[0].bytes();
  }
  async close() {
    await this.account?.close();
  }
}

export class CliUser extends User {
  #program;
  #options;
  #inbox;

  constructor(name, link, programs) {
    super(name, link);
    this.#program = join(programs, 'chasqui');
    this.#options = ['--server', link.url, '--ca-file', certificate, '--home', this.home, '--json'];
  }
  #run(...args) {
    return run(this.#program, [...this.#options, ...args]);
  }
  async signUp() {
    writeFileSync(`${this.home}.password`, password, { mode: 0o600 });
    await this.#run('register', this.name, '--password-file', `${this.home}.password`);
  }
  join(group) {
    this.group = group.id;
    this.#inbox = start(this.name, this.#program, [...this.#options, 'inbox', '--follow']);
  }
  async send(text, path) {
    await this.#run('send', this.group, text, ...(path ? ['--file', path] : []));
  }
  received() {
    const lines = readFileSync(join(folder, `${this.name}.log`), 'utf8').split('\n');
    const events = lines.slice(0, -1).flatMap((line) => (line.startsWith('{') ? [JSON.parse(line)] : []));
    return events.map(({ text, caption }) => text ?? caption);
  }
  async download({ number }) {
    const target = mkdtempSync(`${this.home}-download-`);
    await this.#run('save', this.group, String(number), '--out', target);
    return readFile(join(target, readdirSync(target)[0]));
  }
  authorization() {
    const { user, device, secret } = JSON.parse(readFileSync(join(this.home, 'credentials.json'), 'utf8'));
    return `Bearer ${user}.${device}.${secret}`;
  }
  close() {
    return end(this.#inbox, 'SIGKILL');
  }
}

// Chromium has no flag for a CA file, so Node.js verifies the certificate and Chromium trusts its public key.
async function publicKeyHash(url) {
  const { hostname, port } = new URL(url);
  const socket = connect({ host: hostname, servername: hostname, port });
  await once(socket, 'secureConnect');
  const { publicKey } = new X509Certificate(socket.getPeerCertificate().raw);
  socket.destroy();
  const der = publicKey.export({ type: 'spki', format: 'der' });
  return createHash('sha256').update(der).digest('base64');
}

export class BrowserUser extends User {
  #browser;

  async signUp() {
    const trust = `--ignore-certificate-errors-spki-list=${await publicKeyHash(this.link.url)}`;
    const args = [...chromiumOptions.args, '--disable-quic', trust];
    this.#browser = await chromium.launch({ ...chromiumOptions, args });
    this.visitor = await Visitor.arrive(this.#browser, 'about:blank', laptop);
    this.page = this.visitor.page;
    this.page.setDefaultTimeout(timeoutMs);
    await this.page.goto(this.link.url);
    await this.visitor.register(this.name);
  }
  async join(group) {
    await this.page.getByRole('navigation').getByRole('button', { name: group.title }).click();
  }
  async send(text, path) {
    if (path) await this.page.locator('input[type=file]').setInputFiles(path);
    await this.visitor.write(text);
    await this.#bubble(text).locator('.tick:is(.is-accepted, .is-delivered, .is-read)').waitFor();
  }
  received() {
    return this.page.locator('.bubble .text').allTextContents();
  }
  async download({ text }) {
    const button = this.#bubble(text).getByRole('button', { name: /\.bin/ });
    const [download] = await Promise.all([this.page.waitForEvent('download'), button.click()]);
    return readFile(await download.path());
  }
  #bubble(text) {
    return this.page.locator('.bubble', { hasText: text });
  }
  async close() {
    await this.#browser?.close();
  }
}
