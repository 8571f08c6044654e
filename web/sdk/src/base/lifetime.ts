// Rejects everything that waits on an account once the account is closed or has ended.
import { ChasquiError } from './error.js';

// The wait was cut short by a server restore, or by the end of the account. In the latter case, the operation itself
// may still complete in the next run.
export class InterruptedError extends ChasquiError {}

export class Lifetime {
  #why: ChasquiError | undefined;
  readonly #waiters = new Set<(why: ChasquiError) => void>();

  get isOver(): boolean {
    return this.#why !== undefined;
  }
  end(why: ChasquiError): void {
    this.#why ??= why;
    for (const interrupt of this.#waiters) interrupt(this.#why);
    this.#waiters.clear();
  }

  // Settles like `promise`, or rejects with an InterruptedError if the account ends first.
  limit<Value>(promise: Promise<Value>): Promise<Value> {
    return new Promise((resolve, reject) => {
      // The microtask lets a promise that has already settled win.
      const interrupt = ({ code, message, reason }: ChasquiError): void =>
        queueMicrotask(() => reject(Object.assign(new InterruptedError(code, message), reason && { reason })));
      void promise.then(resolve, reject).then(() => this.#waiters.delete(interrupt));
      if (this.#why) interrupt(this.#why);
      else this.#waiters.add(interrupt);
    });
  }
}

// Keeps an interrupted wait that the application has abandoned from crashing it with an unhandled rejection. The same
// holds for promises that are derived with then(), catch() and finally(). Other errors remain unhandled.
export function allowAbandoning<Value>(promise: Promise<Value>): Promise<Value> {
  const outer: Promise<Value> = promise.catch((error: unknown) => {
    if (error instanceof InterruptedError) void then(undefined, () => undefined);
    throw error;
  });
  const then = outer.then.bind(outer);
  const value: typeof then = (onFulfilled, onRejected) => allowAbandoning(then(onFulfilled, onRejected));
  return Object.defineProperty(outer, 'then', { value, writable: true, configurable: true });
}
