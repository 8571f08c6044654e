// A group: who is in it, what they may do, and how people get in. Each change is an event of the conversation; what is
// asked for here resolves once the server has taken it, and rejects if it does not.
import { create, fromBinary, type MessageInitShape } from '@bufbuild/protobuf';

import { fromHex, idBytes, toHex } from '../base/bytes.js';
import { guard } from '../base/checks.js';
import { pictureId } from '../chat/contents.js';
import type { Gap } from '../chat/gaps.js';
import { Conversation } from '../chat/conversation.js';
import { blobOf } from '../files/platform_files.js';
import { download } from '../files/download.js';
import { ChasquiError } from '../base/error.js';
import {
  GroupChangeSchema,
  GroupDescriptionSchema,
  PayloadSchema,
  type GroupChange,
  type GroupDescription,
} from '../gen/proto/client_pb.js';
import { infoOf, linksOf, mayDo, peopleInGroup, permissionsMessage, permissionsOf, roles } from './group_info.js';
import type { GroupAction, GroupInfo, GroupLink, Permissions, Role } from './group_info.js';
import { splitLink } from './group_link.js';
import type { Message } from '../chat/message.js';
import type { Person } from '../people/person.js';
import { groupMethods } from '../signatures.js';

export interface LinkOptions {
  /** An admin must approve each user who joins by this link. */
  asksApproval?: boolean;
  /** The link's lifetime. By default, it does not expire. */
  lastsSeconds?: number;
  /** How often the link can be used. By default, there is no limit. */
  usesMax?: number;
}

type User = string | Pick<Person, 'id'>; // a username, or a user, which needs no lookup

const linkSecretBytes = 16;
const pictureBytesMax = 16 * 1024 * 1024;

/**
 * A group conversation. A change resolves once the server has accepted it, and rejects if it refuses.
 *
 * The device stores the group's description, and fetches it again after each change and join request. The members that
 * read this copy work offline, and return undefined until it has arrived or if you are not a member. The account's
 * `groupInfo` event reports its changes.
 */
export class Group extends Conversation {
  #lastEdit = 0; // the number of the newest change of the title or picture
  #isOutdated = { title: false, picture: false }; // in `state`, because a skipped event may have changed it
  #described: GroupDescription | undefined;
  #describing: Promise<GroupDescription> | undefined;
  #decoded: { hex: string; group: GroupDescription } | undefined;
  #sharing: Promise<unknown> = Promise.resolve();

  override get name(): string {
    const described = this.#described ?? (this.#isOutdated.title ? this.#stored : undefined);
    return this.invitation?.title ?? described?.title ?? this.state.title ?? this.#stored?.title ?? '';
  }

  /**
   * True if your invitation has ended while the account was open, and no event of the group has arrived.
   * `account.conversations` omits such a group.
   */
  get isEndedInvitation(): boolean {
    const hasEvent = this.state.taken !== 0 || this.lastIncludingHidden !== undefined;
    return this.state.wasInvitation === true && !this.isInvitation && !hasEvent;
  }

  /**
   * False if the user is only invited, has left or was removed, or if the group was dissolved. A former member receives
   * nothing after the change that ended the membership, so the last event decides.
   */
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

