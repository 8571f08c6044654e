// Begins an outgoing or incoming call. The code of the call itself is loaded only then.
import type { Account, Conversation } from '@chasqui/client';

import { attempt } from '../results/report.js';
import { shownCall } from './state.js';

export function startCall(conversation: Conversation, hasVideo: boolean): void {
  attempt(import('./session.js').then(({ CallSession }) => CallSession.dial(conversation, hasVideo)));
}

// Returns a function that stops following, and ends the call.
export function followCalls(account: Account): () => void {
  const stop = account.on('call', async (call) => {
    const { CallSession } = await import('./session.js');
    if (call.state === 'ringing') CallSession.ring(call);
  });
  return () => {
    stop();
    shownCall.peek()?.close();
  };
}
