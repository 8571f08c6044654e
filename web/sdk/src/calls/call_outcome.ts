// How a call has ended.
import { CallInfo_Outcome } from '../gen/proto/client_pb.js';

export type CallOutcome = 'completed' | 'missed' | 'declined' | 'busy' | 'merged' | 'failed' | 'answered-elsewhere';

export function outcomeOf(outcome: CallInfo_Outcome): CallOutcome | undefined {
  if (outcome === CallInfo_Outcome.UNSPECIFIED) return undefined;
  return CallInfo_Outcome[outcome].toLowerCase().replace('_', '-') as CallOutcome;
}
