// Keeps the description of each group and invitation in the store, and fetches it again when it may have changed.
//
// A description is current while the group has no later change event, no later join request and no later history epoch.
// All three are compared with stored values, so a crash between the journal and this note cannot leave one outdated.
import { create, toBinary } from '@bufbuild/protobuf';

import { idBytes, isGroup, toHex } from '../base/bytes.js';
import { asError } from '../base/error.js';
import { GroupDescriptionSchema, GroupMemberSchema, type GroupDescription } from '../gen/proto/client_pb.js';
import type { ConversationState, News, StoredGroup } from '../device/news.js';
import { bodyOf } from '../device/news_of.js';
import type { Store } from '../platform.js';
import { expectResponse } from '../device/requests.js';
import { delayMs, isTransient } from '../net/retry.js';
import type { Transport } from '../device/transport.js';

const fetchGapMs = 100; // This uses half of the default rate of reads.
const spreadMsPerMember = 10; // The members of a large group must not all fetch each change at once.
const burstFetches = 20; // So many follow a connection without a gap, which names the groups on the screen.
const savedBytesPerMs = 500;
const unlistedLinksMax = 10; // They are being created, or have been revoked.

interface Entry extends StoredGroup {
  head: number;
  version: string; // the epoch and the last join request, when it was requested
  memberCount: number;
  requests: string[];
}
// What the core knows of a group.
interface Signs {
  changedAt: number;
  joinRequest: bigint;
  isInvitation: boolean;
  isPreviewed: boolean; // on this connection
  ticket: number; // of the request whose response is stored
  failures: number;
}

export class GroupStore {
  readonly #store: Store;
  readonly #transport: Transport;
  readonly #tell: (news: News) => void;
  // `description` is undefined if the user is no longer a member.
  onFetched: (group: string, description: GroupDescription | undefined) => void = () => undefined;
  #entries = new Map<string, Entry>();
  readonly #signs = new Map<string, Signs>();
  readonly #due = new Map<string, number>(); // by performance.now()
  readonly #behind = new Set<string>(); // the groups that were outdated at the last sync, until they are fetched
  #epoch = 0;
  #lastTicket = 0;
  #isSynced = false;
  #hasSkipped = false; // on this connection, so that no event may bring a group's title
  #fetches = 0; // on this connection
  #isFetching = false;
  #nextFetchMs = 0;
  #fetchTimer: ReturnType<typeof setTimeout> | undefined;
  #saveTimer: ReturnType<typeof setTimeout> | undefined;
  #saving = Promise.resolve();
  #savedBytes = 0;
  #isClosed = false;

  constructor(store: Store, transport: Transport, tell: (news: News) => void) {
    this.#store = store;
    this.#transport = transport;
    this.#tell = tell;
  }

