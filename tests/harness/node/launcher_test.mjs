// Tests what the other suites do not: the launcher's behaviour when a server or the test itself fails.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';

import { isOk } from './http.mjs';
import { startPiped, temporaryFolder } from './processes.mjs';
import { Server } from './server.mjs';
import { until } from './until.mjs';

test('a_server_that_cannot_start_fails_with_its_log', async () => {
  await assert.rejects(Server.start({ 'limits.profile': 'unknown' }), /has exited with 2.*is "unknown"/s);
});

for (const ending of ['process.exit()', "process.kill(process.pid, 'SIGKILL')"]) {
  test(`a_server_does_not_outlive_a_test_that_calls_${ending}`, async () => {
    // A killed test cannot remove its folders, so they are created inside one of this test's.
    const program = `
      import { Server } from ${JSON.stringify(new URL('server.mjs', import.meta.url))};
      process.env.TMPDIR = ${JSON.stringify(temporaryFolder())};
      const { url } = await Server.start({ 'node.shards': 2 });
      process.stdout.write(url, () => ${ending});`;
    const child = startPiped(process.execPath, ['--input-type=module', '--eval', program]);
    const [url, errors] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]);
    assert.match(url, /^http:/, errors);
    await until('the server has exited', async () => !(await isOk(`${url}/healthz`)), 30_000);
  });
}
