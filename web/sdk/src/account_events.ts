// The events that an Account emits.
import type { PendingAction, Refusal } from './chat/actions.js';
import type { Call } from './calls/call.js';
import type { Conversation } from './chat/conversation.js';
import type { ChasquiError } from './base/error.js';
import type { Fact } from './accounts/facts.js';
import type { Setting } from './accounts/setting.js';
import type { Group } from './groups/group.js';
import type { Message } from './chat/message.js';
import type { Ended } from './device/news.js';
import type { Person } from './people/person.js';
import type { QuietSettings } from './push/quiet.js';
import type { StreamEvent } from './bots/streams.js';

export interface AccountEvents {
  message: Message; // somebody has written; told again in the next life if the program ends before its listeners have
  sent: Message; // this user has, from another device or tab
  receipt: Message; // one's own message has got further: see its state
  update: Message; // it was edited, deleted, reacted to or voted on
  group: { group: Group; by: Person; what: string; change: Message | undefined }; // e.g. "add", "leave", "edit"
  groupInfo: Group; // What the device has stored about the group or invitation has changed.
  // Only for admins. `isBacklog` means that the device has found the request while it caught up after connecting.
  joinRequest: { group: Group; person: Person; isBacklog: boolean };
  request: Conversation; // of somebody new, or an invitation to a group
  unread: Conversation;
  // Its `settings` were changed on any device, `isBlocked` on another one, or an invitation is gone.
  chatSettings: Conversation;
  quiet: QuietSettings; // Do-not-disturb or the quiet hours were changed on any device.
  setting: Setting; // An account setting, such as a nickname, was changed on any device.
  presence: { person: Person; isOnline: boolean; lastSeen?: Date };
  status: Person; // Their `status` has changed.
  fact: Fact; // Its `value` or `error` has changed.
  pending: PendingAction[]; // An action has begun, or the server has responded to one.
  refusals: Refusal[]; // An action was refused, or a refusal was dismissed, in any tab.
  typing: { conversation: Conversation; person: Person; isOver: boolean };
  stream: StreamEvent; // A bot is typing, its answer has grown, or its stream is over.
  call: Call; // It has begun to ring. Its `change` event reports the rest.
  connection: { isOnline: boolean; isSynced: boolean; trouble: string; isWebSocketBlocked?: boolean };
  // In a browser, a stored message was deleted, hidden or expired. `fileIds` are the IDs of its attachments.
  erased: { conversation: Conversation; number: number; fileIds: string[] };
  // The server was restored from a backup, and lacks the `lostCount` events that followed number `lastNumber`.
  restored: { conversation: Conversation; lastNumber: number; lostCount: number };
  error: ChasquiError; // A listener threw, or something failed that the application does not observe.
  ended: Ended; // The account no longer works on this device.
}

export const accountEvents = [
  'message',
  'sent',
  'receipt',
  'update',
  'group',
  'groupInfo',
  'joinRequest',
  'request',
  'unread',
  'chatSettings',
  'quiet',
  'setting',
  'presence',
  'status',
  'fact',
  'pending',
  'refusals',
  'typing',
  'stream',
  'call',
  'connection',
  'erased',
  'restored',
  'error',
  'ended',
] as const;

export function connectionOf(state: AccountEvents['connection']): AccountEvents['connection'] {
  const { isOnline, isSynced, trouble, isWebSocketBlocked = false } = state;
  return { isOnline, isSynced, trouble, isWebSocketBlocked };
}
