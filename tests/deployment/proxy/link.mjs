// One user's network link: a TCP relay to the proxy that gives the user an IP address and does not decrypt anything.
// The link can slow down in the middle of a transfer, so that a fault hits the transfer on a machine of any speed.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { Transform } from 'node:stream';

import { freePort } from '../../media/processes.mjs';

const slowBytesPerMs = 200;

export class Link {
  #fastBytesLeft = Infinity;

  static async open(address, proxy) {
    const link = new Link();
    const port = await freePort();
    link.address = address;
    link.url = `https://localhost:${port}`;
    const options = { allowHalfOpen: true, noDelay: true };
    const server = createServer(options, (client) => {
      const upstream = connect({ ...proxy, ...options, localAddress: address });
      link.#relay(client, upstream);
      link.#relay(upstream, client);
    });
    await once(server.listen(port, '127.0.0.1').unref(), 'listening');
    return link;
  }

  slowDownAfter(bytes) {
    this.#fastBytesLeft = bytes;
  }

  speedUp() {
    this.#fastBytesLeft = Infinity;
  }

  get isSlow() {
    return this.#fastBytesLeft <= 0;
  }

  #relay(from, to) {
    const transform = (chunk, _encoding, done) => {
      this.#fastBytesLeft -= chunk.length;
      if (this.isSlow) setTimeout(done, chunk.length / slowBytesPerMs, null, chunk);
      else done(null, chunk);
    };
    from.unref().on('error', () => to.destroy());
    from.pipe(new Transform({ transform })).pipe(to);
  }
}
