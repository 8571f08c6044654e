// Converts a group's description to the SDK's types, and derives from it what a member may do.
import { create } from '@bufbuild/protobuf';

import { toHex } from '../base/bytes.js';
import {
  GroupPermissionsSchema,
  GroupRole,
  type GroupDescription,
  type GroupPermissions,
} from '../gen/proto/client_pb.js';
import type { Person } from '../people/person.js';

export type Role = 'member' | 'admin' | 'owner';
/** The minimum role for each action. */
export interface Permissions {
  send: Role;
  /** Covers the title, description, picture, pins and timer. */
  edit: Role;
  /** Covers adding members. */
  add: Role;
  /** Users who are added from now on can read the earlier messages. */
  historyToNewcomers: boolean;
}
/** `by` and `time` are missing if the invitation is older than version 0.2.0 of the server. */
export interface GroupInvitation {
  person: Person;
  by?: Person;
  time?: Date;
}
export interface GroupInfo {
  title: string;
  description: string;
  /** The ID and the custom data that an application has given the group through the HTTP API. */
  externalId?: string;
  data?: string;
  members: { person: Person; role: Role; mutedUntil?: Date }[];
  permissions: Permissions;
  /** The minimum role for `@everyone`. It is missing if the server does not support that mention. */
  everyoneRole?: Role;
  /** The users who wait for approval. Empty unless you are an admin. */
  requests: Person[];
  /** The users with an open invitation. Empty unless you are an admin. */
  invited: Person[];
  /** The details for each user in `invited`. */
  invitations: GroupInvitation[];
  /** Empty unless you are an admin. */
  banned: Person[];
}
export interface GroupLink {
  /** Identifies the link for `revokeLink()`. Nobody can join with it. */
  id: string;
  /** Known only to the device that created it, because the server stores only a hash. */
  link: string | undefined;
  by: Person;
  asksApproval: boolean;
  expires: Date | undefined;
  uses: number;
  /** 0 means that there is no limit. */
  usesMax: number;
  /** The link has neither expired nor been used up. No event marks its expiry. */
  works: boolean;
}
/** An invitation has only `invitedBy`, and a link only the properties after it. */
export interface GroupPreview {
  id: string;
  title: string;
  invitedBy?: Person;
  memberCount?: number;
  asksApproval?: boolean;
  isMember?: boolean;
  /** The user's join request is waiting. */
  hasRequested?: boolean;
}

export const groupActions = [
  'send',
  'pin',
  'setTimer',
  'mentionEveryone',
  'deleteOthersMessages',
  'edit',
  'add',
  'setPermissions',
  'manageLinks',
  'answer',
  'liftBan',
  'leave',
  'dissolve',
  // These need a person.
  'remove',
  'ban',
  'mute',
  'setRole',
] as const;
/**
 * An action for `group.may()`. Most are named after their method.
 * - `send` covers messages, reactions, votes, and editing or deleting your own messages.
 * - `pin` also covers unpinning, and `setPermissions` also covers `setEveryoneRole()`.
 * - `manageLinks` covers creating, listing and revoking links.
 * - `remove`, `ban`, `mute` and `setRole` need a person. Only admins know the invitations, so `remove` is false for a
 *   member who could withdraw their own invitation.
 */
export type GroupAction = (typeof groupActions)[number];

export const roles: Record<Role, GroupRole> = {
  member: GroupRole.MEMBER,
  admin: GroupRole.ADMIN,
  owner: GroupRole.OWNER,
};

export function roleName(role: GroupRole): Role {
  return role === GroupRole.OWNER ? 'owner' : role === GroupRole.ADMIN ? 'admin' : 'member';
}
export function permissionsOf(may: GroupPermissions | undefined): Permissions {
  return {
    send: roleName(may?.send ?? GroupRole.MEMBER),
    edit: roleName(may?.edit ?? GroupRole.MEMBER),
    add: roleName(may?.add ?? GroupRole.MEMBER),
    historyToNewcomers: may?.historyToNewcomers ?? false,
  };
}
// A permission that is missing or undefined in `changes` keeps its value from `base`.
export function permissionsMessage(base: Permissions, changes: Partial<Permissions>): GroupPermissions {
  return create(GroupPermissionsSchema, {
    send: roles[changes.send ?? base.send],
    edit: roles[changes.edit ?? base.edit],
    add: roles[changes.add ?? base.add],
    historyToNewcomers: changes.historyToNewcomers ?? base.historyToNewcomers,
  });
}

