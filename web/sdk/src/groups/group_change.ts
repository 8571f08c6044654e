// The details of a change to a group, from which an application can word it exactly.
import { toHex } from '../base/bytes.js';
import type { ChangedPermissions, GroupChange } from '../gen/proto/client_pb.js';
import { permissionsOf, roleName, type Permissions, type Role } from './group_info.js';
import type { Person } from '../people/person.js';

/** The details of a group change. Each property is present for certain values of `what`. */
export interface ChangeDetails {
  /** For `create` and `add`: the users who were invited instead of added. */
  invited?: Person[];
  /** For an `edit` that sets the description. */
  description?: string;
  /** For `remove`: the user is also banned. */
  isBan?: boolean;
  /** For `leave`, if the owner has left. */
  newOwner?: Person;
  /** For `setRole`: the new role. */
  role?: Role;
  /** For `mute`, unless it ends a mute. */
  mutedUntil?: Date;
  /** For `answer`: the join request was approved. */
  isAdmitted?: boolean;
  /** For `setPermissions`: all new values. */
  permissions?: Permissions;
  /** For `setPermissions`, from feature level 13 on: only the values that differ from before. */
  changedPermissions?: Partial<Permissions & { everyoneRole: Role }>;
  /** For `createLink`, and with only `id` for `revokeLink`. */
  link?: { id: string; asksApproval?: boolean; expires?: Date; usesMax?: number };
}

// The users whom the details name.
export function peopleInDetails({ what, newOwner }: GroupChange): bigint[] {
  return what.case === 'create' || what.case === 'add' ? what.value.invited : [newOwner];
}

export function detailsOf({ what, newOwner }: GroupChange, person: (user: bigint) => Person): ChangeDetails {
  switch (what.case) {
    case 'create':
    case 'add':
      return { invited: what.value.invited.map(person) };
    case 'edit':
      return what.value.description === undefined ? {} : { description: what.value.description };
    case 'remove':
      return { isBan: what.value.ban };
    case 'leave':
      return newOwner === 0n ? {} : { newOwner: person(newOwner) };
    case 'setRole':
      return { role: roleName(what.value.role) };
    case 'mute':
      return what.value.untilMs === 0n ? {} : { mutedUntil: new Date(Number(what.value.untilMs)) };
    case 'answer':
      return { isAdmitted: what.value.admit };
    case 'setPermissions':
      return { permissions: permissionsOf(what.value) };
    case 'createLink': {
      const { secretHash, asksApproval, expiresMs, usesMax } = what.value;
      const expiry = expiresMs !== 0n && { expires: new Date(Number(expiresMs)) };
      return { link: { id: toHex(secretHash), asksApproval, usesMax, ...expiry } };
    }
    case 'revokeLink':
      return { link: { id: toHex(what.value.secretHash) } };
    default:
      return {};
  }
}

export function changedPermissionsOf(changed: ChangedPermissions): ChangeDetails['changedPermissions'] {
  const { historyToNewcomers } = changed;
  const result: ChangeDetails['changedPermissions'] = historyToNewcomers === undefined ? {} : { historyToNewcomers };
  for (const name of ['send', 'edit', 'add', 'everyoneRole'] as const) {
    const role = changed[name];
    if (role !== undefined) result[name] = roleName(role);
  }
  return result;
}

// Whom a change of a group is about.
export function peopleOf({ what }: GroupChange): bigint[] {
  switch (what.case) {
    case 'create':
      return what.value.members;
    case 'add':
      return what.value.users.filter((user) => !what.value.invited.includes(user));
    case 'remove':
    case 'setRole':
    case 'mute':
    case 'liftBan':
    case 'answer':
      return [what.value.user];
    default:
      return [];
  }
}
