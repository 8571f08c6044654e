// The bounds of the retry policy, which take too long to reach with the budgets of real requests.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { ChasquiError } from '../src/base/error.js';
import { Backoff, delayMs } from '../src/net/retry.js';

const options = { timeout: 60_000 };

test('delays_are_random_and_capped', () => {
  const delays = Array.from({ length: 100 }, () => delayMs(50));
  assert(delays.every((ms) => ms >= 2_500 && ms <= 5_000));
  assert(new Set(delays).size > 50);
});

test('retries_end_with_the_last_error_when_the_budget_is_spent', options, async () => {
  let attempts = 0;
  const fail = (): Promise<never> => Promise.reject(new ChasquiError('UNAVAILABLE', String(++attempts)));
  await assert.rejects(new Backoff(1_000).run(fail), { message: /^[234]$/ });
});

test('cancelling_interrupts_the_delay', options, async () => {
  const stop = new AbortController();
  const waiting = new Backoff(Infinity, stop.signal).wait(new ChasquiError('UNAVAILABLE', 'busy', 100_000));
  stop.abort();
  await assert.rejects(waiting, /busy/);
});
