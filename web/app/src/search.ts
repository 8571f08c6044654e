// The message search: the typed words, and results that follow new, edited and erased messages.
import type { Message } from '@chasqui/client';
import { computed, signal } from '@preact/signals';
import { useLayoutEffect, useState } from 'preact/hooks';

import { isErased } from './message_lookup.js';
import { attempt } from './place.js';
import { chatQuery } from './reading/state.js';
import { account } from './session.js';
import { watchNames } from './watch.js';

const delayMs = 200;

export const searchWords = signal('');
// The words to mark in messages. The open chat's own search takes precedence.
export const highlightedWords = computed(() => chatQuery.value ?? searchWords.value);

// Returns the matches, newest first, or undefined until the first search has finished.
export function useSearch(words: string): Message[] | undefined {
  const [found, setFound] = useState<Message[]>();
  watchNames();
  useLayoutEffect(() => {
    const searched = account();
    let timer: ReturnType<typeof setTimeout> | undefined; // set while a search is scheduled or running
    let changes = 0;
    let isWanted = true;
    const run = async (): Promise<void> => {
      const changesBefore = changes;
      const messages = await searched.search(words).finally(() => (timer = undefined));
      if (!isWanted) return;
      setFound(messages);
      if (changes !== changesBefore) schedule();
    };
    const schedule = (): void => {
      changes++;
      timer ??= setTimeout(() => attempt(run()), delayMs);
    };
    schedule();
    const stops = (['message', 'sent', 'receipt', 'update', 'restored'] as const).map((event) =>
      searched.on(event, schedule),
    );
    return () => {
      isWanted = false;
      clearTimeout(timer);
      for (const stop of stops) stop();
    };
  }, [words]);
  return found?.filter((message) => !isErased(message));
}
