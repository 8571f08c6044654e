// Words a change of a group for the chat and the chat list.
import type { Content, Message, Person } from '@chasqui/client';

import { nameOf } from '../contacts/labels.js';
import { texts } from '../i18n.js';
import { fullTime } from '../times.js';
import { chatTexts } from './chat_texts.js';

type Change = Extract<Content, { kind: 'change' }>;

const namesMax = 8;

function permissionParts({ changedPermissions: changed = {} }: Change): string[] {
  const t = chatTexts();
  const parts = (['send', 'edit', 'add', 'everyoneRole'] as const).flatMap((name) => {
    const role = changed[name];
    return role ? [t.allowed(t.audiences[role], t.actions[name])] : [];
  });
  if (changed.historyToNewcomers !== undefined) parts.push(changed.historyToNewcomers ? t.historyOn : t.historyOff);
  return parts.length > 0 ? parts : [t.permissions];
}

// Returns what the sender has done, as one or more predicates.
function partsOf(change: Change, names: (people: Person[]) => string): (string | false | undefined)[] {
  const t = chatTexts();
  const { people, invited = [], title, description, picture, link } = change;
  const whom = names(people);
  const invitedPart = invited.length > 0 && t.invited(names(invited));
  switch (change.what) {
    case 'create':
      return [t.created(title ?? ''), invitedPart];
    case 'add':
      return [people.length > 0 && t.added(whom), invitedPart];
    case 'remove':
      return [change.isBan ? t.banned(whom) : change.withdrawsInvitation ? t.withdrew(whom) : t.removed(whom)];
    case 'liftBan':
      return [t.unbanned(whom)];
    case 'leave':
      return [t.left, change.newOwner && t.roles.owner(names([change.newOwner]))];
    case 'edit':
      return [
        title !== undefined && t.renamed(title),
        description !== undefined && (description ? t.described : t.undescribed),
        picture !== undefined && (picture ? t.newPicture : t.noPicture),
      ];
    case 'setRole':
      return [change.role && t.roles[change.role](whom)];
    case 'setPermissions':
      return permissionParts(change);
    case 'mute':
      return [change.mutedUntil ? t.muted(whom, fullTime(change.mutedUntil)) : t.unmuted(whom)];
    case 'createLink':
      return [link?.asksApproval ? t.newApprovalLink : t.newLink];
    case 'revokeLink':
      return [t.revokedLink];
    case 'join':
      return [t.joined]; // The event does not tell a link from an invitation.
    case 'answer':
      return [change.isAdmitted ? t.approved(whom) : t.declined(whom)];
    case 'deleteGroup':
      return [t.deleted];
    default:
      return [];
  }
}

export function changeLine({ content, conversation, isMine, from }: Message): string {
  if (content.kind !== 'change') return '';
  const t = chatTexts();
  const { me } = conversation.account;
  const names = (people: Person[]): string => {
    const ordered = people.includes(me) ? [me, ...people.filter((person) => person !== me)] : people;
    const shown = ordered.length > namesMax ? ordered.slice(0, namesMax - 1) : ordered;
    const all = shown.map((person) => (person === me ? t.me(nameOf(me)) : t.name(nameOf(person))));
    if (shown.length < ordered.length) all.push(t.others(ordered.length - shown.length));
    return all.length > 1 ? new Intl.ListFormat(texts.value.code).format(all) : all.join();
  };
  const parts = partsOf(content, names).filter((part) => typeof part === 'string');
  return t.line(isMine ? texts.value.you : t.name(nameOf(from)), parts.length > 0 ? parts : [t.unknown]);
}
