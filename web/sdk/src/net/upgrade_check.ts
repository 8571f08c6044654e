// Detects a proxy that forwards HTTP but not WebSocket upgrades.
//
// Node.js sees the server's 426. Browsers hide the response to a handshake, so there the evidence is indirect: several
// handshakes in a row fail while the server reports over HTTP that it is ready.
import { ask } from './ask.js';

const failuresMin = 3;
const probeMs = 10_000;

export class UpgradeCheck {
  #blockedServer: string | undefined;
  #failures = 0; // consecutive failed handshakes with a ready server
  #probe: Promise<boolean> | undefined; // at most one is in flight

  // The cause and the fix, or "" if WebSockets are not known to be blocked.
  get diagnosis(): string {
    if (this.#blockedServer === undefined) return '';
    return (
      `${this.#blockedServer} responds to HTTP, but the WebSocket upgrade fails: ` +
      'a proxy must pass the Upgrade and Connection headers, and http.public must list this URL'
    );
  }

  // Discards all evidence, including the result of a probe that is in flight.
  reset(): void {
    this.#blockedServer = undefined;
    this.#failures = 0;
    this.#probe = undefined;
  }

  // Records a closed connection (see SocketListener.closed). Returns whether the diagnosis has changed.
  async onClosed(server: string, isUpgradeDropped: boolean | undefined): Promise<boolean> {
    if (isUpgradeDropped === undefined) {
      // The readiness route of older servers sends no CORS headers, so a page probes only its own origin.
      if (this.#probe || (typeof location !== 'undefined' && location.origin !== server)) return false;
      const probe = (this.#probe = isReady(server));
      const wasReady = await probe;
      if (this.#probe !== probe) return false;
      this.#probe = undefined;
      this.#failures = wasReady ? this.#failures + 1 : 0;
    }
    const before = this.#blockedServer;
    if (isUpgradeDropped ?? this.#failures >= failuresMin) this.#blockedServer ??= server;
    else if (before === server) this.#blockedServer = undefined;
    return this.#blockedServer !== before;
  }
}

async function isReady(server: string): Promise<boolean> {
  try {
    const response = await ask(server, '/readyz/node', { cache: 'no-store' }, probeMs);
    return ((await response.json()) as { status?: unknown }).status === 'ready';
  } catch {
    return false;
  }
}
