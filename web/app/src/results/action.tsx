// Shows the progress and the failure of an action in the view that started it.
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { isAboutConnection, reasonOf } from '../reason.js';
import { connection, session } from '../session.js';
import { reportFailure, tell, waitingText } from './report.js';
import { acknowledge } from './state.js';

export interface Action {
  isPending: boolean;
  trouble: string; // why the last run has failed; a connection error is cleared when the connection returns
  // Announces `done` after a success. If the view has closed by then, a failure is reported as by attempt().
  run: (action: Promise<unknown>, done?: string) => void;
}

// Returns the function that stops listening. A WebSocket can outlive a short outage, which only the browser reports.
function onReconnect(listener: () => void): () => void {
  let wasOnline = connection.peek().isOnline;
  const stop = connection.subscribe(({ isOnline }) => {
    if (isOnline && !wasOnline) listener();
    wasOnline = isOnline;
  });
  addEventListener('online', listener);
  return () => {
    stop();
    removeEventListener('online', listener);
  };
}

export function useAction(): Action {
  const [runs, setRuns] = useState(0);
  const [failure, setFailure] = useState<{ error: unknown }>();
  const isShown = useRef(true);
  useLayoutEffect(() => () => void (isShown.current = false), []);
  useLayoutEffect(
    () => (isAboutConnection(failure?.error) ? onReconnect(() => setFailure(undefined)) : undefined),
    [failure],
  );
  const run = (action: Promise<unknown>, done = ''): void => {
    const startMs = performance.now();
    setRuns((count) => count + 1);
    setFailure(undefined);
    action
      .finally(() => setRuns((count) => count - 1))
      .then(
        () => done && tell(done),
        (error: unknown) => {
          if (!isShown.current) return reportFailure(error, startMs);
          setFailure({ error });
          acknowledge(error);
        },
      );
  };
  return { isPending: runs > 0, trouble: failure ? reasonOf(failure.error) : '', run };
}

// Put this beside the control that runs the action.
export function ActionStatus({ action: { isPending, trouble } }: { action: Action }): JSX.Element {
  const isWaiting = isPending && session.value.state === 'in' && !connection.value.isOnline;
  return (
    <>
      {isWaiting && <small role="status">{waitingText()}</small>}
      <p class="trouble" role="alert">
        {trouble}
      </p>
    </>
  );
}
