// Three nodes behind a shipped proxy configuration, with TLS, round robin and default limits. `check` starts this file.
// The tests share one cluster and run in order.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';

import { Upload } from 'tus-js-client';

import { freePort } from '../../harness/node/free_port.mjs';
import { get, untilOk } from '../../harness/node/http.mjs';
import { run } from '../../harness/node/processes.mjs';
import { Server } from '../../harness/node/server.mjs';
import { timeoutMs, until } from '../../harness/node/until.mjs';
import { TcpProxy } from '../../harness/proxy/tcp_proxy.mjs';
import { certificate, dataFolder, programs, proxyName, releasedPrograms } from './environment.mjs';
import * as proxies from './proxies.mjs';
import { BrowserUser, CliUser, SdkUser } from './users.mjs';

const fileBytes = 50_000_000;
const bytesBeforeFault = 5_000_000;
const slowBytesPerS = 200_000;
// Requests that bypass the proxy come from an address that the nodes do not trust.
const direct = { localAddress: '127.0.0.3' };
const limit = { timeout: timeoutMs + 60_000 };

const users = [];
const sent = []; // {user, text, bytes} for each accepted message
let nodes = [];
let browser, cli, sdk, group, stopProxy, killed;

const everyone = (action) => Promise.all(users.map(action));

// Gives a user an IP address: a TCP relay to the proxy that does not decrypt anything.
async function openLink(address, { host, port }) {
  const relay = await TcpProxy.start(`${host}:${port}`, { localAddress: address });
  return { address, relay, url: `https://localhost:${relay.port}` };
}

// Starts three nodes with default limits that trust a proxy at 127.0.0.1.
async function startCluster(publicUrl) {
  nodes = await Server.createCluster({
    'http.public': [publicUrl],
    'http.trusted_proxies': ['127.0.0.1'],
    'http.proxy_protocol': proxyName === 'haproxy',
  });
  for (const node of nodes) {
    node.data = join(dataFolder, node.name);
    node.probeAddress = direct.localAddress;
  }
  await Promise.all(nodes.map((node) => node.restart()));
}

function unfinishedUploads(node) {
  return readdirSync(join(node.data, 'uploads')).filter((name) => name.endsWith('.part')).length;
}

async function send(user, subject, bytes) {
  const text = `${user.name}: ${subject}.`;
  const path = bytes && join(dataFolder, `${user.name}.bin`);
  if (bytes) writeFileSync(path, bytes);
  await user.send(text, path);
  sent.push({ user, text, bytes });
}

async function chat(subject) {
  await everyone((user) => send(user, subject));
  await everyone((user) =>
    until(`${user.name} has all messages up to "${subject}"`, async () => {
      const received = await user.received();
      return sent.every((message) => message.user === user || received.includes(message.text));
    }),
  );
}

async function history() {
  return (await group.history({ limit: 100 })).filter(({ content }) => ['text', 'files'].includes(content.kind));
}

// Starts `transfer` for every user, runs `fault` while all transfers are in progress, and waits for the transfers.
// The links slow down in the middle of the transfers, so that the fault hits them on a machine of any speed.
async function interrupt(transfer, fault) {
  const relays = users.map(({ link }) => link.relay);
  let slowLinks = 0;
  for (const relay of relays) {
    relay.afterBytes(bytesBeforeFault, () => {
      relay.set('both', { bytesPerS: slowBytesPerS });
      slowLinks++;
    });
  }
  const transfers = users.map(transfer);
  const faults = until('all transfers are in progress', () => slowLinks === relays.length).then(fault);
  const early = Promise.race(transfers).then(() => assert.fail('a transfer finished before the fault was over'));
  await Promise.race([faults, early]).finally(() => {
    for (const relay of relays) {
      relay.afterBytes(0, () => undefined); // A link that is still fast must stay fast.
      relay.set('both', {});
    }
  });
  await Promise.all(transfers);
}

async function diagnostics(url, options) {
  const { status, body } = await get(`${url}/v1/diagnostics`, options);
  assert.equal(status, 200, body);
  return JSON.parse(body);
}

