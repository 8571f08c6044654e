// How people and conversations are called. Anybody may take any name, so the handle stands beside it wherever there is
// room (views/avatar.tsx, Name).
import type { Conversation, Group, Person } from '@chasqui/client';

import { texts } from './i18n.js';

// The sender of the server's changes to a group. No account can have this handle.
const serverHandle = 'server-admin';

export function nameOf(person: Person): string {
  if (person.handle === serverHandle) return texts.value.serverAdministration;
  return person.name || shownHandle(person);
}
// Until the server has said it, there is none.
export function shownHandle(person: Person): string {
  return person.handle.startsWith('#') ? '…' : person.handle;
}
export function isOwnNotes(conversation: Conversation): boolean {
  return conversation.other?.id === conversation.account.me.id;
}
export function titleOf(conversation: Conversation): string {
  const { other } = conversation;
  if (!other) return conversation.name || texts.value.group;
  return isOwnNotes(conversation) ? texts.value.notesToSelf : nameOf(other);
}
export function hasLeft(conversation: Conversation): boolean {
  return conversation.isGroup && !(conversation as Group).isMember;
}
