// Drives the page with seeded random actions, and checks it after each step. The steps are divided between chat rounds,
// phone rounds (both in random/chat_round.ts) and media rounds (random/media/round.ts). CHASQUI_ROUNDS picks one kind.
//
// CHASQUI_STEPS and CHASQUI_SEED choose the run. A long run consists of rounds with a new server and consecutive seeds,
// so a failure can be repeated on its own. A seed fixes the actions, but not their timing.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';

import { chatRound, phoneRound } from './random/chat_round.js';
import { mediaRound } from './random/media/round.js';
import { count, spentMs, tally } from './random/model.js';

function setting(name: string, fallback: number, min: number): number {
  const value = Number(process.env[name] ?? fallback);
  assert.ok(
    Number.isSafeInteger(value) && value >= min,
    `${name} is "${process.env[name] ?? ''}": set it to an integer from ${String(min)} to 2^53 - 1`,
  );
  return value;
}

const steps = setting('CHASQUI_STEPS', 240, 1);
const firstSeed = setting('CHASQUI_SEED', 1, 0);
const roundSteps = 250;
const wanted = process.env['CHASQUI_ROUNDS'];
const kinds = Object.entries({ chat: chatRound, phone: phoneRound, media: mediaRound }).filter(
  ([kind]) => !wanted || kind === wanted,
);
assert.ok(kinds.length > 0, `CHASQUI_ROUNDS is "${wanted ?? ''}": set it to "chat", "phone" or "media"`);
const stepsPerKind = Math.ceil(steps / kinds.length);

after(() => {
  for (const [name, times] of [...tally].sort(([a], [b]) => a.localeCompare(b)))
    console.log(`# ${name}: ${String(times)}`);
  for (const [name, ms] of [...spentMs].sort(([, a], [, b]) => b - a).slice(0, 25))
    console.log(`# seconds in ${name}: ${(ms / 1_000).toFixed(1)}`);
});

for (let round = 0; round * roundSteps < stepsPerKind; round++) {
  const seed = firstSeed + round;
  const length = Math.min(roundSteps, stepsPerKind - round * roundSteps);
  for (const [kind, run] of kinds)
    test(`${String(length)}_random_${kind}_actions_of_seed_${String(seed)}_match_the_model`, async (context) => {
      const log: string[] = [];
      try {
        await run(context, { seed, length, log });
      } catch (error) {
        context.diagnostic(
          `repeat with CHASQUI_ROUNDS=${kind} CHASQUI_SEED=${String(seed)} CHASQUI_STEPS=${String(log.length)}`,
        );
        context.diagnostic(`last actions: ${log.slice(-20).join(' ')}`);
        throw error;
      } finally {
        for (const name of log) count(`${kind} action ${name}`);
      }
    });
}
