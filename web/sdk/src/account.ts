// Over 400 lines because it is the one place where what a holder tells becomes events.
//
// An account of a Chasqui server, on this device. What is read here may be held by another tab (tabs.ts).
import { create } from '@bufbuild/protobuf';

import { platform } from '#platform';
import { directId, isGroup, otherOf, toHex } from './bytes.js';
import { Conversation } from './conversation.js';
import { peopleOf } from './contents.js';
import { Core } from './core.js';
import { Device } from './device.js';
import { Emitter } from './emitter.js';
import { asError, ChasquiError } from './error.js';
import { exportLines } from './export.js';
import { About_Kind, Audience, CreateGroupSchema, Gate, type Event } from './gen/proto/client_pb.js';
import { Group, parseLink, permissionsMessage, type Permissions } from './group.js';
import { logIn, logInByLink, type LoginOptions, type RegisterOptions } from './login.js';
import type { Message } from './message.js';
import type { ConversationState, Ended, Erasure, News, Operations, Overview, OwnDevice, Place } from './news.js';
import type { Person } from './person.js';
import type { Holder, Store } from './platform.js';
import { expectResponse, type RequestBody, type ResponseKind, type ResponseOf } from './requests.js';
import { within } from './within.js';

declare module './parents.js' {
  interface Parents {
    account: Account;
  }
}

export interface AccountEvents {
  message: Message; // somebody has written; told again in the next life if the program ends before its listeners have
  sent: Message; // this user has, from another device or tab
  receipt: Message; // one's own message has got further: see its state
  update: Message; // it was edited, deleted, reacted to or voted on
  group: { group: Group; by: Person; what: string; change: Message | undefined }; // e.g. "add", "leave", "edit"
  request: Conversation; // of somebody new, or an invitation to a group
  unread: Conversation;
  presence: { person: Person; isOnline: boolean; lastSeen?: Date };
  typing: { conversation: Conversation; person: Person; isOver: boolean };
  connection: { isOnline: boolean; isSynced: boolean; trouble: string; isWebSocketBlocked?: boolean };
  // In a browser, a stored message was deleted, hidden or expired. `fileIds` are the IDs of its attachments.
  erased: { conversation: Conversation; number: number; fileIds: string[] };
  ended: Ended; // The account no longer works on this device.
}

export type Privacy = 'everyone' | 'contacts' | 'nobody';
export interface PrivacySettings {
  presence: Privacy; // who sees whether one is online
  adds: Privacy; // who may make one a member of a group
  profile: Privacy; // who sees one's name and picture
  readReceipts: boolean;
}

export interface LinkedOptions {
  link: string;
  store: string;
  deviceName?: string;
}
export interface SearchOptions {
  conversation?: Conversation;
  limit?: number;
}

const audiences: Record<Privacy, Audience> = {
  everyone: Audience.EVERYONE,
  contacts: Audience.CONTACTS,
  nobody: Audience.NOBODY,
};
const watchedMax = 64;
const nameMs = 2_000;

function audienceName(audience: Audience): Privacy {
  return audience === Audience.NOBODY ? 'nobody' : audience === Audience.CONTACTS ? 'contacts' : 'everyone';
}
function keyOf({ conversation, outboxSeq }: Place): string {
  return `${conversation}/${String(outboxSeq)}`;
}

export class Account extends Emitter<AccountEvents> {
  readonly me: Person;
  readonly userId: bigint;
  readonly core: Core; // internal
  readonly #store: string;
  readonly #holder: Holder;
  readonly #people = new Map<bigint, { id: string; handle: string; name: string }>();
  readonly #conversations = new Map<string, Conversation>();
  readonly #written = new Map<string, Message>(); // by key, until the holder has them
  readonly #sending = new Map<string, Message>(); // until they are answered
  #connection: AccountEvents['connection'];
  #watched: bigint[] = [];
  #refreshing = Promise.resolve();
  #early: Extract<News, { kind: 'event' }>[] | undefined; // while what was missed is still asked for
  #isListening = false;

  private constructor(store: string, core: Core, holder: Holder, overview: Overview) {
    super();
    this.#store = store;
    this.core = core;
    this.#holder = holder;
    this.userId = BigInt(overview.user);
    this.#people.set(this.userId, { id: overview.user, handle: overview.handle, name: overview.name ?? '' });
    this.me = this.person(this.userId);
    this.#connection = connectionOf(overview);
    this.#take(overview);
  }

