// A group: who is in it, what they may do, and how people get in. Each change is an event of the conversation; what is
// asked for here resolves once the server has taken it, and rejects if it does not.
import { create, type MessageInitShape } from '@bufbuild/protobuf';

import { fromHex, toHex } from './bytes.js';
import { guard } from './checks.js';
import { pictureId } from './contents.js';
import { Conversation } from './conversation.js';
import { download } from './download.js';
import { ChasquiError } from './error.js';
import {
  GroupChangeSchema,
  GroupPermissionsSchema,
  GroupRole,
  PayloadSchema,
  type GroupChange,
  type GroupDescription,
  type GroupPermissions,
} from './gen/proto/client_pb.js';
import type { Message } from './message.js';
import type { Person } from './person.js';
import { groupMethods } from './signatures.js';

export type Role = 'member' | 'admin' | 'owner';
// The least role that may do it.
export interface Permissions {
  send: Role;
  edit: Role; // title, description, picture
  add: Role; // members
  historyToNewcomers: boolean;
}
// `by` and `time` are missing if the invitation is older than version 0.2.0 of the server.
export interface GroupInvitation {
  person: Person;
  by?: Person;
  time?: Date;
}
export interface GroupInfo {
  title: string;
  description: string;
  members: { person: Person; role: Role; mutedUntil?: Date }[];
  permissions: Permissions;
  everyoneRole?: Role; // the least role that may mention @everyone; missing if the server does not support it
  // For admins alone; empty to others.
  requests: Person[]; // who wait to be let in
  invited: Person[];
  invitations: GroupInvitation[]; // one for each of `invited`
  banned: Person[];
}
export interface LinkOptions {
  asksApproval?: boolean;
  lastsSeconds?: number; // for ever, if it is not said
  usesMax?: number;
}

const roles: Record<Role, GroupRole> = { member: GroupRole.MEMBER, admin: GroupRole.ADMIN, owner: GroupRole.OWNER };
const linkSecretBytes = 16;
const pictureBytesMax = 16 * 1024 * 1024;

