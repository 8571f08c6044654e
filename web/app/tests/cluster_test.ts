// Three servers on loopback: a page goes on when the one that it was opened at is gone.
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { Account } from '@chasqui/client';
import type { Browser } from 'playwright-core';

import { freePort } from '../../sdk/tests/free_port.js';
import { password } from '../../sdk/tests/server.js';
import { laptop, openBrowser, Visitor } from './people.js';

const programs = process.env['CHASQUI_BIN_DIR'] ?? '';
const folder = mkdtempSync(join(tmpdir(), 'chasqui-cluster-'));
const nodes: ChildProcess[] = [];
let addresses: string[] = [];
let browser: Browser;

function start(node: number, ports: number[]): ChildProcess {
  const peers = [1, 2, 3].map((peer) => `{node = ${String(peer)}, address = "127.0.0.1:${String(ports[peer + 2])}"}`);
  const config = join(folder, `${String(node)}.toml`);
  writeFileSync(
    config,
    `listen = "127.0.0.1:${String(ports[node - 1])}"
[http]
public = ${JSON.stringify(addresses)}
[node]
id = ${String(node)}
[cluster]
id = "pages"
nodes_per_process = 1
peers = [${peers.join(', ')}]
`,
  );
  const log = openSync(join(folder, `${String(node)}.log`), 'a');
  const options = ['--config', config, '--data-dir', join(folder, `data-${String(node)}`)];
  const process = spawn(join(programs, 'chasquid'), options, { stdio: ['ignore', log, log] });
  closeSync(log);
  return process;
}

before(async () => {
  const ports = await Promise.all(Array.from({ length: 6 }, freePort));
  addresses = ports.slice(0, 3).map((port) => `http://127.0.0.1:${String(port)}`);
  for (const node of [1, 2, 3]) nodes.push(start(node, ports));
  for (const address of addresses) {
    const isReady = (): Promise<boolean> =>
      fetch(`${address}/readyz`)
        .then(({ ok }) => ok)
        .catch(() => false);
    for (let i = 0; i < 600 && !(await isReady()); i++) await sleep(50);
  }
  browser = await openBrowser();
});
after(async () => {
  await browser.close();
  for (const node of nodes) node.kill('SIGKILL');
  rmSync(folder, { recursive: true, force: true });
});

// How long it takes is told and not judged: that is the machine's. The devices say nothing meanwhile.
test('a_device_is_ended_at_whichever_server_it_is', { timeout: 120_000 }, async (t) => {
  const at = (server: string, store: string) => ({ server, handle: 'carla', password, store: join(folder, store) });
  const carla = await Account.register(at(String(addresses[0]), 'carla'));
  t.after(() => carla.close());
  for (const [i, address] of addresses.entries()) {
    const lost = await Account.login(at(address, `lost-${String(i)}`));
    t.after(() => lost.close());
    await lost.untilSynced();
    const began = performance.now();
    const [{ code }] = await Promise.all([lost.once('ended'), carla.endDevice(i + 2)]);
    t.diagnostic(`node ${String(i + 1)}: out after ${(performance.now() - began).toFixed()} ms`);
    assert.equal(code, 'UNAUTHENTICATED');
  }
});

test('a_page_goes_on_at_another_server_when_its_own_is_gone', { timeout: 120_000 }, async () => {
  const ana = await Visitor.arrive(browser, String(addresses[0]), laptop);
  await ana.register('ana');
  const beto = await Visitor.arrive(browser, `${String(addresses[1])}/#@ana`, laptop);
  await beto.register('beto');
  await beto.write('are you there?');
  await ana.page.getByRole('button', { name: '1 message request' }).click();
  await ana.page.getByRole('button', { name: /^beto/ }).click();
  await ana.page.getByRole('button', { name: 'Accept' }).click();
  await ana.sees('are you there?');
  nodes[0]?.kill('SIGKILL');
  await ana.write('still here');
  await beto.sees('still here');
});
