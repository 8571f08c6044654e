// Tests the proxy against small servers on loopback. No assertion sets an upper limit on a duration.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { listen, TcpProxy } from './tcp_proxy.mjs';

/** @import { Server, Socket } from 'node:net' */
/** @import { TestContext } from 'node:test' */
/** @import { Options } from './tcp_proxy.mjs' */

/**
 * Starts an echo server and a proxy in front of it.
 * @param {TestContext} t
 * @param {Options} [options]
 * @returns {Promise<{server: Server, proxy: TcpProxy, dial: () => Socket}>}
 */
async function startEcho(t, options) {
  const server = createServer({ allowHalfOpen: true }, (socket) => socket.on('error', () => undefined).pipe(socket));
  const proxy = await TcpProxy.start(`127.0.0.1:${await listen(server)}`, options);
  t.after(() => {
    proxy.stop();
    server.close();
  });
  return { server, proxy, dial: () => connect(proxy.port, '127.0.0.1').setNoDelay(true) };
}

/**
 * Starts main.mjs. `call` sends a line, and both it and `read` return the next line of the output.
 * @param {TestContext} t
 */
function startProgram(t) {
  const main = fileURLToPath(new URL('main.mjs', import.meta.url));
  const child = spawn(process.execPath, [main], { stdio: ['pipe', 'pipe', 'inherit'] });
  t.after(() => child.stdin.end());
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const parse = /** @type {(text: string) => Record<string, unknown>} */ (JSON.parse);
  const read = async () => parse(String((await lines.next()).value));
  const call = (/** @type {object | string} */ message) => {
    child.stdin.write(`${typeof message === 'string' ? message : JSON.stringify(message)}\n`);
    return read();
  };
  return { child, call, read };
}

test('bytes_keep_their_order_under_jitter_and_loss', async (t) => {
  const { proxy, dial } = await startEcho(t);
  proxy.set('both', { delayMs: 1, jitterMs: 20, lossPerMille: 50 });
  const bytes = randomBytes(600_000);
  const client = dial();
  const echoed = buffer(client);
  for (let at = 0; at < bytes.length; at += 10_000) await sleep(1, client.write(bytes.subarray(at, at + 10_000)));
  client.end();
  assert(bytes.equals(await echoed));
  assert(proxy.counts.delayedChunks > 0);
});

test('delay_loss_and_bandwidth_each_take_their_time', async (t) => {
  const { proxy, dial } = await startEcho(t);
  for (const faults of [{ delayMs: 200 }, { lossPerMille: 1000 }, { bytesPerS: 250_000 }]) {
    proxy.set('down', faults);
    const beganMs = performance.now();
    await once(dial().end(Buffer.alloc(50_000)).resume(), 'end');
    assert(performance.now() - beganMs >= 199, JSON.stringify(faults));
  }
});

test('a_held_direction_blocks_its_sender_and_loses_nothing', async (t) => {
  const { proxy, dial } = await startEcho(t);
  proxy.set('up', { isHeld: true });
  const bytes = Buffer.alloc(48 << 20, 'more than the socket buffers hold');
  const client = dial().end(bytes);
  await sleep(300);
  assert.equal(proxy.counts.bytes, 0);
  assert(client.writableLength > 0, 'the proxy has read everything');
  proxy.set('up', {});
  assert(bytes.equals(await buffer(client)));
});

test('a_late_connection_reaches_the_target_with_its_first_bytes', async (t) => {
  const { server, proxy, dial } = await startEcho(t);
  proxy.set('up', { delayMs: 10, connectsLate: true });
  let accepted = 0;
  server.on('connection', () => accepted++);
  const client = dial();
  await sleep(100);
  assert.equal(accepted, 0);
  assert.equal(String(await buffer(client.end('hello'))), 'hello');
});

test('a_reset_reaches_both_ends', async (t) => {
  const { server, proxy, dial } = await startEcho(t);
  const client = dial();
  /** @type {Socket} */
  const accepted = await new Promise((resolve) => server.once('connection', resolve));
  client.write('hello');
  await once(client, 'data');
  proxy.reset();
  await Promise.all([client, accepted].map((end) => assert.rejects(once(end, 'close'), { code: 'ECONNRESET' })));
  assert.equal(proxy.counts.resetConnections, 1);
});

test('connections_are_reset_after_a_number_of_bytes', async (t) => {
  const { proxy, dial } = await startEcho(t, { resetEveryBytes: 1000 });
  for (const resets of [1, 2]) {
    const client = dial();
    client.write(Buffer.alloc(1000));
    await assert.rejects(buffer(client), { code: 'ECONNRESET' });
    assert.equal(proxy.counts.resets, resets);
  }
});

test('the_program_answers_each_call_and_exits_when_stdin_closes', async (t) => {
  const { proxy: echo } = await startEcho(t);
  const { child, call } = startProgram(t);
  const { proxy, port } = await call({ call: 'open', target: `127.0.0.1:${echo.port}` });
  assert.deepEqual(await call({ call: 'set', proxy, direction: 'up', faults: { delayMs: 5 } }), {});
  const client = connect(Number(port), '127.0.0.1');
  client.write('hello');
  await once(client, 'data');
  const failed = assert.rejects(once(client, 'close'), { code: 'ECONNRESET' });
  assert.deepEqual(await call({ call: 'reset', proxy }), {});
  await failed;
  const counts = { connections: 1, bytes: 10, delayedChunks: 1, resetConnections: 1, resets: 0 };
  assert.deepEqual(await call({ call: 'counts' }), counts);

  /** @type {[object | string, RegExp][]} */
  const invalid = [
    ['{', /invalid JSON/],
    ['null', /unknown call/],
    [{ call: 'open', target: 'no address' }, /pass a loopback address/],
    [{ call: 'open', target: `127.0.0.1:${echo.port}`, resetEveryBytes: 0 }, /invalid resetEveryBytes 0/],
    [{ call: 'reset', proxy: 1 }, /unknown proxy 1/],
    [{ call: 'set', proxy, direction: 'left' }, /invalid direction "left"/],
    [{ call: 'set', proxy, direction: 'up', faults: { delay: 1 } }, /unknown fault "delay"/],
    [{ call: 'set', proxy, direction: 'up', faults: { delayMs: -1 } }, /invalid value -1/],
    [{ call: 'decide', id: 7 }, /request 7 is not waiting/],
  ];
  for (const [message, error] of invalid) assert.match(String((await call(message)).error), error);
  child.stdin.end();
  assert.deepEqual(await once(child, 'exit'), [0, null]);
});

test('the_controller_decides_each_http_request', async (t) => {
  const server = createHttpServer((request, response) => request.pipe(response));
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  const { call, read } = startProgram(t);
  const { proxy, port } = await call({ call: 'open', target: `127.0.0.1:${await listen(server)}`, http: true });
  for (const decision of [{}, { status: 503, body: 'später' }]) {
    const pending = fetch(`http://127.0.0.1:${Number(port)}/a?b`, { method: 'PUT', body: 'hello' });
    const { id, ...event } = await read();
    assert.deepEqual(event, { event: 'request', proxy, method: 'PUT', url: '/a?b' });
    assert.deepEqual(await call({ call: 'decide', id, ...decision }), {});
    const response = await pending;
    assert.deepEqual([response.status, await response.text()], [decision.status ?? 200, decision.body ?? 'hello']);
  }
});