export function peopleInGroup({ members, requests, invited, banned, invitations, links }: GroupDescription): bigint[] {
  const issuers = [...invitations, ...links].map(({ by }) => by);
  return [...members.map(({ user }) => user), ...requests, ...invited, ...banned, ...issuers];
}

// Here and below, `nowMs` is the server's time.
export function infoOf(group: GroupDescription, person: (user: bigint) => Person, nowMs: number): GroupInfo {
  return {
    title: group.title,
    description: group.description,
    ...(group.externalId && { externalId: group.externalId }),
    ...(group.data && { data: group.data }),
    members: group.members.map(({ user, role, mutedUntilMs }) => ({
      person: person(user),
      role: roleName(role),
      ...(Number(mutedUntilMs) > nowMs ? { mutedUntil: new Date(Number(mutedUntilMs)) } : {}),
    })),
    permissions: permissionsOf(group.permissions),
    ...(group.everyoneRole === undefined ? {} : { everyoneRole: roleName(group.everyoneRole) }),
    requests: group.requests.map((user) => person(user)),
    invited: group.invited.map((user) => person(user)),
    invitations: group.invited.map((user) => {
      const known = group.invitations.find((invitation) => invitation.user === user);
      const sent = known && { by: person(known.by), time: new Date(Number(known.timeMs)) };
      return { person: person(user), ...sent };
    }),
    banned: group.banned.map((user) => person(user)),
  };
}

// `known` has the links that this device has created, by their IDs.
export function linksOf(
  group: GroupDescription,
  known: Record<string, string>,
  person: (user: bigint) => Person,
  nowMs: number,
): GroupLink[] {
  return group.links.map(({ secretHash, by, asksApproval, expiresMs, uses, usesMax }) => {
    const id = toHex(secretHash);
    const expires = expiresMs === 0n ? undefined : new Date(Number(expiresMs));
    const works = (!expires || expires.getTime() > nowMs) && (usesMax === 0 || uses < usesMax);
    return { id, link: known[id], by: person(by), asksApproval, expires, uses, usesMax, works };
  });
}

// These are the rules of core/shard/group_change.cc and group_send.cc. group_rights_test.ts checks them on a server.
export function mayDo(group: GroupDescription, nowMs: number, me: bigint, action: GroupAction, other = me): boolean {
  const [self, target] = [me, other].map((id) => group.members.find(({ user }) => user === id));
  if (!self) return false;
  const has = (role = GroupRole.MEMBER): boolean => self.role >= role;
  const { send, edit, add } = group.permissions ?? {};
  const isMuted = Number(self.mutedUntilMs) > nowMs;
  const maySend = has(send) && !isMuted;
  const isAdmin = has(GroupRole.ADMIN);
  const isAbove = isAdmin && (!target || target.role < self.role);
  const rules: Record<GroupAction, boolean> = {
    send: maySend,
    pin: maySend && has(edit),
    setTimer: maySend && has(edit),
    mentionEveryone: maySend && group.everyoneRole !== undefined && has(group.everyoneRole),
    deleteOthersMessages: maySend && isAdmin,
    edit: has(edit) && !isMuted,
    add: has(add),
    setPermissions: isAdmin,
    manageLinks: isAdmin,
    answer: isAdmin,
    liftBan: isAdmin,
    leave: true,
    dissolve: has(GroupRole.OWNER),
    remove: isAbove && (target !== undefined || group.invited.includes(other)),
    ban: isAbove && !group.banned.includes(other),
    mute: isAbove && target !== undefined,
    setRole: has(GroupRole.OWNER) && isAbove && target !== undefined,
  };
  return rules[action];
}
