// Lets views read the SDK's stored facts (`account.facts`), and renders them again when one changes.
//
// A value of `undefined` is unknown. Show that with results/unknown.tsx, and never replace it with a default.
import type { Account, Fact } from '@chasqui/client';
import { signal, type Signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';

import { raiseList } from './session.js';

const versions = new WeakMap<Fact, Signal<number>>();

// Returns the stored value, and subscribes the calling view or effect to the value and the error. It causes no request.
export function watchFact<Value>(fact: Fact<Value>): Value | undefined {
  const version = versions.get(fact) ?? signal(0);
  versions.set(fact, version);
  void version.value;
  return fact.value;
}

// Like watchFact(), and keeps the value up to date to within `seconds` while the view is shown.
export function useFact<Value>(fact: Fact<Value>, seconds = 10): Value | undefined {
  useEffect(() => fact.follow({ seconds }), [fact, seconds]);
  return watchFact(fact);
}

// Returns the function that stops listening.
export function listenToFacts(account: Account): () => void {
  return account.on('fact', (fact) => {
    const version = versions.get(fact);
    if (version) version.value = version.peek() + 1;
    raiseList(); // A profile changes its Person in place.
  });
}
