// Assertions that Node.js 20 lacks.
import assert from 'node:assert/strict';

// Compares only the members that `expected` names. An undefined member must be absent.
export function assertHas<T extends object>(actual: T | undefined, expected: NoInfer<Partial<T>>): asserts actual {
  assert(actual, `nothing was found that could have ${JSON.stringify(expected)}`);
  assert.deepEqual(Object.fromEntries(Object.keys(expected).map((key) => [key, actual[key as keyof T]])), expected);
}

export function pluck<T, Key extends keyof T>(items: T[], key: Key): T[Key][] {
  return items.map((item) => item[key]);
}
