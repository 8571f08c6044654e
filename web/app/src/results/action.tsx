// Shows the progress and the failure of an action in the view that started it.
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { reportFailure, tell, waitingText } from '../place.js';
import { reasonOf } from '../reason.js';
import { connection, session } from '../session.js';
import { acknowledge } from './state.js';

export interface Action {
  isPending: boolean;
  trouble: string; // why the last run has failed
  // Announces `done` after a success. If the view has closed by then, a failure is reported as by attempt().
  run: (action: Promise<unknown>, done?: string) => void;
}

export function useAction(): Action {
  const [runs, setRuns] = useState(0);
  const [trouble, setTrouble] = useState('');
  const isShown = useRef(true);
  useLayoutEffect(() => () => void (isShown.current = false), []);
  const run = (action: Promise<unknown>, done = ''): void => {
    const startMs = performance.now();
    setRuns((count) => count + 1);
    setTrouble('');
    action
      .finally(() => setRuns((count) => count - 1))
      .then(
        () => done && tell(done),
        (error: unknown) => {
          if (!isShown.current) return reportFailure(error, startMs);
          setTrouble(reasonOf(error));
          acknowledge(error);
        },
      );
  };
  return { isPending: runs > 0, trouble, run };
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
