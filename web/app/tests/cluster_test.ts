// Three servers on loopback: a page goes on when the one that it was opened at is gone.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { Account } from '@chasqui/client';
import type { Browser } from 'playwright-core';

import { password, Server } from '../../sdk/tests/server.js';
import { laptop, openBrowser, Visitor } from './people.js';

const nodes = await Server.createCluster();
const [first] = nodes;
const addresses = nodes.map(({ url }) => url);
let browser: Browser;

before(async () => {
  await Promise.all(nodes.map((node) => node.restart({ 'http.public': addresses })));
  browser = await openBrowser();
});
after(async () => {
  await browser.close();
  for (const node of nodes) await node.stop();
});

// How long it takes is told and not judged: that is the machine's. The devices say nothing meanwhile.
test('a_device_is_ended_at_whichever_server_it_is', { timeout: 120_000 }, async (t) => {
  const at = (server: string, store: string) => ({ server, handle: 'carla', password, store: first.store(store) });
  const carla = await Account.register(at(first.url, 'carla'));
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
  const ana = await Visitor.arrive(browser, first.url, laptop);
  await ana.register('ana');
  const beto = await Visitor.arrive(browser, `${String(addresses[1])}/#@ana`, laptop);
  await beto.register('beto');
  await beto.write('are you there?');
  await ana.page.getByRole('button', { name: '1 message request' }).click();
  await ana.page.locator('nav').getByRole('button', { name: /^beto/ }).click();
  await ana.page.getByRole('button', { name: 'Accept' }).click();
  await ana.sees('are you there?');
  await first.kill();
  await ana.write('still here');
  await beto.sees('still here');
});