  /**
   * An ID that changes with the picture, for your own cache of `picture()`. It is `''` without a picture, and undefined
   * while that is unknown.
   */
  get pictureId(): string | undefined {
    if (this.#described) return pictureId(this.#described.picture);
    const stored = this.#stored;
    if (stored && this.#isOutdated.picture) return pictureId(stored.picture);
    return this.state.picture ?? (stored && pictureId(stored.picture));
  }
  /** Downloads the group picture, of at most 16 MiB. The result is empty if there is none. */
  async picture(): Promise<Uint8Array> {
    const { picture: hash } = await this.describe();
    if (!pictureId(hash)) return new Uint8Array();
    const chunks: Uint8Array[] = [];
    let sizeBytes = 0;
    for await (const chunk of download((_direct, failedUrl) => this.links(0).link(hash, false, failedUrl))) {
      sizeBytes += chunk.length;
      if (sizeBytes > pictureBytesMax)
        throw new ChasquiError('OUT_OF_RANGE', 'the group picture exceeds 16 MiB: set a smaller one');
      chunks.push(chunk);
    }
    return new Uint8Array(await blobOf(chunks).arrayBuffer());
  }

  /** Fetches the title, description, members and permissions, and for admins the requests, invitations and bans. */
  async info(): Promise<GroupInfo> {
    const group = await this.#describeAgain();
    await this.host.learn(peopleInGroup(group));
    return infoOf(group, (user) => this.person(user), this.host.serverTimeMs);
  }
  #describeAgain(): Promise<GroupDescription> {
    if (this.host.isOnline && this.#described) this.forget();
    return this.describe();
  }

  // ----------------------------------------------- what the device has stored; the `groupInfo` event reports changes

  // Undefined for a non-member, and until the device has fetched it.
  get #stored(): GroupDescription | undefined {
    const hex = this.state.group?.description;
    if (hex === undefined || !this.isMember) return undefined;
    if (this.#decoded?.hex !== hex)
      this.#decoded = { hex, group: fromBinary(GroupDescriptionSchema, fromHex(hex) ?? new Uint8Array()) };
    return this.#decoded.group;
  }
  /** Like `storedInfo()`, but it neither waits nor fetches unknown names. Use it for rendering. */
  get knownInfo(): GroupInfo | undefined {
    const group = this.#stored;
    return group && infoOf(group, (user) => this.person(user), this.host.serverTimeMs);
  }
  /**
   * Like `info()`, but it reads the stored description. While offline, a user whose name this device has never fetched
   * has the handle `#ID`.
   */
  async storedInfo(): Promise<GroupInfo | undefined> {
    const before = this.#stored;
    if (before) await this.host.learn(peopleInGroup(before));
    return this.knownInfo; // It may have changed meanwhile.
  }
  /** The number of join requests in the stored description. It is 0 unless you are an admin. */
  get joinRequestCount(): number | undefined {
    return this.#stored?.requests.length;
  }
  /** The links in the stored description. The list is empty unless you are an admin. */
  get inviteLinks(): GroupLink[] | undefined {
    const group = this.#stored;
    return group && this.#linksOf(group);
  }
  #linksOf(group: GroupDescription): GroupLink[] {
    return linksOf(group, this.state.group?.links ?? {}, (user) => this.person(user), this.host.serverTimeMs);
  }
  /**
   * The links with which a user could join, or ask to join, after being removed without a ban. If there are any, offer
   * to ban the user or to revoke them. A removal ends the links that the member has created.
   */
  linksOpenTo({ id }: Person): GroupLink[] | undefined {
    const isBanned = this.#stored?.banned.includes(BigInt(id));
    const isMember = this.#stored?.members.some(({ user }) => user === BigInt(id));
    return this.inviteLinks?.filter(({ works, by }) => works && !isBanned && !(isMember && by.id === id));
  }
  /**
   * Whether your role and your mute allow the action. It is false for a non-member, and undefined while the description
   * is unknown. A limit, such as a full group, can still make the action fail. No event marks the expiry of a mute.
   */
  may(action: GroupAction, person?: Person): boolean | undefined {
    const group = this.#stored;
    if (!group) return this.isMember && !this.state.group?.isRefused ? undefined : false;
    return mayDo(group, this.host.serverTimeMs, this.host.userId, action, person && BigInt(person.id));
  }
  /** Your open invitation, even offline. It is undefined until the `groupInfo` event that follows `request`. */
  get invitation(): { title: string; by: Person | undefined } | undefined {
    const known = this.isInvitation ? this.state.group?.invitation : undefined;
    return known && { title: known.title, by: known.by === '0' ? undefined : this.person(BigInt(known.by)) };
  }

  // --------------------------------------------------------------------------------------------------------- changes

  /**
   * Declines the invitation, and `chatSettings` reports its end on all devices. The sender is not notified, and cannot
   * invite you again for 30 days unless they are your contact. Below feature level 13, it fails with
   * `FAILED_PRECONDITION` or `UNIMPLEMENTED`.
   */
  async declineInvitation(): Promise<void> {
    await this.host.ask('request', { case: 'declineInvitation', value: { conversation: idBytes(this.id) } });
  }
  /** Adds members. A user whose privacy setting forbids that is invited instead. */
  async add(...users: User[]): Promise<void> {
    await this.change({ case: 'add', value: { users: await this.host.users(users) } });
  }
  /** Removes a member, or withdraws an invitation. With `ban`, the user cannot return until `liftBan()`. */
  async remove(user: User, { ban = false } = {}): Promise<void> {
    await this.change({ case: 'remove', value: { user: await this.host.user(user), ban } });
  }
  /** Lets a banned user join or be added again. */
  async liftBan(user: User): Promise<void> {
    await this.change({ case: 'liftBan', value: { user: await this.host.user(user) } });
  }
  /** Leaves the group. If you own it, another member inherits it. */
  leave(): Promise<void> {
    return this.change({ case: 'leave', value: {} });
  }
  /** Deletes the group for everyone. */
  dissolve(): Promise<void> {
    return this.change({ case: 'deleteGroup', value: {} });
  }
  /** Changes the fields that you pass. An empty `picture` removes the picture. */
  async edit({ picture, ...words }: { title?: string; description?: string; picture?: Blob }): Promise<void> {
    if (!picture) return this.change({ case: 'edit', value: words });
    const hash =
      picture.size === 0
        ? new Uint8Array()
        : await this.host.ask('bring', { conversation: this.id, file: blobOf([picture]) });
    return this.change({ case: 'edit', value: { ...words, picture: hash } });
  }
  /** Changes a member's role. `owner` transfers the group, and makes you an admin. */
  async setRole(user: User, role: Role): Promise<void> {
    await this.change({ case: 'setRole', value: { user: await this.host.user(user), role: roles[role] } });
  }
  /** Changes the permissions that you pass. */
  async setPermissions(what: Partial<Permissions>): Promise<void> {
    const now = permissionsOf((await this.describe()).permissions);
    await this.change({ case: 'setPermissions', value: permissionsMessage(now, what) });
  }
  /** Sets the minimum role for `@everyone`. The messages of other members arrive without that mention. */
  async setEveryoneRole(role: Role): Promise<void> {
    this.forget();
    const { permissions, everyoneRole } = await this.describe();
    if (everyoneRole === undefined)
      throw new ChasquiError('UNIMPLEMENTED', 'this server does not support @everyone yet: upgrade all of its nodes');
    const value = create(GroupChangeSchema, { what: { case: 'setPermissions', value: permissions ?? {} } });
    await this.say(create(PayloadSchema, { content: { case: 'change', value }, everyoneRole: roles[role] }));
    this.forget();
  }
  /** Stops a member from sending for this long. 0 ends the mute. */
  async mute(user: User, seconds: number): Promise<void> {
    const untilMs = seconds === 0 ? 0n : this.#timeIn(seconds);
    await this.change({ case: 'mute', value: { user: await this.host.user(user), untilMs } }, seconds);
  }
  #timeIn(seconds: number): bigint {
    return BigInt(Math.ceil(this.host.serverTimeMs + seconds * 1_000));
  }
  /** Approves or declines a join request. */
  async answer(user: User, isAdmitted: boolean): Promise<void> {
    await this.change({ case: 'answer', value: { user: await this.host.user(user), admit: isAdmitted } });
  }