  // A new account and its first device. `store`: where this device keeps itself: a folder in Node, any name in a page.
  static register(options: RegisterOptions): Promise<Account> {
    return Account.#open(options.store, (store) => logIn('accounts', options, store));
  }
  // Another device of an account.
  static login(options: LoginOptions): Promise<Account> {
    return Account.#open(options.store, (store) => logIn('login', options, store));
  }
  // By what linkDevice() gave on another device, which must still show it. Without a password.
  static async loginByLink({ link, store, deviceName }: LinkedOptions): Promise<Account> {
    const account = await Account.#open(store, (kept) => logInByLink(link, kept));
    try {
      await account.ask('takeNewSecret', deviceName ?? platform.name);
      return account;
    } catch {
      await account.close();
      await platform.forget(store);
      throw new ChasquiError(
        'UNAUTHENTICATED',
        'this device link is no longer valid: create a new one on the other device',
      ).during('loginByLink');
    }
  }
  // As it was left, also offline. NOT_FOUND: nobody is logged in there.
  static open({ store }: { store: string }): Promise<Account> {
    return Account.#open(store);
  }

  // Deletes what an account has left here that was ended elsewhere.
  static forget({ store }: { store: string }): Promise<void> {
    return platform.forget(store);
  }

  // Resolves once the client core is here, which is large. open() looks meanwhile whether somebody is logged in.
  static async load(): Promise<void> {
    await platform.module();
  }

