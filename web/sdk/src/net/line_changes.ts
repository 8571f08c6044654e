// Interrupts transfers when the WebSocket is lost or returns.
//
// After a change of network, old connections stay silent instead of failing. The WebSocket notices that within seconds,
// whereas a transfer would wait for its timeout. Transfers resume where they were, so an interruption costs little.
export class LineChanges {
  readonly #interrupts = new Set<() => void>();
  #isOnline: boolean | undefined; // undefined until the first connection

  see(isOnline: boolean): void {
    if (this.#isOnline === !isOnline) for (const interrupt of [...this.#interrupts]) interrupt();
    if (isOnline || this.#isOnline) this.#isOnline = isOnline;
  }

  // Aborts `request` at the next change. Abort it yourself when it is over, which ends the subscription.
  watch(request: AbortController): void {
    const interrupt = (): void => request.abort(new Error('the connection has changed'));
    this.#interrupts.add(interrupt);
    request.signal.addEventListener('abort', () => this.#interrupts.delete(interrupt));
  }
}
