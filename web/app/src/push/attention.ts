// Reports to the server while the user looks at this page. The server then skips this device's pushes, and delays
// those of the user's other devices, so this also runs if notifications are off here.
import type { Account } from '@chasqui/client';
import { computed } from '@preact/signals';

import { connection } from '../session.js';
import { serverHasPush } from './preferences.js';

const repeatMs = 15_000;

export function isPageActive(): boolean {
  return document.hasFocus() && !document.hidden;
}

// Returns the function that stops reporting.
export function reportAttention(account: Account): () => void {
  const canReport = computed(() => connection.value.isOnline && serverHasPush.value);
  const stopped = new AbortController();
  let wasActive = false;
  let isInFlight = false;

  const report = (): void => {
    const isActive = isPageActive();
    // Tabs share one session, so an inactive tab reports only once and does not contradict the active one.
    if (isInFlight || stopped.signal.aborted || !canReport.peek() || !(isActive || wasActive)) return;
    isInFlight = true;
    wasActive = isActive;
    // After a failure, the server's record expires by itself.
    void Promise.allSettled([account.request({ case: 'attention', value: { isActive } }, 'pong')]).then(() => {
      isInFlight = false;
      reportChange();
    });
  };
  const reportChange = (): void => {
    if (isPageActive() !== wasActive) report();
  };

  for (const event of ['focus', 'blur', 'visibilitychange'])
    addEventListener(event, reportChange, { signal: stopped.signal });
  const timer = setInterval(report, repeatMs);
  const unsubscribe = canReport.subscribe(report);
  return () => {
    stopped.abort();
    clearInterval(timer);
    unsubscribe();
  };
}