  static async #open(name: string, prepare?: (store: Store) => Promise<void>): Promise<Account> {
    const module = platform.module();
    module.catch(() => undefined); // whoever waits for it hears of it
    const hold = async (store: Store): Promise<Holder> => {
      await prepare?.(store);
      prepare = undefined; // A tab that takes the store back later must not log in again.
      const login = await store.login();
      if (!login)
        throw new ChasquiError(
          'NOT_FOUND',
          `no account is logged in to store "${name}": call Account.register() or Account.login() first`,
        );
      return Device.open(await Core.load(await module), platform, store, login);
    };
    const holder = await platform.join(name, hold, prepare !== undefined);
    const core = await module
      .then((loaded) => Core.load(loaded))
      .catch(async (error: unknown) => {
        await holder.close();
        throw error;
      });
    // What is told while the overview is on its way is told again to whom it made.
    const early: News[] = [];
    let hear = (news: News): void => {
      early.push(news);
    };
    holder.listen((news) => {
      hear(news as News);
    });
    const account = new Account(name, core, holder, (await holder.ask('overview', undefined)) as Overview);
    hear = (news) => {
      account.#hear(news);
    };
    early.forEach(hear);
    await account.#learnNames();
    return account;
  }

  get isOnline(): boolean {
    return this.#connection.isOnline;
  }
  // Everything that the server had at this connection is here.
  get isSynced(): boolean {
    return this.#connection.isSynced;
  }
  // Why there is no connection, in words.
  get trouble(): string {
    return this.#connection.trouble;
  }
  // True while the server responds to HTTP but WebSocket connections fail, usually because of a proxy.
  get isWebSocketBlocked(): boolean {
    return this.#connection.isWebSocketBlocked ?? false;
  }
  async untilSynced(): Promise<void> {
    if (!this.isSynced) await this.once('connection', ({ isSynced }) => isSynced);
  }

  // By handle, or by the id of a conversation or group. NOT_FOUND: there is nobody of that name. Who is not known here
  // yet is asked for once there is a connection.
  async conversation(who: string): Promise<Conversation> {
    const id = who.trim().toLowerCase();
    if (/^[0-9a-f]{32}$/.test(id)) return this.#conversation(id);
    return this.#conversation(directId(this.userId, await this.user(who)));
  }
  // All that are known here.
  get conversations(): Conversation[] {
    return [...this.#conversations.values()];
  }
  // What was written and not answered yet, in earlier lives and other tabs too.
  get sending(): Message[] {
    return [...this.#sending.values()].filter((message) => !message.isRemark);
  }

  async createGroup({
    title,
    description = '',
    members = [],
    permissions = {},
  }: {
    title: string;
    description?: string;
    members?: string[];
    permissions?: Partial<Permissions>;
  }): Promise<Group> {
    const usual: Permissions = { send: 'member', edit: 'admin', add: 'admin', historyToNewcomers: false };
    const users = await this.users(members);
    const group = this.#conversation(await this.ask('drawGroup')) as Group;
    const value = create(CreateGroupSchema, {
      title,
      description,
      members: users,
      permissions: permissionsMessage({ ...usual, ...permissions }),
    });
    await group.change({ case: 'create', value });
    await group.describe();
    return group;
  }
  // By an invite link, or the id of a group that one is invited to. FAILED_PRECONDITION: an admin is asked first.
  async join(link: string): Promise<Group> {
    const { group, secret } = parseLink(link);
    const joined = this.#conversation(group) as Group;
    await joined.change({ case: 'join', value: { secret } });
    await joined.describe();
    return joined;
  }

  // From now on `presence` and `typing` tell of them; of the last 64. Without a handle: of nobody.
  async watch(...handles: string[]): Promise<void> {
    const users = await this.users(handles);
    this.#watched = handles.length === 0 ? [] : [...new Set([...this.#watched, ...users])].slice(-watchedMax);
    await this.ask('watch', this.#watched);
  }
  // What is not said stays as it is; returns how it is now.
  async setPrivacy({ presence, adds, profile, readReceipts }: Partial<PrivacySettings> = {}): Promise<PrivacySettings> {
    const set = await this.ask('setPrivacy', {
      ...(presence === undefined ? {} : { presence: audiences[presence] }),
      ...(adds === undefined ? {} : { adds: audiences[adds] }),
      ...(profile === undefined ? {} : { profile: audiences[profile] }),
      ...(readReceipts === undefined ? {} : { readReceipts }),
    });
    return {
      presence: audienceName(set.presence),
      adds: audienceName(set.adds),
      profile: audienceName(set.profile),
      readReceipts: set.readReceipts,
    };
  }
  // What somebody shows of themselves now; nothing tells of a change. The picture is a JPEG, PNG or WebP; empty: none.
  async profile(who: Person): Promise<{ name: string; picture: Uint8Array }> {
    const { handle, name, picture } = await this.ask('profile', BigInt(who.id));
    Object.assign(this.person(BigInt(who.id)), { handle, name });
    return { name, picture };
  }
  // What is not said stays; "" and no bytes: none. A picture has at most 32 KiB.
  async setProfile(set: { name?: string; picture?: Uint8Array }): Promise<void> {
    await this.ask('setProfile', set);
    if (set.name !== undefined) Object.assign(this.me, { name: set.name });
  }

  // Those of its cluster, from now on: whoever does not answer is left for the next one.
  useServers(servers: string[]): Promise<void> {
    return this.ask('useServers', servers);
  }
  // Where this account is logged in: at most 10 devices.
  devices(): Promise<OwnDevice[]> {
    return this.ask('devices');
  }
  // For one more: an address to be opened there, as a code to photograph for example. end() as soon as it is not shown
  // any more: until then whoever reads it is logged in.
  async linkDevice(): Promise<{ link: string; end: () => Promise<void> }> {
    const { number, link } = await this.ask('addDevice', { name: 'by a link' });
    return { link, end: () => this.endDevice(number) }; // who has used it has another number by then
  }
  // Sends a protocol request that involves no client state, and returns its response, which must be of this kind. It
  // waits for a connection, and retries after UNAVAILABLE and ABORTED.
  async request<Kind extends ResponseKind>(body: RequestBody, kind: Kind): Promise<ResponseOf<Kind>> {
    return expectResponse(await this.ask('request', body), kind);
  }
  nameDevice(number: number, name: string): Promise<void> {
    return this.ask('nameDevice', { number, name });
  }
  // A lost one, say: it is logged out at once, wherever it is.
  endDevice(number: number): Promise<void> {
    return this.ask('endDevice', number);
  }
  // UNAUTHENTICATED: `password` is not the present one.
  changePassword(password: string, newPassword: string, { endsOthers = false } = {}): Promise<void> {
    return this.ask('changePassword', { password, newPassword, endsOthers });
  }
  // All that the server holds of this account but the bytes of files, as JSON lines. It waits for a connection.
  export(): AsyncGenerator<string> {
    return exportLines(this);
  }
  // Leaves all groups and ends the account, for good: nobody can have its handle again. What was said stays with those
  // it was said to; what is kept here is deleted.
  async unregister(password: string): Promise<void> {
    await this.ask('deleteAccount', { password, isTrial: true });
    const groups = this.conversations.filter((one): one is Group => one instanceof Group && !one.isInvitation);
    // Whoever was removed has left.
    await Promise.all(groups.map((group) => group.leave().catch(() => undefined)));
    await this.ask('deleteAccount', { password, isTrial: false });
    await this.close();
    await platform.forget(this.#store);
  }

  // Messages with all these words, the newest first, in a page: among what is kept there, also offline.
  async search(words: string, { conversation, limit = 100 }: SearchOptions = {}): Promise<Message[]> {
    const found = await this.ask('search', { words, conversation: conversation?.id, limit });
    await this.learn(found.flatMap(({ events }) => events.map(({ sender }) => sender)));
    const messages = found.map(({ conversation, events }) => {
      const where = this.#conversation(conversation);
      return events.map((event) => where.take(event))[0];
    });
    return messages.filter((message) => message && !message.conversation.isHidden(message.number ?? 0)) as Message[];
  }

  // What is not sent yet is sent in the next life.
  close(): Promise<void> {
    return this.#holder.close();
  }
  // This device is out for good, and its store is deleted.
  async logOut(): Promise<void> {
    await this.ask('logOut');
    await this.close();
    await platform.forget(this.#store);
  }

  // `message` begins with what was not told in an earlier life.
  override on<Name extends keyof AccountEvents>(
    name: Name,
    listener: (value: AccountEvents[Name]) => unknown,
  ): () => void {
    const stop = super.on(name, listener);
    if (name === 'message' && !this.#isListening) {
      this.#isListening = true;
      void this.#catchUp();
    }
    if (name === 'erased')
      this.ask('pendingErasures')
        .then((all) => this.#onErased(all))
        .catch(() => undefined);
    return stop;
  }

  // ------------------------------------------------------------------------ internal: for conversations and messages

  ask<Name extends keyof Operations>(name: Name, ...args: Parameters<Operations[Name]>): ReturnType<Operations[Name]> {
    return this.#holder.ask(name, args[0]).catch((error: unknown) => {
      throw asError(error).during(name);
    }) as ReturnType<Operations[Name]>;
  }
  random(bytes: number): Uint8Array {
    return platform.random(bytes);
  }
  person(user: bigint): Person {
    let person = this.#people.get(user);
    if (!person) this.#people.set(user, (person = { id: String(user), handle: `#${String(user)}`, name: '' }));
    return person;
  }
  // Their handles are known once it resolves; but without a connection nobody waits for them for long.
  async learn(users: bigint[]): Promise<void> {
    const unknown = [...new Set(users)].filter((user) => user !== 0n && this.person(user).handle.startsWith('#'));
    if (unknown.length === 0) return;
    const all = unknown.map(async (user) => {
      const known = await this.ask('person', user).catch(() => undefined);
      const person = this.#people.get(user);
      if (person && known) Object.assign(person, known);
    });
    await within(nameMs, Promise.all(all));
  }
  async user(handle: string): Promise<bigint> {
    const user = await this.ask('user', handle);
    await this.learn([user]);
    return user;
  }
  users(handles: string[]): Promise<bigint[]> {
    return Promise.all(handles.map((handle) => this.user(handle)));
  }
  write(
    message: Message,
    sent: Pick<Parameters<Operations['send']>[0], 'payload' | 'handles' | 'files' | 'original'>,
  ): void {
    const key = toHex(this.random(16));
    this.#written.set(key, message);
    this.ask('send', { ...sent, conversation: message.conversation.id, key }).catch((error: unknown) => {
      this.#written.delete(key);
      message.fail(asError(error));
      if (!message.isRemark) this.ticked(message);
    });
  }
  ticked(message: Message): void {
    void this.emit('receipt', message);
  }
  async refresh(): Promise<void> {
    this.#take(await this.ask('overview'));
  }

  // ------------------------------------------------------------------------------------------- what the holder tells

  #conversation(id: string): Conversation {
    let conversation = this.#conversations.get(id);
    if (!conversation) {
      const state: ConversationState = {
        conversation: id,
        taken: 0,
        unread: 0,
        mentions: 0,
        gate: Gate.OPEN,
        isInvitation: false,
        hidden: [],
      };
      conversation = isGroup(id) ? new Group(this, state) : new Conversation(this, state);
      this.#conversations.set(id, conversation);
    }
    return conversation;
  }
  #take({ conversations, sending }: Overview): void {
    for (const state of conversations) {
      const conversation = this.#conversation(state.conversation);
      const loaded = state.hidden.length > 0 ? [...conversation.messages.keys()] : [];
      const visible = loaded.filter((number) => !conversation.isHidden(number));
      conversation.update(state);
      for (const number of visible) if (conversation.isHidden(number)) this.#tellUpdate(conversation, number);
    }
    for (const sent of sending) {
      if (!this.#sending.has(keyOf(sent)))
        this.#sending.set(keyOf(sent), this.#conversation(sent.conversation).left(sent));
    }
  }
  // Of those with whom there is a conversation.
  async #learnNames(): Promise<void> {
    const direct = this.conversations.filter((conversation) => !conversation.isGroup);
    const others = direct.map(({ id }) => otherOf(id, this.userId));
    others.push(...this.conversations.map(({ last }) => BigInt(last?.from.id ?? 0)));
    if (this.isOnline) await this.learn(others);
    else void this.learn(others);
  }

  #hear(news: News): void {
    switch (news.kind) {
      case 'connection': {
        this.#connection = connectionOf(news);
        void this.emit('connection', this.#connection);
        return;
      }
      case 'event':
        this.#onEvent(news);
        return;
      case 'sent': {
        const message = this.#written.get(news.key) ?? this.#conversation(news.conversation).left(news);
        message.outboxSeq = news.outboxSeq;
        message.adopt(news.payload);
        message.changed();
        this.#sending.set(keyOf(news), message);
        if (!this.#written.delete(news.key) && !message.isRemark) void this.emit('sent', message);
        return;
      }
      case 'accepted': {
        const message = this.#answered(news);
        if (!message) return;
        const { conversation } = message;
        const { about, content } = message.payload;
        if (news.payload) message.adopt(news.payload);
        conversation.accepted(message, news.seq, news.timeMs);
        if (!message.isRemark) this.ticked(message);
        else if (content.case === 'change') this.#tellChange(conversation, this.me, message);
        else this.#tellUpdate(conversation, Number(about?.seq ?? 0n));
        return;
      }
      case 'refused': {
        const message = this.#answered(news);
        message?.fail(new ChasquiError(news.code, news.reason));
        if (message && !message.isRemark) this.ticked(message);
        return;
      }
      case 'expires':
        this.#conversation(news.conversation).messages.get(news.seq)?.expireAt(news.timeMs);
        return;
      case 'marks':
        this.#conversation(news.conversation).onMarks(news.user, news.deliveredSeq, news.readSeq);
        return;
      case 'counts':
        this.#conversation(news.conversation).receipts.onCounts(news.seq, news.delivered, news.read, news.of);
        return;
      case 'unread': {
        const conversation = this.#conversation(news.conversation);
        conversation.update({ unread: news.unread, mentions: news.mentions });
        void this.emit('unread', conversation);
        return;
      }
      case 'presence': {
        const lastSeen = news.lastSeenMs === 0 ? {} : { lastSeen: new Date(news.lastSeenMs) };
        void this.#named(news.user).then((person) =>
          this.emit('presence', { person, isOnline: news.isOnline, ...lastSeen }),
        );
        return;
      }
      case 'typing': {
        const conversation = this.#conversation(news.conversation);
        void this.#named(news.user).then((person) =>
          this.emit('typing', { conversation, person, isOver: news.isOver }),
        );
        return;
      }
      case 'gate': {
        const conversation = this.#conversation(news.conversation);
        conversation.update({ gate: news.gate, isInvitation: news.isInvitation });
        if (!conversation.isRequest && !conversation.isInvitation) return;
        const other = conversation.isGroup ? this.userId : otherOf(conversation.id, this.userId);
        void this.#named(other).then(() => this.emit('request', conversation));
        return;
      }
      case 'hidden':
        this.#refreshing = this.refresh().catch(() => undefined);
        return;
      case 'progress':
        this.#sending.get(keyOf(news))?.progress(news.doneBytes, news.ofBytes);
        return;
      case 'moved':
        void this.#onMoved();
        return;
      case 'ended':
        void this.emit('ended', { reason: news.reason, code: news.code, cause: news.cause });
        return;
      case 'erased':
        void this.#onErased(news.erasures).catch(() => undefined);
        return;
    }
  }
  async #onErased(erasures: Erasure[]): Promise<void> {
    await this.#refreshing; // Listeners must see which messages are hidden.
    for (const erasure of erasures) {
      const { seq: number, fileIds } = erasure;
      const conversation = this.#conversation(erasure.conversation);
      conversation.messages.get(number)?.changed();
      if (!this.hasListener('erased')) continue;
      await this.emit('erased', { conversation, number, fileIds });
      if (fileIds.length > 0) await this.ask('confirmErasure', erasure);
    }
  }
  async #named(user: bigint): Promise<Person> {
    await this.learn([user]);
    return this.person(user);
  }
  #answered(place: Place): Message | undefined {
    const message = this.#sending.get(keyOf(place));
    this.#sending.delete(keyOf(place));
    return message;
  }
  // What the tab before us had an answer to and could not tell any more: the journal says that it is not under way.
  async #onMoved(): Promise<void> {
    const overview = await this.ask('overview');
    this.#connection = connectionOf(overview);
    void this.emit('connection', this.#connection);
    const still = new Set(overview.sending.map(keyOf));
    for (const [key, message] of this.#sending) {
      if (still.has(key)) continue;
      this.#sending.delete(key);
      message.reach('accepted');
    }
    this.#take(overview);
  }

  // ---------------------------------------------------------------------------------------------------------- events

  async #catchUp(): Promise<void> {
    this.#early = [];
    const missed = await this.ask('notShown').catch(() => []);
    const early = this.#early;
    this.#early = undefined;
    for (const { conversation, event } of missed) this.#onEvent({ kind: 'event', conversation, event });
    for (const news of early) this.#onEvent(news);
  }

  #onEvent(news: Extract<News, { kind: 'event' }>): void {
    const conversation = this.#conversation(news.conversation);
    const seq = Number(news.event.seq);
    conversation.update({ taken: seq });
    if (this.#early) {
      this.#early.push(news);
      return;
    }
    // A message waits for somebody who listens; what is said about one does not.
    const { about, body } = news.event;
    const isRemark =
      body.case === 'change' || (about && about.kind !== About_Kind.NOTHING && about.kind !== About_Kind.REPLY);
    const isListening = this.#isListening;
    if (isListening ? !conversation.begin(seq) : !isRemark) return;
    conversation.turn = conversation.turn.then(async () => {
      await this.learn([news.event.sender]);
      if (!isListening) return this.#tellEvent(conversation, news.event);
      // Not waited for: one message that takes long holds up no other.
      void this.#tellEvent(conversation, news.event).finally(() => {
        void this.ask('shown', { conversation: conversation.id, seq: conversation.end(seq) }).catch(() => undefined);
      });
    });
  }

  async #tellEvent(conversation: Conversation, event: Event): Promise<void> {
    if (event.body.case === 'change') {
      await this.learn(peopleOf(event.body.value));
      this.#tellChange(conversation, this.person(event.sender), conversation.take(event));
      return;
    }
    const message = conversation.take(event);
    if (message) return this.emit(message.isMine ? 'sent' : 'message', message);
    if (event.about && event.about.kind !== About_Kind.NOTHING) this.#tellUpdate(conversation, Number(event.about.seq));
  }
  #tellChange(conversation: Conversation, by: Person, change: Message | undefined): void {
    if (!(conversation instanceof Group)) return;
    const content = change?.content;
    const now = content?.kind === 'change' ? content : undefined;
    conversation.forget(now);
    void this.emit('group', { group: conversation, by, what: now?.what ?? 'unknown', change });
  }
  #tellUpdate(conversation: Conversation, number: number): void {
    const message = conversation.messages.get(number);
    if (!message) return;
    message.changed();
    void this.emit('update', message);
  }
}

function connectionOf(state: AccountEvents['connection']): AccountEvents['connection'] {
  const { isOnline, isSynced, trouble, isWebSocketBlocked = false } = state;
  return { isOnline, isSynced, trouble, isWebSocketBlocked };
}
