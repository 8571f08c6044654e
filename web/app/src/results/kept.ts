// Keeps what the user has entered in a dialog until it is submitted, so that closing the dialog does not lose it. The
// values stay in this page's memory, and are erased with the account's other data.
import { signal } from '@preact/signals';

import { onErase } from '../local_data.js';

const keptMax = 20; // Beyond this, the value that changed least recently is dropped.

const kept = signal<ReadonlyMap<string, unknown>>(new Map());
onErase(() => (kept.value = new Map()));

// Like useState(). `key` names the field. Setting `initial` forgets the value.
export function useKept<Value>(key: string, initial: Value): [Value, (value: Value) => void] {
  const set = (value: Value): void => {
    const others = [...kept.peek()].filter(([other]) => other !== key);
    kept.value = new Map(value === initial ? others : [...others.slice(1 - keptMax), [key, value]]);
  };
  return [kept.value.has(key) ? (kept.value.get(key) as Value) : initial, set];
}
