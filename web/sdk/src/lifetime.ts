// Rejects everything that waits on an account once the account is closed or has ended.
import { ChasquiError } from './error.js';

// The wait was cut short by the end of the account. The operation itself may still complete in the next run.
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
      const interrupt = (why: ChasquiError): void =>
        queueMicrotask(() => reject(new InterruptedError(why.code, why.message)));
      void promise.then(resolve, reject).then(() => this.#waiters.delete(interrupt));
      if (this.#why) interrupt(this.#why);
      else this.#waiters.add(interrupt);
    });
  }
}

// Keeps an interrupted wait that the application has abandoned from crashing it with an unhandled rejection.
export function allowAbandoning<Value>(promise: Promise<Value>): Promise<Value> {
  const outer: Promise<Value> = promise.catch((error: unknown) => {
    if (error instanceof InterruptedError) outer.catch(() => undefined);
    throw error;
  });
  return outer;
}
