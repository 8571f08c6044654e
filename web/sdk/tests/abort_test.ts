// Requests stop when they are aborted, even after a garbage collection.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

import { ask } from '../src/net/ask.js';

const options = { timeout: 30_000 };
setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

async function serve(context: TestContext, listener: RequestListener): Promise<string> {
  const server = createServer((request, response) => {
    collectGarbage();
    listener(request, response);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
}

test('a_stalled_request_times_out_even_after_garbage_collection', options, async (context) => {
  const url = await serve(context, () => undefined);
  await assert.rejects(ask(url, '/', { signal: new AbortController().signal }, 1_000), /no response for 1 s/);
});

test('a_response_whose_body_stalls_keeps_its_status', options, async (context) => {
  const url = await serve(context, (_, response) => response.writeHead(503).write('{'));
  assert.equal((await ask(url, '/', {}, 3_000)).status, 503);
});

test('a_cancelled_request_does_not_wait_for_its_timeout', options, async (context) => {
  const cancel = new AbortController();
  const url = await serve(context, () => cancel.abort());
  await assert.rejects(ask(url, '/', { signal: cancel.signal }, 60_000), { code: 'UNAVAILABLE' });
});
