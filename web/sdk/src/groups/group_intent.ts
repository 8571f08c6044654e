// What a pending or refused change of a group concerns, and whether the group already is as the change asks.
import { toHex } from '../base/bytes.js';
import type { GroupChange } from '../gen/proto/client_pb.js';
import { peopleOf } from './group_change.js';
import { roleName, type GroupInfo, type GroupLink, type Role } from './group_info.js';

/**
 * A pending or refused group change. It is stored with a refusal, so it is plain data without a title, a description or
 * a link's secret.
 */
export interface GroupIntent {
  /** The kind of change, such as `setRole`. */
  what: string;
  /** The IDs of the users whom it concerns. */
  users: string[];
  /** For `createLink` and `revokeLink`: the link's ID. */
  link?: string;
  /** For `setRole`: the requested role. */
  role?: Role;
  /** For `remove`: it also bans the user. */
  isBan?: boolean;
  /** For `answer`: it approves the join request. */
  isAdmitted?: boolean;
  /** For `edit`: it changes the picture. */
  isPicture?: boolean;
}

// The part of Group that isReached() reads.
interface KnownGroup {
  isMember: boolean;
  last: { content: { kind: string; what?: string } } | undefined;
  knownInfo: GroupInfo | undefined;
  inviteLinks: GroupLink[] | undefined;
  may(action: 'manageLinks'): boolean | undefined;
}

export function intentOf(change: GroupChange): GroupIntent {
  const { case: what, value } = change.what;
  return {
    what: what ?? 'unknown',
    users: peopleOf(change).map(String),
    ...((what === 'createLink' || what === 'revokeLink') && { link: toHex(value.secretHash) }),
    ...(what === 'setRole' && { role: roleName(value.role) }),
    ...(what === 'remove' && { isBan: value.ban }),
    ...(what === 'answer' && { isAdmitted: value.admit }),
    ...(what === 'edit' && { isPicture: value.picture !== undefined }),
  };
}

// Covers the changes that the server refuses to repeat. It reads only the stored description.
export function isReached(group: KnownGroup, { what, users, link, role, isBan, isAdmitted }: GroupIntent): boolean {
  if (what === 'leave') return !group.isMember;
  if (what === 'deleteGroup') {
    const last = group.last?.content;
    return last?.kind === 'change' && last.what === what;
  }
  const info = group.knownInfo;
  if (!info) return false;
  const roleOf = (user = users[0]): Role | undefined => info.members.find(({ person }) => person.id === user)?.role;
  if (what === 'add') return users.every((user) => roleOf(user) !== undefined);
  if (what === 'setRole') return roleOf() === role;
  if (what === 'answer' && isAdmitted) return roleOf() !== undefined;
  // The other lists are always empty for an ordinary member, so they prove nothing.
  if (!group.may('manageLinks')) return false;
  const isIn = (list: 'banned' | 'invited' | 'requests'): boolean => info[list].some(({ id }) => id === users[0]);
  if (what === 'answer') return !roleOf() && !isIn('requests');
  if (what === 'remove') return isBan ? isIn('banned') : !roleOf() && !isIn('invited');
  if (what === 'liftBan') return !isIn('banned');
  return what === 'revokeLink' && !group.inviteLinks?.some(({ id }) => id === link);
}
