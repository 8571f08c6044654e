// Reserves loopback ports for servers that must know their address before they start, or keep it across restarts.
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';

/**
 * Returns a free TCP port below the kernel's ephemeral range. Until this process exits, it holds the UDP port with the
 * same number, which tells the tests in all languages that the TCP port is taken.
 * @returns {Promise<number>}
 */
export async function freePort() {
  for (let attempts = 0; attempts < 1000; attempts++) {
    const port = randomInt(20_000, 32_768);
    const claim = createSocket('udp4').unref();
    try {
      await once(claim.bind(port, '127.0.0.1'), 'listening');
      const probe = createServer().listen(port, '127.0.0.1');
      await once(probe, 'listening');
      await once(probe.close(), 'close');
      return port;
    } catch {
      claim.close();
    }
  }
  throw new Error('found no free loopback port from 20000 to 32767 in 1000 attempts: run fewer tests in parallel');
}