  /**
   * Creates a link for `account.join()` or `chasqui group join`. The web client opens it as `ORIGIN/#join=LINK`. A
   * group can have 10 links, including expired ones.
   */
  async createLink({ asksApproval = false, lastsSeconds = 0, usesMax = 0 }: LinkOptions = {}): Promise<string> {
    const secret = this.host.random(linkSecretBytes);
    const expiresMs = lastsSeconds === 0 ? 0n : this.#timeIn(lastsSeconds);
    const secretHash = this.host.core.hashOf(secret);
    const link = `${this.id}.${toHex(secret)}`;
    // It is stored first, because a queued change outlives this run. A link that is not stored still works.
    await this.host.ask('keepLink', { group: this.id, id: toHex(secretHash), link }).catch(() => undefined);
    await this.change({ case: 'createLink', value: { secretHash, asksApproval, expiresMs, usesMax } }, lastsSeconds);
    return link;
  }
  /** Returns this device's link without limits, and creates it if there is none. Use it for a "Copy link" button. */
  shareLink({ asksApproval = false } = {}): Promise<string> {
    const find = async (): Promise<string> => {
      const group = (this.host.isOnline ? undefined : this.#stored) ?? (await this.#describeAgain());
      const fits = (one: GroupLink): boolean =>
        one.link !== undefined && one.asksApproval === asksApproval && !one.expires && one.usesMax === 0;
      return this.#linksOf(group).find(fits)?.link ?? this.createLink({ asksApproval });
    };
    const shared = this.#sharing.then(find, find); // Concurrent calls must not create a link each.
    this.#sharing = shared;
    return shared;
  }
  /** Revokes an invite link. Pass the link or its `id`. */
  revokeLink(link: string): Promise<void> {
    const id = link.length === 64 ? fromHex(link) : undefined;
    return this.change({
      case: 'revokeLink',
      value: { secretHash: id ?? this.host.core.hashOf(splitLink(link).secret) },
    });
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
  /** @internal */
  override onSkipped(gaps: Gap[]): void {
    this.#described = this.#describing = undefined;
    this.#isOutdated = { title: true, picture: true };
    super.onSkipped(gaps);
  }
  // It has changed; `now`: how it shows itself.
  forget({ title, picture }: { title?: string; picture?: string } = {}): void {
    this.#describing = undefined;
    if (title !== undefined) {
      this.state = { ...this.state, title };
      this.#isOutdated.title = false;
      if (this.#described) this.#described.title = title;
    }
    if (picture !== undefined) {
      this.state = { ...this.state, picture };
      this.#isOutdated.picture = false;
      if (this.#described) this.#described.picture = fromHex(picture) ?? new Uint8Array();
    }
  }
  describe(): Promise<GroupDescription> {
    this.#describing ??= this.host.ask('describe', this.id).then(
      (group) => {
        this.#described = group;
        this.receipts.setPassive(group.members.filter(({ isPassive }) => isPassive).map(({ user }) => user));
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
