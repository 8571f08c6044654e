// Describes the user's actions that are pending or were refused. refusal_store.ts stores the latter.
import type { ChasquiError, ErrorCode } from '../base/error.js';
import { About_Kind, type Payload } from '../gen/proto/client_pb.js';
import { intentOf, type GroupIntent } from '../groups/group_intent.js';
import type { Parents } from './parents.js';

export interface Action {
  // "send", "reply", "timer", "call", "edit", "deletion", "reaction", "vote", "pin", "unpin", "group add" and so on,
  // or one of `directActions`.
  action: string;
  conversation: Parents['conversation'] | undefined;
  number: number | undefined; // of the message that the action refers to
  change?: GroupIntent; // only for a change of a group
}
export interface PendingAction extends Action {
  survivesRestart: boolean; // If it is false, closing the account or the page cancels the action.
}
export interface Refusal extends Action {
  id: string;
  time: Date;
  error: ChasquiError;
  // True while the group's stored description shows what the refused change has asked for.
  readonly isRedundant: boolean;
}

// The operations that change something without passing through the outbox. Some wait for a connection in memory.
export const unstoredActions = [
  'setGate',
  'setPrivacy',
  'setProfile',
  'setSetting',
  'nameDevice',
  'endDevice',
  'bring',
];
const directActions = ['changeChat', 'clearChat', 'hide', ...unstoredActions];

// Returns the action that a device's operation performs, if it is one. setPrivacy() without fields only reads.
export function directActionOf(name: string, args: unknown): { action: string; conversation?: string } | undefined {
  if (!directActions.includes(name) || (name === 'setPrivacy' && Object.keys(args as object).length === 0))
    return undefined;
  const { conversation } = args as { conversation?: string };
  return { action: name, ...(conversation !== undefined && { conversation }) };
}

// False for a cancelled message, and for a join that awaits an admin's approval or that was not needed.
export function isRefused(action: string, code: ErrorCode): boolean {
  return code !== 'CANCELLED' && !(action === 'group join' && code === 'FAILED_PRECONDITION');
}

// Returns the `act` of a message's error.
export function actOf({ about, content }: Payload): string {
  if (content.case === 'change') return `group ${content.value.what.case ?? 'change'}`;
  if (content.case === 'timer') return 'timer';
  if (content.case === 'call' || about?.kind === About_Kind.CALL_ANSWER) return 'call';
  return about && about.kind !== About_Kind.NOTHING ? About_Kind[about.kind].toLowerCase() : 'send';
}

export function actionOf(payload: Payload): Omit<Action, 'conversation'> {
  const change = payload.content.case === 'change' && { change: intentOf(payload.content.value) };
  return { action: actOf(payload), number: payload.about && Number(payload.about.seq), ...change };
}