  async load(states: ConversationState[]): Promise<void> {
    try {
      this.#entries = new Map(JSON.parse((await this.#store.note('groups')) ?? '[]') as [string, Entry][]);
    } catch {
      // The descriptions are fetched again.
    }
    // Any event of an earlier run may have been a change.
    for (const { conversation, taken } of states)
      if (isGroup(conversation)) this.#signsOf(conversation).changedAt = taken;
  }
  async close(): Promise<void> {
    this.#isClosed = true;
    this.pause();
    if (this.#saveTimer) void this.#save();
    await this.#saving;
  }
  get(group: string): StoredGroup | undefined {
    return this.#entries.get(group);
  }

  // ---------------------------------------------------------------------------------------------- signs of a change

  onConnected(epoch: number): void {
    this.#epoch = epoch;
    this.#fetches = 0;
  }
  onSynced(states: ConversationState[]): void {
    this.#isSynced = true;
    const byId = new Map(states.map((state) => [state.conversation, state]));
    for (const group of new Set([...byId.keys(), ...this.#entries.keys()].filter(isGroup))) {
      const { isInvitation = false, settings, taken = 0 } = byId.get(group) ?? {};
      // A new device receives no change event if the server's retention has erased them all.
      if (!this.#entries.has(group)) this.#signsOf(group).changedAt ||= taken;
      this.#note(group, { isInvitation, isPreviewed: false, joinRequest: settings?.joinRequest ?? 0n });
      if (this.#isOutdated(group)) this.#behind.add(group);
    }
  }
  pause(): void {
    this.#isSynced = this.#hasSkipped = false;
    clearTimeout(this.#fetchTimer);
  }
  onSkip(group: string, last: number): void {
    this.#hasSkipped = true;
    this.onChange(group, last, true);
  }
  onChange(group: string, seq: number, isOwn: boolean): void {
    this.#note(group, { changedAt: Math.max(seq, this.#signsOf(group).changedAt) }, !isOwn);
  }
  onRewind(group: string, last: number): void {
    const entry = this.#entries.get(group);
    if (entry) this.#put(group, { ...entry, version: '' });
    this.#note(group, { changedAt: last });
  }
  onNews(news: News): void {
    if (news.kind === 'gate') this.#note(news.conversation, { isInvitation: news.isInvitation, isPreviewed: false });
    if (news.kind === 'chat') this.#note(news.conversation, { joinRequest: news.settings?.joinRequest ?? 0n });
  }
  #signsOf(group: string): Signs {
    const none = { changedAt: 0, joinRequest: 0n, isInvitation: false, isPreviewed: false, ticket: 0, failures: 0 };
    const signs = this.#signs.get(group) ?? none;
    this.#signs.set(group, signs);
    return signs;
  }
  #note(group: string, change: Partial<Signs>, isSpread = false): void {
    if (!isGroup(group)) return;
    const { isInvitation } = Object.assign(this.#signsOf(group), change);
    const entry = this.#entries.get(group);
    if (this.#isSynced && !isInvitation && entry?.invitation) this.#put(group, undefined);
    const spreadMs = isSpread ? Math.random() * spreadMsPerMember * (entry?.memberCount ?? 0) : 0;
    if (this.#isOutdated(group)) this.#schedule(group, spreadMs);
  }
  #version(group: string): string {
    return `${String(this.#epoch)} ${String(this.#signsOf(group).joinRequest)}`;
  }
  #isOutdated(group: string): boolean {
    const { changedAt, isInvitation, isPreviewed } = this.#signsOf(group);
    const entry = this.#entries.get(group);
    if (isInvitation) return !isPreviewed;
    return changedAt > (entry?.head ?? 0) || (entry !== undefined && entry.version !== this.#version(group));
  }

  // ------------------------------------------------------------------------------------------------------- fetching

  #schedule(group: string, afterMs: number): void {
    this.#due.set(group, Math.min(this.#due.get(group) ?? Infinity, performance.now() + afterMs));
    this.#arm();
  }
  #arm(): void {
    clearTimeout(this.#fetchTimer);
    if (!(this.#isSynced || this.#hasSkipped) || this.#isFetching) return;
    // The search for the earliest is deferred, because a sync schedules all groups in a row.
    this.#fetchTimer = setTimeout(() => void this.#fetchNext(), Math.max(0, this.#nextFetchMs - performance.now()));
  }
  async #fetchNext(): Promise<void> {
    for (const group of this.#due.keys()) if (!this.#isOutdated(group)) this.#due.delete(group);
    if (this.#due.size === 0) return;
    const [group, dueMs] = [...this.#due].reduce((first, other) => (other[1] < first[1] ? other : first));
    const waitMs = dueMs - performance.now();
    if (waitMs > 0) {
      this.#fetchTimer = setTimeout(() => void this.#fetchNext(), waitMs);
      return;
    }
    this.#due.delete(group);
    this.#isFetching = true;
    const signs = this.#signsOf(group);
    try {
      await (signs.isInvitation ? this.#preview(group) : this.#describe(group));
      signs.failures = 0;
    } catch (thrown) {
      // A group whose shard is down must not delay the others. After a permanent error, the next sync tries again.
      const error = asError(thrown);
      const mayPass = error.code === 'RESOURCE_EXHAUSTED' || isTransient(thrown);
      if (mayPass) this.#schedule(group, error.retryAfterMs + delayMs(signs.failures++));
    }
    this.#isFetching = false;
    this.#nextFetchMs = performance.now() + (this.#hasSkipped && ++this.#fetches < burstFetches ? 0 : fetchGapMs);
    this.#arm();
  }
  #describe(group: string): Promise<GroupDescription> {
    const answer = this.#transport.ask({ case: 'describeGroup', value: idBytes(group) });
    return this.observe(
      group,
      answer.then((happening) => bodyOf(happening, 'group').value),
    );
  }
  async #preview(group: string): Promise<void> {
    const body = { case: 'previewGroup', value: { conversation: idBytes(group) } } as const;
    const answer = await this.#transport.ask({ case: 'request', value: { body } });
    const { title, invitedBy } = expectResponse(bodyOf(answer, 'response').value.body, 'groupPreview');
    const signs = Object.assign(this.#signsOf(group), { isPreviewed: true });
    if (signs.isInvitation) this.#put(group, { ...emptyEntry, invitation: { title, by: String(invitedBy) } });
  }

  // Stores the result of a request that has just been sent, whoever has sent it.
  async observe(group: string, response: Promise<GroupDescription>): Promise<GroupDescription> {
    const signs = this.#signsOf(group);
    const [ticket, version, head] = [++this.#lastTicket, this.#version(group), signs.changedAt];
    const store = (entry: Partial<Entry>): void => {
      if (ticket < signs.ticket) return;
      signs.ticket = ticket;
      this.#put(group, { ...emptyEntry, head, version, ...entry });
      if (this.#isOutdated(group)) this.#schedule(group, 0);
      else this.#behind.delete(group);
    };
    try {
      const description = await response;
      // A restored server may lack a change that it had accepted.
      if (signs.changedAt === head) signs.changedAt = Math.min(head, Number(description.head));
      this.onFetched(group, description);
      store({ ...entryOf(description), links: this.#entries.get(group)?.links ?? {} });
      return description;
    } catch (error) {
      const wasMember = !signs.isInvitation && (head > 0 || this.#entries.has(group));
      if (wasMember && asError(error).code === 'PERMISSION_DENIED') {
        store({ isRefused: true });
        this.onFetched(group, undefined);
      }
      throw error;
    }
  }

  // -------------------------------------------------------------------------------------------------------- storing

  // The server stores only a link's hash, which is its ID.
  keepLink({ group, id, link }: { group: string; id: string; link: string }): Promise<void> {
    const entry = this.#entries.get(group) ?? emptyEntry;
    const links = Object.entries(entry.links ?? {});
    const unlisted = links.filter(([known]) => !entry.description?.includes(known)).slice(0, 1 - unlistedLinksMax);
    const kept = links.filter((one) => !unlisted.includes(one));
    this.#put(group, { ...entry, links: Object.fromEntries([...kept, [id, link]]) });
    return this.#isClosed ? Promise.resolve() : this.#save();
  }
  #put(group: string, entry: Entry | undefined): void {
    if (this.#isClosed) return;
    const before = this.#entries.get(group);
    if (entry) this.#entries.set(group, entry);
    else this.#entries.delete(group);
    this.#saveTimer ??= setTimeout(() => void this.#save(), this.#savedBytes / savedBytesPerMs);
    const shown = (one?: Entry): string =>
      JSON.stringify([one?.description, one?.invitation, one?.links, one?.isRefused]);
    if (shown(entry) === shown(before)) return;
    const requesters = entry?.requests.filter((user) => !before?.requests.includes(user)) ?? [];
    const isBacklog = !this.#isSynced || this.#behind.has(group);
    this.#tell({ kind: 'group', conversation: group, group: entry, requesters, isBacklog });
  }
  #save(): Promise<void> {
    clearTimeout(this.#saveTimer);
    this.#saveTimer = undefined;
    this.#saving = this.#saving.then(async () => {
      const text = JSON.stringify([...this.#entries]);
      this.#savedBytes = text.length;
      await this.#store.saveNote('groups', text).catch(() => undefined); // The next change tries again.
    });
    return this.#saving;
  }
}

const emptyEntry: Entry = { head: 0, version: '', memberCount: 0, requests: [] };

// The stored description lacks what changes with each message.
function entryOf(group: GroupDescription): Partial<Entry> {
  const members = group.members.map(({ user, role, mutedUntilMs }) =>
    create(GroupMemberSchema, { user, role, mutedUntilMs }),
  );
  const lasting = { ...group, head: 0n, former: [], members };
  return {
    description: toHex(toBinary(GroupDescriptionSchema, lasting)),
    head: Number(group.head),
    memberCount: members.length,
    requests: group.requests.map(String),
  };
}
