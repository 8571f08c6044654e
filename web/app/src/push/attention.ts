// Reports to the server while the user attends this page, which then alerts by itself. The server skips this device's
// pushes, and delays those of the user's other devices, so this also runs if notifications are off here.
import type { Account } from '@chasqui/client';
import { computed } from '@preact/signals';

import { isAttended } from '../alerts/decision.js';
import { isPageAttended, screenFor } from '../alerts/screen.js';
import { connection } from '../session.js';
import { serverHasPush } from './preferences.js';

const repeatMs = 15_000;

// Returns the function that stops reporting.
export function reportAttention(account: Account): () => void {
  const canReport = computed(() => connection.value.isOnline && serverHasPush.value);
  let isStopped = false;
  let wasActive = false;
  let isInFlight = false;

  const report = (): void => {
    const isActive = isAttended(screenFor());
    // Tabs share one session, so an inactive tab reports only once and does not contradict the active one.
    if (isInFlight || isStopped || !canReport.peek() || !(isActive || wasActive)) return;
    isInFlight = true;
    wasActive = isActive;
    // After a failure, the server's record expires by itself.
    void Promise.allSettled([account.request({ case: 'attention', value: { isActive } }, 'pong')]).then(() => {
      isInFlight = false;
      reportChange();
    });
  };
  const reportChange = (): void => {
    if (isAttended(screenFor()) !== wasActive) report();
  };

  const timer = setInterval(report, repeatMs);
  const stops = [canReport.subscribe(report), isPageAttended.subscribe(reportChange)];
  return () => {
    isStopped = true;
    clearInterval(timer);
    stops.forEach((stop) => stop());
  };
}