function roleName(role: GroupRole): Role {
  return role === GroupRole.OWNER ? 'owner' : role === GroupRole.ADMIN ? 'admin' : 'member';
}
function permissionsOf(may: GroupPermissions | undefined): Permissions {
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

// "ID.SECRET", as the command line prints it or at the end of the page's address; or the id alone of a group that one
// is invited to.
export function parseLink(link: string): { group: string; secret: Uint8Array } {
  const [group = '', hex = ''] = link
    .trim()
    .replace(/^.*#join=/, '')
    .toLowerCase()
    .split('.');
  const secret = fromHex(hex);
  if (!/^[89a-f][0-9a-f]{31}$/.test(group) || !secret || ![0, linkSecretBytes].includes(secret.length)) {
    throw new ChasquiError('INVALID_ARGUMENT', 'invalid invite link: copy the full link').during('group join');
  }
  return { group, secret };
}

export class Group extends Conversation {
  #lastEdit = 0; // the number of the newest change of the title or picture
  #described: GroupDescription | undefined;
  #describing: Promise<GroupDescription> | undefined;

  override get name(): string {
    return this.#described?.title ?? this.state.title ?? '';
  }

  // True if the user's invitation went away, and no event of the group has arrived. This device's own join does not
  // count as taken.
  get isEndedInvitation(): boolean {
    const hasEvent = this.state.taken !== 0 || this.lastIncludingHidden !== undefined;
    return this.state.wasInvitation === true && !this.isInvitation && !hasEvent;
  }

  // False if the user is only invited, has left or was removed, or if the group was dissolved. A former member receives
  // nothing after the change that ended the membership, so the last event decides.
  get isMember(): boolean {
    if (this.isInvitation || this.isEndedInvitation) return false;
    const last = this.lastIncludingHidden;
    // A restored server may lack the whole group, or this user's membership.
    if (!last && this.state.taken === 0 && this.host.restores.lastValid(this.id, 0) === 0) return false;
    if (last?.payload.content.case !== 'change') return true;
    const { what } = last.payload.content.value;
    if (what.case === 'remove') return what.value.user !== this.host.userId;
    return what.case !== 'deleteGroup' && !(what.case === 'leave' && last.isMine);
  }

  // Changes with its picture; "": there is none; undefined: not known here yet, and info() asks.
  get pictureId(): string | undefined {
    return this.#described ? pictureId(this.#described.picture) : this.state.picture;
  }
  // Whatever picture its members have set, of at most 16 MiB; empty: none.
  async picture(): Promise<Uint8Array> {
    const { picture: hash } = await this.describe();
    if (!pictureId(hash)) return new Uint8Array();
    const chunks: Uint8Array<ArrayBuffer>[] = [];
    let sizeBytes = 0;
    for await (const chunk of download(() => this.host.ask('link', { conversation: this.id, seq: 0, hash }))) {
      sizeBytes += chunk.length;
      if (sizeBytes > pictureBytesMax)
        throw new ChasquiError('OUT_OF_RANGE', 'the group picture exceeds 16 MiB: set a smaller one');
      chunks.push(chunk as Uint8Array<ArrayBuffer>);
    }
    return new Uint8Array(await new Blob(chunks).arrayBuffer());
  }

  async info(): Promise<GroupInfo> {
    if (this.host.isOnline && this.#described) this.forget(); // no event tells of who asks to be let in
    const group = await this.describe();
    const people = [...group.members.map(({ user }) => user), ...group.requests, ...group.invited, ...group.banned];
    await this.host.learn([...people, ...group.invitations.map(({ by }) => by)]);
    return {
      title: group.title,
      description: group.description,
      members: group.members.map(({ user, role, mutedUntilMs }) => ({
        person: this.person(user),
        role: roleName(role),
        ...(Number(mutedUntilMs) > Date.now() ? { mutedUntil: new Date(Number(mutedUntilMs)) } : {}),
      })),
      permissions: permissionsOf(group.permissions),
      ...(group.everyoneRole === undefined ? {} : { everyoneRole: roleName(group.everyoneRole) }),
      requests: group.requests.map((user) => this.person(user)),
      invited: group.invited.map((user) => this.person(user)),
      invitations: group.invited.map((user) => {
        const known = group.invitations.find((invitation) => invitation.user === user);
        const sent = known && { by: this.person(known.by), time: new Date(Number(known.timeMs)) };
        return { person: this.person(user), ...sent };
      }),
      banned: group.banned.map((user) => this.person(user)),
    };
  }

  // Who does not want to be added is invited instead.
  async add(...handles: string[]): Promise<void> {
    await this.change({ case: 'add', value: { users: await this.host.users(handles) } });
  }
  // Withdraws the invitation if the user is only invited.
  async remove(handle: string, { ban = false } = {}): Promise<void> {
    await this.change({ case: 'remove', value: { user: await this.host.user(handle), ban } });
  }
  async liftBan(handle: string): Promise<void> {
    await this.change({ case: 'liftBan', value: { user: await this.host.user(handle) } });
  }
  leave(): Promise<void> {
    return this.change({ case: 'leave', value: {} });
  }
  // For everybody; the group is gone.
  dissolve(): Promise<void> {
    return this.change({ case: 'deleteGroup', value: {} });
  }
  // What is not said stays. A picture without bytes: none from now on.
  async edit({ picture, ...words }: { title?: string; description?: string; picture?: Blob }): Promise<void> {
    if (!picture) return this.change({ case: 'edit', value: words });
    const hash =
      picture.size === 0 ? new Uint8Array() : await this.host.ask('bring', { conversation: this.id, file: picture });
    return this.change({ case: 'edit', value: { ...words, picture: hash } });
  }
  // "owner" passes the group on.
  async setRole(handle: string, role: Role): Promise<void> {
    await this.change({ case: 'setRole', value: { user: await this.host.user(handle), role: roles[role] } });
  }
  async setPermissions(what: Partial<Permissions>): Promise<void> {
    const now = permissionsOf((await this.describe()).permissions);
    await this.change({ case: 'setPermissions', value: permissionsMessage(now, what) });
  }
  // Sets the least role that may mention @everyone. The messages of other members arrive without that mention.
  async setEveryoneRole(role: Role): Promise<void> {
    this.forget();
    const { permissions, everyoneRole } = await this.describe();
    if (everyoneRole === undefined)
      throw new ChasquiError('UNIMPLEMENTED', 'this server does not support @everyone yet: upgrade all of its nodes');
    const value = create(GroupChangeSchema, { what: { case: 'setPermissions', value: permissions ?? {} } });
    await this.say(create(PayloadSchema, { content: { case: 'change', value }, everyoneRole: roles[role] }));
    this.forget();
  }
  // 0: they may write again.
  async mute(handle: string, seconds: number): Promise<void> {
    const untilMs = seconds === 0 ? 0n : BigInt(Date.now() + Math.ceil(seconds * 1_000));
    await this.change({ case: 'mute', value: { user: await this.host.user(handle), untilMs } }, seconds);
  }
  // Who waits to be let in.
  async answer(handle: string, isAdmitted: boolean): Promise<void> {
    await this.change({ case: 'answer', value: { user: await this.host.user(handle), admit: isAdmitted } });
  }

  // Who has it may join: account.join(link), or `chasqui group join LINK`.
  async createLink({ asksApproval = false, lastsSeconds = 0, usesMax = 0 }: LinkOptions = {}): Promise<string> {
    const secret = this.host.random(linkSecretBytes);
    const expiresMs = lastsSeconds === 0 ? 0n : BigInt(Date.now() + Math.ceil(lastsSeconds * 1_000));
    const secretHash = this.host.core.hashOf(secret);
    await this.change({ case: 'createLink', value: { secretHash, asksApproval, expiresMs, usesMax } }, lastsSeconds);
    return `${this.id}.${toHex(secret)}`;
  }
  revokeLink(link: string): Promise<void> {
    return this.change({ case: 'revokeLink', value: { secretHash: this.host.core.hashOf(parseLink(link).secret) } });
  }

  // Internal.
  async change(what: NonNullable<MessageInitShape<typeof GroupChangeSchema>['what']>, lastsSeconds = 0): Promise<void> {
    const value: GroupChange = create(GroupChangeSchema, { what });
    await this.say(
      create(PayloadSchema, { content: { case: 'change', value }, lastsMs: BigInt(Math.ceil(lastsSeconds * 1_000)) }),
    );
    this.forget();
  }
  override rewind(last: number): number[] {
    this.#lastEdit = Math.min(this.#lastEdit, last);
    this.forget();
    return super.rewind(last);
  }
  applyChange({ content, number = 0 }: Message): void {
    if (content.kind !== 'change') return;
    this.forget(number > this.#lastEdit ? content : {}); // A parked change is applied after later ones.
    if ('title' in content || 'picture' in content) this.#lastEdit = Math.max(this.#lastEdit, number);
  }
  // It has changed; `now`: how it shows itself.
  forget({ title, picture }: { title?: string; picture?: string } = {}): void {
    this.#describing = undefined;
    if (title !== undefined) {
      this.state = { ...this.state, title };
      if (this.#described) this.#described.title = title;
    }
    if (picture !== undefined) {
      this.state = { ...this.state, picture };
      if (this.#described) this.#described.picture = fromHex(picture) ?? new Uint8Array();
    }
  }
  describe(): Promise<GroupDescription> {
    this.#describing ??= this.host.ask('describe', this.id).then(
      (group) => {
        this.#described = group;
        for (const { user, deliveredSeq, readSeq } of group.members)
          this.onMarks(user, Number(deliveredSeq), Number(readSeq));
        return group;
      },
      (error: unknown) => {
        this.#describing = undefined;
        throw error;
      },
    );
    return this.#describing;
  }
  protected override othersAt(number: number): bigint[] {
    if (!this.#describing)
      this.describe().then(
        () => {
          this.receipts.updateAll();
        },
        () => undefined,
      );
    const members = this.#described?.members ?? [];
    return members
      .filter(({ user, joinedSeq }) => user !== this.host.userId && Number(joinedSeq) <= number)
      .map(({ user }) => user);
  }
}

guard(Group.prototype, groupMethods);
