// Describes the user's actions that are pending or were refused. refusal_store.ts stores the latter.
import type { ChasquiError } from './error.js';
import { About_Kind, type Payload } from './gen/proto/client_pb.js';
import type { Parents } from './parents.js';

export interface Action {
  // "send", "reply", "timer", "edit", "deletion", "reaction", "vote", "pin", "unpin", "group add" and so on, or one of
  // `directActions`.
  action: string;
  conversation: Parents['conversation'] | undefined;
  number: number | undefined; // of the message that the action refers to
}
export interface Refusal extends Action {
  id: string;
  time: Date;
  error: ChasquiError;
}

// The operations that change something without passing through the outbox.
export const directActions = [
  'changeChat',
  'clearChat',
  'hide',
  'setGate',
  'setPrivacy',
  'setProfile',
  'nameDevice',
  'endDevice',
  'bring',
];

// Returns the `act` of a message's error.
export function actOf({ about, content }: Payload): string {
  if (content.case === 'change') return `group ${content.value.what.case ?? 'change'}`;
  return about && about.kind !== About_Kind.NOTHING ? About_Kind[about.kind].toLowerCase() : 'send';
}

export function actionOf(payload: Payload): Omit<Action, 'conversation'> {
  const action = payload.content.case === 'timer' ? 'timer' : actOf(payload);
  return { action, number: payload.about && Number(payload.about.seq) };
}
