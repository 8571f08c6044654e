// The retry policy for requests: exponential backoff with jitter, bounded in attempts and in time.
//
// Reconnects and queued messages are not retried here. The client core does that, and never gives up on them.
import { ChasquiError, PendingError } from '../base/error.js';

const firstDelayMs = 250;
const delayMsMax = 5_000;
const retriesMax = 100;

// How long a transfer is retried without progress. This covers a node's restart and the elections that follow it.
export const transferRetryMs = 60_000;

export const transientCodes = ['UNAVAILABLE', 'ABORTED', 'DEADLINE_EXCEEDED'];

export function isTransient(error: unknown): error is ChasquiError {
  return error instanceof ChasquiError && transientCodes.includes(error.code);
}

export function isTransientOrRateLimited(error: unknown): error is ChasquiError {
  return isTransient(error) || (error instanceof ChasquiError && error.code === 'RESOURCE_EXHAUSTED');
}

// Returns the delay after `retries` earlier retries. Half of it is random, so that clients do not retry in step.
export function delayMs(retries: number): number {
  return (Math.min(firstDelayMs * 2 ** retries, delayMsMax) * (1 + Math.random())) / 2;
}

// Resolves after `ms`, or as soon as `signal` aborts.
function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const wake = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', wake);
      resolve();
    };
    const timer = setTimeout(wake, signal?.aborted ? 0 : ms);
    signal?.addEventListener('abort', wake);
  });
}

export class Backoff {
  readonly #budgetMs: number;
  readonly #signal: AbortSignal | undefined;
  readonly #mayRetry: typeof isTransient;
  #retries = 0;
  #deadlineMs = 0;
  #pendingSinceMs: number | undefined;

  // No retry starts later than `budgetMs` after the first failure, or after `signal` aborts.
  constructor(budgetMs = Infinity, signal?: AbortSignal, mayRetry = isTransient) {
    this.#mayRetry = mayRetry;
    this.#budgetMs = budgetMs;
    this.#signal = signal;
  }

  // Call this after progress. The next failure then counts as the first.
  reset(): void {
    this.#retries = 0;
    this.#pendingSinceMs = undefined;
  }

  // Waits until the next attempt is due. Rethrows `error` if it is permanent or a bound is reached.
  async wait(error: unknown): Promise<void> {
    if (error instanceof PendingError && !this.#signal?.aborted) {
      this.#pendingSinceMs ??= performance.now();
      if (performance.now() < this.#pendingSinceMs + error.allowedMs) return sleep(delayMs(0), this.#signal);
    }
    if (!this.#mayRetry(error) || this.#retries === retriesMax) throw error;
    if (this.#retries === 0) this.#deadlineMs = performance.now() + this.#budgetMs;
    const waitMs = error.retryAfterMs + delayMs(this.#retries++);
    if (performance.now() + waitMs > this.#deadlineMs) throw error;
    await sleep(waitMs, this.#signal);
    if (this.#signal?.aborted) throw error;
  }

  // Calls `attempt` until it succeeds or wait() gives up. It must be safe to repeat.
  async run<Result>(attempt: () => Promise<Result>): Promise<Result> {
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        await this.wait(error);
      }
    }
  }
}