describe(`a cluster behind ${proxyName}`, () => {
  before(async () => {
    const proxy = { host: '127.0.0.1', port: await freePort() };
    browser = new BrowserUser('browser_user', await openLink('127.0.1.1', proxy));
    cli = new CliUser('cli_user', await openLink('127.0.1.2', proxy), programs);
    sdk = new SdkUser('sdk_user', await openLink('127.0.1.3', proxy));
    users.push(browser, cli, sdk);
    if (releasedPrograms) users.push(new CliUser('old_user', await openLink('127.0.1.4', proxy), releasedPrograms));

    await startCluster(browser.link.url);
    stopProxy = await proxies[proxyName](
      proxy,
      nodes.map(({ address }) => address),
    );
    await untilOk(`${browser.link.url}/readyz`);

    await everyone((user) => user.signUp());
    const title = 'Behind a proxy';
    const members = users.filter((user) => user !== sdk).map(({ name }) => name);
    group = await sdk.account.createGroup({ title, members });
    await everyone((user) => user.join({ id: group.id, title }));
  }, limit);

  after(async () => {
    await Promise.allSettled(users.map((user) => user.close()));
    await Promise.all([stopProxy?.(), ...nodes.map((node) => node.kill())]);
    for (const { link } of users) link.relay.stop();
    // A failed test can leave timers behind, which must not keep the process running.
    setTimeout(() => process.exit(1), 30_000).unref();
  });

  test('nodes_see_the_real_client_address_whatever_the_client_claims', limit, async () => {
    for (const headers of [{}, { 'X-Forwarded-For': '192.0.2.7' }]) {
      for (const { link } of users) {
        const seen = await diagnostics(link.url, { headers });
        assert.equal(seen.client_address, link.address);
        assert.equal(seen.address_source, proxyName === 'haproxy' ? 'proxy-protocol' : 'x-forwarded-for');
      }
    }
  });

  test('a_client_that_bypasses_the_proxy_cannot_choose_its_address', limit, async () => {
    const headers = { 'X-Forwarded-For': '192.0.2.7' };
    const seen = await diagnostics(`http://${nodes[0].address}`, { ...direct, headers });
    assert.equal(seen.client_address, direct.localAddress);
    assert.equal(seen.ignored_forwarded_for, true);
  });

  test('chasqui_doctor_exits_with_0', limit, async (t) => {
    t.diagnostic(await run(join(programs, 'chasqui'), ['doctor', browser.link.url, '--ca-file', certificate]));
  });

  test('all_clients_chat', limit, () => chat('hello'));

  test('tus_js_client_uploads_through_round_robin_without_retries', limit, async () => {
    const bytes = randomBytes(7_000_000);
    const { lastResponse } = await new Promise((onSuccess, reject) => {
      new Upload(bytes, {
        endpoint: `${cli.link.url}/v1/uploads`,
        headers: { Authorization: cli.authorization() },
        metadata: { conversation: group.id },
        chunkSize: 1_500_000, // above nginx's default body limit
        retryDelays: null,
        onSuccess,
        onError: ({ message }) => reject(new Error(message)),
      }).start();
    });
    const path = join(dataFolder, 'tus.bin');
    writeFileSync(path, bytes);
    const [hash] = (await run('b2sum', ['--length=256', path])).split(' ');
    assert.equal(lastResponse.getHeader('Chasqui-Blob'), hash);
  });

  test('uploads_and_sign_ups_succeed_when_a_node_is_killed', limit, async (t) => {
    const newcomers = [new CliUser('new_cli_user', cli.link, programs), new SdkUser('new_sdk_user', sdk.link)];
    t.after(() => Promise.all(newcomers.map((user) => user.close())));
    await interrupt(
      (user) => send(user, 'a large file', randomBytes(fileBytes)),
      async () => {
        [killed] = [...nodes].sort((a, b) => unfinishedUploads(b) - unfinishedUploads(a));
        await killed.kill();
        assert.ok(unfinishedUploads(killed) > 0, 'the killed node held no upload');
        t.diagnostic(`killed ${killed.name}, which held ${unfinishedUploads(killed)} of ${users.length} uploads`);
        await Promise.all(newcomers.map((user) => user.signUp()));
      },
    );
    await chat('one node is down');
  });

  // The downloads begin before the killed node returns, so each one is served by a node that is then restarted.
  test('downloads_and_chat_continue_while_the_other_nodes_restart_in_turn', limit, async () => {
    assert.equal(sent.filter(({ bytes }) => bytes).length, users.length, 'the uploads of the previous test failed');
    const messages = await history();
    await interrupt(
      async (user, i) => {
        const sender = users[(i + 1) % users.length];
        const { text, bytes } = sent.find((message) => message.user === sender && message.bytes);
        const downloaded = await user.download(messages.find((message) => message.text === text));
        assert.ok(bytes.equals(downloaded), `${user.name} downloaded a damaged copy of the file from ${sender.name}`);
      },
      async () => {
        await killed.restart();
        for (const node of nodes.filter((node) => node !== killed)) {
          await Promise.all([node.shutDown().then(() => node.restart()), chat(`${node.name} is restarting`)]);
        }
      },
    );
  });

  test('everyone_received_every_message_once_and_in_the_same_order', limit, async () => {
    await chat('goodbye');
    const stored = (await history()).map(({ text }) => text);
    assert.deepEqual([...stored].sort(), sent.map(({ text }) => text).sort());
    for (const user of users) {
      const fromOthers = (texts) => texts.filter((text) => text && !text.startsWith(`${user.name}:`));
      assert.deepEqual(fromOthers(await user.received()), fromOthers(stored), user.name);
    }
    assert.deepEqual(browser.visitor.faults, []);
  });
});
