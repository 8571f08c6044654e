// One proxied connection: the client's socket, the socket to the target, and a pipe for each direction.
//
// The end of one direction leaves the other open. An error on either socket closes both immediately.
import { Socket } from 'node:net';

import { Pipe } from './pipe.mjs';

/** @import { TcpSocketConnectOpts } from 'node:net' */
/** @import { Policy } from './pipe.mjs' */

export class Connection {
  #target;
  #upstream = new Socket({ allowHalfOpen: true }).setNoDelay(true);
  #sockets;
  #pipes;
  #hasDialed = false;

  /**
   * @param {Socket} client
   * @param {TcpSocketConnectOpts} target
   * @param {{up: Policy, down: Policy}} policies
   * @param {() => void} onClosed Is called once, when both sockets are closed.
   */
  constructor(client, target, policies, onClosed) {
    this.#target = target;
    this.#sockets = [client, this.#upstream];
    this.#pipes = [
      new Pipe(client, this.#upstream, policies.up, () => this.dial()),
      new Pipe(this.#upstream, client, policies.down),
    ];
    let openSockets = this.#sockets.length;
    for (const socket of this.#sockets) {
      socket.on('error', () => this.close());
      socket.on('close', () => {
        if (--openSockets === 0) onClosed();
      });
    }
  }

  /** Connects to the target, unless that has already happened or the connection is closed. */
  dial() {
    if (this.#hasDialed || this.#upstream.destroyed) return;
    this.#hasDialed = true;
    this.#upstream.connect(this.#target);
  }

  flush() {
    for (const pipe of this.#pipes) pipe.flush();
  }

  close() {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Closes both sockets with RST. */
  reset() {
    for (const socket of this.#sockets) {
      // libuv cannot reset a socket that is connecting or shutting down.
      const isShuttingDown = socket.writableEnded && !socket.writableFinished;
      if (socket.pending || isShuttingDown) socket.destroy();
      else socket.resetAndDestroy();
    }
  }
}
