// The state of the session, which the views and the background work watch: the account and its connection.
//
// This module imports no other module of the app, so all can use it. session_lifecycle.ts makes the transitions.
import type { Account, AccountEvents, ChatList, Conversation, Message } from '@chasqui/client';
import { signal } from '@preact/signals';

export type LockCause = Exclude<AccountEvents['ended']['cause'], 'revoked' | 'totp-setup'>;
export type Session =
  | { state: 'opening' }
  | { state: 'out'; reason: string }
  | { state: 'locked'; cause: LockCause; detail: string; handle: string | undefined }
  | { state: 'totp-setup'; account: Account } // The account has ended, but its `api` can set up TOTP.
  | { state: 'in'; account: Account };

export const session = signal<Session>({ state: 'opening' });
export const connection = signal({ isOnline: false, isSynced: false, isWebSocketBlocked: false });
// Raised when something has changed that the list of conversations shows.
export const listVersion = signal(0);
// True if the browser has declined to exempt this site's storage from eviction.
export const isStorageEvictable = signal(false);

// The SDK's list of the open account. Each of its changes raises `listVersion`.
export const chatList = signal<ChatList | undefined>(undefined);

// For a change that the SDK cannot know of, such as a draft.
export function raiseList(): void {
  chatList.peek()?.update();
}

export function account(): Account {
  if (session.value.state !== 'in') throw new Error('You are not logged in.');
  return session.value.account;
}

export function unsent(conversation: Conversation): Message[] {
  return account().sending.filter((message) => message.conversation === conversation);
}
