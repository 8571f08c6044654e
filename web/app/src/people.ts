// The names of people and conversations. A label can be a private nickname, so never put one into anything that is
// sent or copied: use publicNameOf() there.
import type { Conversation, Group, Person } from '@chasqui/client';

import { groupsOf, membersOf } from './contacts/circle.js';
import { isNamed } from './contacts/label.js';
import { labelText } from './contacts/label_text.js';
import { labelOf, nameOf } from './contacts/labels.js';
import { texts } from './i18n.js';

export { labelOf, nameOf };

// Always includes the username. Use it in a question about trusting, promoting or excluding the person.
export function fullNameOf(person: Person): string {
  const { name } = labelOf(person);
  return person.name || person.nickname
    ? `\u2068${labelText({ name, username: `@${shownHandle(person)}` })}\u2069`
    : name;
}
export function sharesGroup({ account, other }: Conversation): boolean {
  return other !== undefined && groupsOf(account).some((group) => membersOf(group).includes(other));
}
// A stranger could have chosen any display name, so the alert of their request does not show that name.
export function requesterNameOf(person: Person): string {
  return person.nickname ? nameOf(person) : `@${shownHandle(person)}`;
}
export function publicNameOf(person: Person): string {
  if (!person.nickname) return nameOf(person);
  return person.name ? labelText({ name: person.name, username: `@${person.handle}` }) : shownHandle(person);
}
// Until the server has said it, there is none.
export function shownHandle(person: Person): string {
  return isNamed(person) ? person.handle : '…';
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
