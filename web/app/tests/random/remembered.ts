// A value of the server, and what the page may show for it.
//
// Online, that is only the current value. Offline, it is the value that the test last saw on the page or any later one
// from before the connection was lost, because the test cannot tell which of them the page has fetched.
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';

import type { Model } from './model.js';

export class Remembered<Value> {
  #candidates: (Value | undefined)[]; // `undefined` stands for "unknown"

  constructor(
    private readonly model: Model,
    public current: Value,
  ) {
    this.#candidates = [undefined, current];
  }

  // Call this with what another client has read from the server.
  update(value: Value): void {
    this.current = value;
    this.model.whenOnline(() => this.#candidates.push(value));
  }
  // Returns the value that the page shows. `render` tells how a value must look.
  match<View>(shown: View, render: (value: Value | undefined) => View): Value | undefined {
    const candidates = this.model.isOnline ? [this.current] : this.#candidates;
    const index = candidates.findLastIndex((value) => isDeepStrictEqual(shown, render(value)));
    if (index < 0) assert.deepEqual(shown, render(candidates.at(-1)));
    this.#candidates = candidates.slice(candidates.findIndex((value) => isDeepStrictEqual(shown, render(value))));
    return candidates[index];
  }
}
