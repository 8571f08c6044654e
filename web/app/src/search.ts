// The message search: the typed words, and results that follow new, edited and erased messages.
import type { Message, SearchOptions, SearchPage } from '@chasqui/client';
import { computed, signal } from '@preact/signals';
import { useLayoutEffect, useState } from 'preact/hooks';

import { serialRunner } from './media/serial.js';
import { isErased } from './message_lookup.js';
import { chatQuery } from './reading/state.js';
import { reportFailure } from './results/report.js';
import { account, connection } from './session.js';
import { watchNames } from './watch.js';

export const typingDelayMs = 40;
const refreshDelayMs = 200;
const serverDelayMs = 300; // The server is asked only after a pause in typing.
const pageMessages = 100;
const messagesMax = 500; // Older results then replace them.

// A scan cannot be cancelled. Queueing lets the scans of abandoned queries be dropped before they start.
export const inTurn = serialRunner();

export const searchWords = signal('');
// The words to mark in messages. The open chat's own search takes precedence.
export const highlightedWords = computed(() => chatQuery.value ?? searchWords.value);

const askServerInTurn = serialRunner();

export interface Search {
  messages: Message[]; // newest first; those of the previous words until the search has finished
  isFinished: boolean; // The search has finished, and has no further page.
  isPartial: boolean; // It could not cover all messages.
  more: { load: () => void; replaces: boolean } | undefined;
}

interface Pages {
  key: string;
  local: SearchPage;
  remote?: SearchPage | undefined; // including the server's matches, as of when it was asked
}

// Live changes reach only the local results, so those are merged with the server's earlier ones.
function messagesOf({ local, remote }: Pages): Message[] {
  if (!remote) return local.messages;
  const oldestMs = remote.next === undefined ? 0 : (remote.messages.at(-1)?.time.getTime() ?? 0);
  const all = new Set([...local.messages.filter(({ time }) => time.getTime() >= oldestMs), ...remote.messages]);
  return [...all].sort((a, b) => b.time.getTime() - a.time.getTime());
}

export function useSearch(words: string, filters: Pick<SearchOptions, 'from' | 'has' | 'since' | 'until'>): Search {
  const key = JSON.stringify([words, { ...filters, from: filters.from?.id }]);
  const [extended, setExtended] = useState<{ key: string; limit: number; cursor: string | undefined }>();
  const { limit = pageMessages, cursor = undefined } = extended?.key === key ? extended : {};
  const [found, setFound] = useState<Pages>();
  const { isOnline } = connection.value;
  watchNames();
  useLayoutEffect(() => setExtended(undefined), [key]);
  useLayoutEffect(() => {
    const searched = account();
    const options = { ...filters, limit, cursor };
    let timer: ReturnType<typeof setTimeout> | undefined; // set while a search is scheduled or running
    let serverTimer: ReturnType<typeof setTimeout> | undefined;
    let remote: SearchPage | undefined;
    let changes = 0;
    let isWanted = true;
    const askServer = async (): Promise<void> => {
      if (!isWanted) return;
      remote = await searched.searchPage(words, options);
      schedule(0);
    };
    const run = async (): Promise<void> => {
      if (!isWanted) return;
      const changesBefore = changes;
      const local = await searched.searchPage(words, { ...options, local: true }).finally(() => (timer = undefined));
      if (!isWanted) return;
      setFound({ key, local, remote: local.isComplete ? undefined : remote });
      if (!local.isComplete && isOnline)
        serverTimer ??= setTimeout(() => void askServerInTurn(askServer).catch(reportFailure), serverDelayMs);
      if (changes !== changesBefore) schedule(refreshDelayMs);
    };
    const schedule = (delayMs: number): void => {
      changes++;
      timer ??= setTimeout(() => void inTurn(run).catch(reportFailure), delayMs);
    };
    schedule(typingDelayMs);
    // A `fact` may be the name of a mentioned person.
    const stops = (['message', 'sent', 'receipt', 'update', 'restored', 'connection', 'fact'] as const).map((event) =>
      searched.on(event, () => schedule(refreshDelayMs)),
    );
    return () => {
      isWanted = false;
      clearTimeout(timer);
      clearTimeout(serverTimer);
      for (const stop of stops) stop();
    };
  }, [key, limit, cursor, isOnline]);

  const current = found?.key === key ? (found.remote ?? found.local) : undefined;
  const awaitsServer = current === found?.local && !current?.isComplete && isOnline;
  const next = current?.next;
  const replaces = limit >= messagesMax;
  const load = (): void =>
    setExtended(replaces ? { key, limit: pageMessages, cursor: next } : { key, limit: limit + pageMessages, cursor });
  const isCurrent = (message: Message): boolean => !isErased(message) && message.matches('', filters);
  return {
    messages: found ? messagesOf(found).filter(isCurrent) : [],
    isFinished: current !== undefined && !awaitsServer && next === undefined,
    isPartial: current !== undefined && !awaitsServer && !current.isComplete,
    more: next === undefined ? undefined : { load, replaces },
  };
}
