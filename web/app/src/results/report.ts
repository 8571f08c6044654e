// Reports the results of the user's actions in a brief notice, which views/notice.tsx shows.
import { signal } from '@preact/signals';

import { isRefusal, reasonOf } from '../reason.js';
import { connection } from '../session.js';
import { acknowledge, hasUnstoredAction } from './state.js';
import { resultTexts } from './texts.js';

const progressDelayMs = 300;
const waitingDelayMs = 1_000;
const attentionMs = 5_000;

export const notice = signal(''); // one line that says what has happened
let noticeTimer: ReturnType<typeof setTimeout> | undefined;

export function tell(text: string): void {
  notice.value = text;
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => {
    notice.value = '';
  }, 6_000);
}
export function waitingText(): string {
  const t = resultTexts();
  return hasUnstoredAction() ? `${t.waiting} ${t.keepOpen}` : t.waiting;
}
// Tells the user why the action that began at `startMs` has failed. A notice is brief, so a refusal that comes when the
// user may be looking elsewhere is left to the list of refusals.
export function reportFailure(error: unknown, startMs = performance.now()): void {
  const isLate = document.hidden || performance.now() - startMs > attentionMs;
  if (isLate && isRefusal(error) && error.refusalId !== undefined) return;
  tell(reasonOf(error));
  acknowledge(error);
}
// Reports the result of an action that the user has started, and says so if it has to wait for a connection. A view
// that has room for the result uses useAction() in results/action.tsx instead.
export function attempt(action: Promise<unknown>, done = ''): void {
  const startMs = performance.now();
  let waiting = '';
  const timer = setTimeout(() => {
    if (!connection.peek().isOnline && !notice.peek()) tell((waiting = waitingText()));
  }, waitingDelayMs);
  const finish = (): void => {
    clearTimeout(timer);
    if (waiting && notice.peek() === waiting) tell('');
  };
  action.finally(finish).then(
    () => done && tell(done),
    (error: unknown) => reportFailure(error, startMs),
  );
}
// Tells the user about any failure that no code has handled. Returns the function that stops this.
export function reportUnhandled(): () => void {
  const report = ({ reason }: PromiseRejectionEvent): void => reportFailure(reason);
  addEventListener('unhandledrejection', report);
  return () => removeEventListener('unhandledrejection', report);
}
// Like attempt(), and shows `text` for as long as a slow action runs, unless a newer notice replaces it.
export function attemptWithProgress(action: Promise<unknown>, text: string): void {
  tell('');
  const timer = setInterval(() => (notice.value ||= text), progressDelayMs);
  attempt(
    action.finally(() => {
      clearInterval(timer);
      if (notice.value === text) notice.value = '';
    }),
  );
}
