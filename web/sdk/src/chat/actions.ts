// Describes the user's actions that are pending or were refused. refusal_store.ts stores the latter.
import type { ChasquiError, ErrorCode } from '../base/error.js';
import { About_Kind, type Payload } from '../gen/proto/client_pb.js';
import { intentOf, type GroupIntent } from '../groups/group_intent.js';
import type { Parents } from './parents.js';

export interface Action {
  /**
   * The kind of action, which determines what happens while offline:
   * - `send`, `reply`, `timer`, `edit`, `deletion`, `reaction`, `vote`, `pin`, `unpin` and group changes such as
   *   `group add` are stored, and listed in `account.pending`. The steps of a call appear there as `call`.
   * - `changeChat`, `clearChat` and `hide` are stored and applied on this device, and undone if the server refuses.
   * - `setGate` (accepting and blocking), `setPrivacy`, `setProfile`, `setSetting`, `nameDevice`, `endDevice` and
   *   `bring` (uploading a group picture) wait for a connection. They are listed in this tab's `account.pending`, but a
   *   restart cancels them.
   */
  action: string;
  conversation: Parents['conversation'] | undefined;
  /** The number of the message that the action refers to. */
  number: number | undefined;
  /** Present only for a change of a group. */
  change?: GroupIntent;
}
export interface PendingAction extends Action {
  /** If it is false, closing the account or the page cancels the action. */
  survivesRestart: boolean;
  /** Present only for a reaction. It is empty if the reaction is being removed. */
  emoji?: string;
  /** Present only for a vote: the indices of the chosen options. */
  options?: number[];
}
/** A refused action, which is stored until `account.dismissRefusal()`. It contains no message content. */
export interface Refusal extends Action {
  id: string;
  time: Date;
  error: ChasquiError;
  /**
   * True while the group's stored description shows the requested result. The server refuses to repeat some changes,
   * such as giving a member the role that they have. Read it again after the `groupInfo` event.
   */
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

export function choiceOf({ about, content, votes }: Payload): Pick<PendingAction, 'emoji' | 'options'> {
  if (about?.kind === About_Kind.VOTE) return { options: [...votes] };
  return about?.kind === About_Kind.REACTION ? { emoji: content.case === 'text' ? content.value : '' } : {};
}
