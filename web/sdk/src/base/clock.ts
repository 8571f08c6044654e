// Time for the client core: one clock that never goes back and counts pauses, and the wall's.
//
// performance.now() stands still on some systems while the machine sleeps; the wall's clock does not. Where the latter
// is ahead by more than a moment, it was a pause, or somebody has set it: the core then looks after its connection
// sooner.
const pauseMs = 2_000;
const patienceMs = 10_000; // for a server to report its time, as in core/client/server_clock.h

export class Clock {
  hasPaused = false; // set by now(), and cleared by the caller
  #monoMs = 0;
  #perf = performance.now();
  #wall = Date.now();
  #trustedFromMs = patienceMs; // compared with #monoMs

  now(): { monoMs: number; monoNs: bigint; wallMs: bigint } {
    const perf = performance.now();
    const wall = Date.now();
    const passed = perf - this.#perf;
    const paused = wall - this.#wall - passed;
    this.hasPaused ||= paused > pauseMs;
    this.#monoMs += Math.max(0, passed) + (paused > pauseMs ? paused : 0);
    if (paused > pauseMs) this.#trustedFromMs = this.#monoMs + patienceMs;
    this.#perf = perf;
    this.#wall = wall;
    return { monoMs: this.#monoMs, monoNs: BigInt(Math.round(this.#monoMs * 1e6)) + 1n, wallMs: BigInt(wall) };
  }
  // After a start or a pause, the wall clock may have been set forward. Returns how much longer an erasure must wait
  // for a server to report its time, or 0.
  untrustedForMs(): number {
    const { monoMs } = this.now();
    return Math.max(0, this.#trustedFromMs - monoMs);
  }
  onServerTime(): void {
    if (!this.hasPaused) this.#trustedFromMs = 0;
  }
}
