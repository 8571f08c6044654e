// Over 400 lines because it is the one place where what a holder tells becomes events.
//
// An account of a Chasqui server, on this device. What is read here may be held by another tab (tabs.ts).
import { create } from '@bufbuild/protobuf';

import { platform } from '#platform';
import { accountEvents, connectionOf, type AccountEvents } from './account_events.js';
import { ActionTracker } from './chat/action_tracker.js';
import { actOf, isRefused, type PendingAction, type Refusal } from './chat/actions.js';
import {
  resetPassword,
  serverSettings,
  type ResetPasswordOptions,
  type ServerOptions,
  type ServerSettings,
} from './accounts/anonymous_api.js';
import { directId, idBytes, isGroup, otherOf } from './base/bytes.js';
import { LineChanges } from './net/line_changes.js';
import type { Call } from './calls/call.js';
import { CallTracker } from './calls/call_tracker.js';
import { ChatList, type ChatListOptions } from './chat/chat_list.js';
import { ChatTracker } from './chat/chat_tracker.js';
import { guard } from './base/checks.js';
import { Conversation } from './chat/conversation.js';
import type { Draft } from './chat/conversation_host.js';
import { Core } from './device/core.js';
import { Device } from './device/device.js';
import { EmbeddedLogin, fetchToken, type EmbeddedLoginOptions, type TokenProvider } from './identity/embedded.js';
import { RenewingDevice, type OpenDevice } from './identity/renewing_device.js';
import { endOtherSubscribers } from './identity/subscribers.js';
import { Emitter } from './base/emitter.js';
import { asError, ChasquiError, closedError, listenerError, totpSetupError } from './base/error.js';
import { exportLines, type ExportOptions } from './accounts/export.js';
import { Facts, type Fact } from './accounts/facts.js';
import { findPeople, type FindPeopleOptions, type FoundPeople } from './people/find_people.js';
import { CreateGroupSchema } from './gen/proto/client_pb.js';
import { Group } from './groups/group.js';
import { permissionsMessage, type GroupPreview, type Permissions } from './groups/group_info.js';
import { splitLink } from './groups/group_link.js';
import { HttpApi } from './net/http_api.js';
import { Inbox, type InboxEvent } from './chat/inbox.js';
import { InterruptedError, Lifetime } from './base/lifetime.js';
import { fetchPreview, type LinkPreview } from './previews/link_preview.js';
import {
  logIn,
  logInByLink,
  type DeviceLink,
  type LinkedOptions,
  type LoginOptions,
  type RegisterOptions,
  type StoreOptions,
} from './accounts/login.js';
import type { Message } from './chat/message.js';
import type { Ended, Erasure, FactState, News, Operations, Overview, OwnDevice } from './device/news.js';
import { emptyState } from './device/news_of.js';
import { Outbox } from './chat/outbox.js';
import { keyOf } from './device/outgoing.js';
import { People } from './people/people.js';
import type { Person } from './people/person.js';
import type { Holder, Store } from './platform.js';
import { setPrivacy, type PrivacySettings } from './accounts/privacy.js';
import { nicknameSetting, SettingsCopy, type Setting } from './accounts/setting.js';
import type { DoNotDisturbOptions, QuietHours, QuietSettings } from './push/quiet.js';
import { QuietTracker } from './push/quiet_tracker.js';
import { expectResponse, type RequestBody, type ResponseKind, type ResponseOf } from './device/requests.js';
import { RestoreLog } from './restore/restore_log.js';
import { Rewinder } from './restore/rewinder.js';
import { searchMessages, type SearchOptions, type SearchPage } from './search/message_search.js';
import { accountMethods, accountStatics, deviceLinkSecondsMax } from './signatures.js';
import { logInBySso, startSso, type SsoAttempt, type SsoLoginOptions, type StartSsoOptions } from './identity/sso.js';
import { loadStarred } from './chat/starred.js';
import { Streams } from './bots/streams.js';
import { Views } from './chat/views.js';
import { within } from './base/within.js';

declare module './chat/parents.js' {
  interface Parents {
    account: Account;
  }
}

const watchedMax = 64;
const flushMs = 5_000;
const suspendMs = 3_000; // iOS freezes an app about five seconds after it has left the screen.

/** An account on this device. Get one from `register()`, `login()` or `open()`. It emits {@link AccountEvents}. */
export class Account extends Emitter<AccountEvents> {
  /** The user who is logged in. */
  readonly me: Person;
  readonly userId: bigint;
  /** The HTTP API, called with this device's token. */
  readonly api: HttpApi = new HttpApi({
    http: (request) => this.ask('http', request),
    overview: () => this.ask('overview'),
    meet: (people) => this.ask('meet', people),
  });
  /**
   * The stored copies of profiles, privacy settings, devices and other values whose changes the server does not
   * announce.
   */
  readonly facts: Facts = new Facts(this, (key, fact) => this.#onFact(key, fact));
  readonly core: Core; // internal
  readonly line = new LineChanges(); // internal
  readonly #store: string;
  readonly #holder: Holder;
  readonly #listening = new AbortController();
  readonly #settings = new SettingsCopy();
  readonly #people: People = new People(
    (user) => this.facts.profile({ id: String(user) }).value,
    (user) => this.ask('person', user),
    (user) => this.getSetting(nicknameSetting, String(user)),
  );
  readonly #conversations = new Map<string, Conversation>();
  readonly lifetime = new Lifetime(); // internal
  readonly views: Views = new Views(() => this.#inbox.onListenerAdded()); // internal
  readonly #actions: ActionTracker = new ActionTracker(this, {
    queued: () => this.#outbox.messages,
    conversation: (id) => this.#conversation(id),
    hasListener: (name) => this.hasListener(name),
    emit: (name, value) => this.emit(name, value),
  });
  readonly #outbox: Outbox = new Outbox(this, {
    onChanged: () => this.#actions.onPendingChanged(),
    find: (id) => this.refusals.find((one) => one.id === id)?.error,
    onFailed: (message, why) => this.#onFailed(message, why),
    onReplaced: (message) => void this.emit('update', message),
  });
  readonly #inbox: Inbox = new Inbox(this, {
    has: (name, options) => this.hasListener(name, options),
    emit: (name, message) => this.#emitFor(name, message),
    repliesStored: () => this.#outbox.stored(),
    afterMessage: (message) => this.#streams.onMessage(message),
  });
  readonly #streams: Streams = new Streams(
    (user) => this.#named(user),
    (event) => void this.emit('stream', event),
  );
  readonly #chats: ChatTracker = new ChatTracker(this, (conversation) => void this.emit('chatSettings', conversation));
  readonly #calls: CallTracker = new CallTracker(this, {
    conversation: (id) => this.#conversation(id),
    onRinging: (call) => void this.#onRinging(call),
  });
  deviceNumber: number; // internal: as of open(), or of the last takeover or renewal
  readonly restores = new RestoreLog(); // internal
  readonly #rewinder: Rewinder = new Rewinder(this, {
    chats: this.#chats,
    inbox: this.#inbox,
    outbox: this.#outbox,
    conversation: (id) => this.#conversation(id),
    hasListener: () => this.hasListener('restored'),
    emit: (name, value) => this.emit(name, value),
  });
  readonly #quiet: QuietTracker;
  #connection: AccountEvents['connection'];
  #watched: bigint[] = [];
  #serverAheadMs: number;
  #refreshing = Promise.resolve();
  #ended: Ended | undefined;
  #isEndObserved = false; // by a listener, or by the call that causes it
  #closing: Promise<void> | undefined;
  #resumes = 0;

  private constructor(store: string, core: Core, holder: Holder, overview: Overview, facts: FactState[]) {
    super(accountEvents);
    this.#store = store;
    this.core = core;
    this.#holder = holder;
    this.userId = BigInt(overview.user);
    this.deviceNumber = overview.device;
    this.#settings.replace(overview.settings ?? []);
    this.facts.replaceAll(facts);
    this.me = Object.assign(this.person(this.userId), { handle: overview.handle, name: overview.name ?? '' });
    this.#connection = connectionOf(overview);
    this.#quiet = new QuietTracker(this, overview.quiet, (quiet) => void this.emit('quiet', quiet));
    this.#serverAheadMs = overview.serverAheadMs ?? 0;
    for (const restore of overview.restores ?? []) this.restores.add(restore);
    this.#take(overview);
    this.line.see(overview.isOnline);
    // An older tab that holds the store cannot check. Its timeouts notice a dead connection later.
    const check = (): void => void holder.ask('checkConnection', undefined).catch(() => undefined);
    platform.onNetworkChange?.(check, this.#listening.signal);
  }

  /** Creates an account and its first device. */
  static register(options: RegisterOptions): Promise<Account> {
    return Account.#open(options, (store) => logIn('accounts', options, store));
  }
  /**
   * Logs in as a new device. At the limit of 10 devices, it fails with an error that lists them in `devices`. With
   * two-factor authentication, it fails with the `reason` `TOTP_REQUIRED` unless you pass `totp`.
   */
  static login(options: LoginOptions): Promise<Account> {
    return Account.#open(options, (store) => logIn('login', options, store));
  }
  /** Starts a single sign-on. Open the attempt's `url` in a browser, and then pass the attempt to `loginBySso()`. */
  static startSso(options: StartSsoOptions = {}): Promise<SsoAttempt> {
    return startSso(options);
  }
  /**
   * Completes a single sign-on. An attempt works once, so at the device limit, start a new one and pass `endsDevice`.
   */
  static loginBySso(options: SsoLoginOptions): Promise<Account> {
    return Account.#open(options, (store) => logInBySso(options, store));
  }
  /** Returns the login methods and features that the server offers. It needs no login. */
  static serverSettings(options: ServerOptions = {}): Promise<ServerSettings> {
    return serverSettings(options);
  }
  /** Sets a password with an administrator's reset link, and logs out all devices. It does not log in. */
  static resetPassword(options: ResetPasswordOptions): Promise<{ handle: string }> {
    return resetPassword(options);
  }
  /**
   * Logs in with a link from `linkDevice()` instead of the password, and resolves once this device has used the link
   * up. Fails with `UNAUTHENTICATED` if the link has expired or another device has used it.
   */
  static async loginByLink(options: LinkedOptions): Promise<Account> {
    const { link, store, deviceName, skipHistory } = options;
    const account = await Account.#open(options, (kept) => logInByLink(link, kept, skipHistory));
    try {
      await account.ask('takeNewSecret', deviceName ?? platform.name);
      return account;
    } catch {
      account.#isEndObserved = true;
      await account.close();
      await platform.forget(store);
      throw new ChasquiError(
        'UNAUTHENTICATED',
        'this device link is no longer valid: create a new one on the other device',
      ).during('loginByLink');
    }
  }
  /**
   * Logs in with a token from your application's backend, or with a function that fetches tokens. It replaces that
   * user's previous login in the store, or shares the login of a tab that has the store open. It ends the push
   * notifications of the application's other guests in this browser.
   *
   * The requests and messages of a confined application's guest can fail with these codes:
   * - `PERMISSION_DENIED`: A confined guest cannot do this. A refused message has the `reason` `CONFINED`, unless the
   *   upload of its file was refused.
   * - `NOT_FOUND`: The user does not exist, or is outside the guest's conversations. The same lookup succeeds after the
   *   user has joined one.
   * - `OUT_OF_RANGE`: The upload quota has no room for the message's file within a minute. Later messages are still
   *   sent.
   */
  static async loginEmbedded(options: EmbeddedLoginOptions): Promise<Account> {
    const { server, token: source, skipHistory } = options;
    const provider = typeof source === 'string' ? undefined : source;
    const token = typeof source === 'string' ? source : await fetchToken(source);
    if (token === undefined)
      throw new ChasquiError('UNAUTHENTICATED', 'the token provider has no token: log in to the application first');
    const login = new EmbeddedLogin(server, token);
    const prepare = (store: Store): Promise<void> => login.saveTo(store, { skipHistory, isRenewed: Boolean(provider) });
    const store = options.store ?? `chasqui-guest-${login.user}`;
    let account = await Account.#open({ ...options, store }, prepare, { mayJoin: true, provider });
    // The tab that holds the store has no login any more, and may never close its account.
    if (account.ended?.cause === 'expired') {
      account.#isEndObserved = true;
      await account.close({ timeoutMs: 0 });
      account = await Account.#open({ ...options, store, takesOver: true }, prepare, { mayJoin: true, provider });
    }
    try {
      const overview = await account.ask('overview');
      login.yieldTo(overview);
      await endOtherSubscribers(overview);
      return account;
    } catch (error) {
      await account.close({ timeoutMs: 0 });
      throw error;
    }
  }
  /** Reopens a device that is logged in, even offline. Fails with `NOT_FOUND` if the store has no login. */
  static open(options: StoreOptions): Promise<Account> {
    return Account.#open(options);
  }

  /** Deletes the store of a closed account, including its unsent messages. */
  static forget({ store }: { store: string }): Promise<void> {
    return platform.forget(store);
  }

  /** Preloads the WebAssembly module, for example while the user types a password. */
  static async load(): Promise<void> {
    await platform.module();
  }

  static async #open(
    options: StoreOptions & { takesOver?: boolean },
    prepare?: (store: Store) => Promise<void>,
    { mayJoin = false, provider }: { mayJoin?: boolean; provider?: TokenProvider } = {},
  ): Promise<Account> {
    const name = options.store;
    const module = platform.module();
    module.catch(() => undefined); // whoever waits for it hears of it
    const openDevice: OpenDevice = async (store, staysOffline) => {
      const login = await store.login();
      if (!login)
        throw new ChasquiError(
          'NOT_FOUND',
          `no account is logged in to store "${name}": call Account.register() or Account.login() first`,
        );
      return Device.open(await Core.load(await module), platform, store, login, { ...options, staysOffline });
    };
    const hold = async (store: Store): Promise<Holder> => {
      if (options.recentFirst && !store.archive)
        throw new ChasquiError(
          'INVALID_ARGUMENT',
          'recentFirst needs a store that keeps the history, which this one does not: use skipHistory instead',
        );
      await prepare?.(store);
      prepare = undefined; // A tab that takes the store back later must not log in again.
      const device = await openDevice(store, false);
      return provider ? new RenewingDevice(store, device, openDevice, provider) : device;
    };
    const holder = await platform.join(options, hold, prepare !== undefined && !mayJoin);
    prepare = undefined; // Nor must a tab that has joined another.
    try {
      return await Account.#start(name, await Core.load(await module), holder);
    } catch (error) {
      await holder.close();
      throw error;
    }
  }
  static async #start(name: string, core: Core, holder: Holder): Promise<Account> {
    // What is told while the overview is on its way is told again to whom it made.
    const early: News[] = [];
    let hear = (news: News): void => {
      early.push(news);
    };
    holder.listen((news) => {
      hear(news as News);
    });
    const backlog = await (holder.ask('notShown', undefined) as ReturnType<Operations['notShown']>);
    const facts = (await holder.ask('facts', undefined).catch(() => [])) as FactState[]; // An older tab has none.
    const overview = (await holder.ask('overview', undefined)) as Overview;
    if (early.some(({ kind }) => kind === 'restored')) {
      hear = () => undefined;
      return Account.#start(name, core, holder); // The backlog may contain lost events.
    }
    const account = new Account(name, core, holder, overview, facts);
    for (const { conversation, event } of backlog)
      account.#inbox.add(account.#conversation(conversation), event, { isBacklog: true });
    hear = (news) => account.#hear(news);
    early.forEach(hear);
    if (overview.ended) account.#onEnded(overview.ended);
    await account.#learnNames();
    void account.#startInbox(overview.skipsHistory);
    return account;
  }

  /** The value of the `ended` event, once that has happened. */
  get ended(): Ended | undefined {
    return this.#ended;
  }
  /** True while this device is connected to a server. */
  get isOnline(): boolean {
    return this.#connection.isOnline;
  }
  /** True once this device has received everything that the server had when it connected. */
  get isSynced(): boolean {
    return this.#connection.isSynced;
  }
  /** An English description of why there is no connection. */
  get trouble(): string {
    return this.#connection.trouble;
  }
  /**
   * True while the server responds to HTTP but WebSocket connections fail, usually because of a proxy. In a browser,
   * this is detected only for a server at the page's origin.
   */
  get isWebSocketBlocked(): boolean {
    return this.#connection.isWebSocketBlocked ?? false;
  }
  /**
   * An estimate of the server's time, which is available offline too. Compare `message.time` and other times with it.
   * Messages, mutes and links expire by it. Each connection corrects it for a wrong device clock, and the SDK
   * reconnects if that clock jumps forward.
   */
  get serverTimeMs(): number {
    return Date.now() + this.#serverAheadMs;
  }
  /** Resolves once `isSynced` is true. Rejects if the account is closed or ends first. */
  async untilSynced(): Promise<void> {
    if (!this.isSynced) await this.once('connection', ({ isSynced }) => isSynced);
  }

  /**
   * Returns the conversation for a username, a user, or the ID of a conversation or group. A username that this device
   * has not stored needs a lookup, which waits for a connection and fails with `NOT_FOUND` if there is no such user.
   */
  async conversation(who: string | Pick<Person, 'id'>): Promise<Conversation> {
    const id = typeof who === 'string' ? who.trim().toLowerCase() : '';
    if (/^[0-9a-f]{32}$/.test(id)) return this.#conversation(id);
    return this.#conversation(directId(this.userId, await this.user(who)));
  }
  /**
   * Returns the people whom typed text may mean, so that you can show them before you act.
   *
   * The text can have up to 1,024 entries. It is split at commas, semicolons, tabs and line breaks, and before each `@`
   * that follows a space, so `Maria Jose` is one entry. `Name (@username)` and `Name <@username>` become the entry
   * `@username`.
   */
  findPeople(text: string, options: FindPeopleOptions = {}): Promise<FoundPeople[]> {
    return findPeople(this, text, options);
  }
  /** All conversations and groups that this device knows, except ended invitations. */
  get conversations(): Conversation[] {
    return [...this.#conversations.values()].filter((one) => !(one instanceof Group && one.isEndedInvitation));
  }
  /** Returns the conversations as a sorted list that follows all changes. Call its `close()` when you are done. */
  chatList(options: ChatListOptions = {}): ChatList {
    return new ChatList(this, options);
  }
  /** The messages that the server has not accepted yet, including those of earlier runs and other tabs. */
  get sending(): Message[] {
    return this.#outbox.messages.filter((message) => !message.isRemark);
  }
  /**
   * Like `sending`, but it also has the edits, reactions, votes, pins and group changes, and this tab's other actions
   * that wait for the server.
   */
  get pending(): PendingAction[] {
    return this.#actions.pending;
  }
  /**
   * The last 1,000 refused actions of all tabs and runs that have not been dismissed, oldest first. An invalid
   * argument, an unknown username, a failed HTTP call and a `join()` that awaits approval only fail their call.
   */
  get refusals(): Refusal[] {
    return this.#actions.refusals;
  }
  /** Removes a refusal in all tabs. If you have shown a rejected call's error yourself, pass its `refusalId`. */
  dismissRefusal(id: string): Promise<void> {
    return this.ask('dismissRefusal', id);
  }

  /**
   * Creates a group that you own. By default, all members may send, only admins may edit it and add members, and
   * newcomers do not see its history.
   */
  async createGroup({
    title,
    description = '',
    members = [],
    permissions = {},
  }: {
    title: string;
    description?: string;
    members?: (string | Pick<Person, 'id'>)[];
    permissions?: Partial<Permissions>;
  }): Promise<Group> {
    const usual: Permissions = { send: 'member', edit: 'admin', add: 'admin', historyToNewcomers: false };
    const users = await this.users(members);
    const group = this.#conversation(await this.ask('drawGroup')) as Group;
    const value = create(CreateGroupSchema, {
      title,
      description,
      members: users,
      permissions: permissionsMessage(usual, permissions),
    });
    await group.change({ case: 'create', value });
    await group.describe();
    return group;
  }
  /**
   * Joins a group by an invite link, in any form that `parseGroupLink()` accepts. To accept an invitation, pass
   * `group.id`. If an admin must approve, it fails with `FAILED_PRECONDITION`, and `previewGroup()` then reports
   * `hasRequested`.
   */
  async join(link: string): Promise<Group> {
    const { group, secret } = splitLink(link);
    const joined = this.#conversation(group) as Group;
    await joined.change({ case: 'join', value: { secret } });
    await joined.describe();
    return joined;
  }
  /**
   * Describes a group without joining it, and takes the same argument as `join()`. Fails with `PERMISSION_DENIED` if
   * the link or invitation does not admit you, and with `FAILED_PRECONDITION` or `UNIMPLEMENTED` below feature
   * level 13.
   */
  async previewGroup(link: string): Promise<GroupPreview> {
    const { group: id, secret } = splitLink(link);
    const value = { conversation: idBytes(id), secret };
    const preview = await this.request({ case: 'previewGroup', value }, 'groupPreview');
    const { title, invitedBy, memberCount, asksApproval, isMember, hasRequested } = preview;
    if (secret.length > 0) return { id, title, memberCount, asksApproval, isMember, hasRequested };
    return { id, title, ...(invitedBy !== 0n && { invitedBy: await this.#named(invitedBy) }) };
  }

  /** Do-not-disturb and quiet hours, as the server last reported them. They are available offline. */
  get quiet(): QuietSettings {
    return this.#quiet.settings;
  }
  /** True if do-not-disturb or the quiet hours apply now. No event marks the beginning or end of a quiet time. */
  get isQuiet(): boolean {
    return this.#quiet.isQuiet;
  }
  /**
   * Turns do-not-disturb on for `seconds`, until a date, or by default until `endDoNotDisturb()`. It resolves once the
   * server has stored the change and `quiet` shows it. Otherwise it rejects, and the change is not queued.
   */
  setDoNotDisturb(options: DoNotDisturbOptions = {}): Promise<void> {
    return this.#quiet.setDoNotDisturb(options);
  }
  /** Turns do-not-disturb off. Like `setDoNotDisturb()`, it needs the server. */
  endDoNotDisturb(): Promise<void> {
    return this.#quiet.setDoNotDisturb(false);
  }
  /** Replaces all periods. An empty list removes the quiet hours. Like `setDoNotDisturb()`, it needs the server. */
  setQuietHours(hours: QuietHours): Promise<void> {
    return this.#quiet.setHours(hours);
  }

  /** The account's private settings, which are available offline. A new device has them after `untilSynced()`. */
  get settings(): Setting[] {
    return this.#settings.all;
  }
  /** Returns the value of an account setting. Omit `key` for a setting that has a single value. */
  getSetting(name: string, key = ''): string | undefined {
    return this.#settings.get(name, key);
  }
  /**
   * Stores a value, or removes the entry if the value is `''`. It waits for a connection and for the rate limit, and
   * resolves once the server has stored the value and this device shows it. A device's changes keep their order.
   * `close()` waits for them, and a change that it cuts off may still be stored.
   */
  setSetting({ name, key = '', value }: { name: string; key?: string; value: string }): Promise<void> {
    return this.ask('setSetting', { name, key, value });
  }
  /**
   * Sets `person.nickname` on all your devices, like `setSetting()`. Nobody else sees it, and `''` removes it. For a
   * deleted person, pass `{id}` with the `key` of the entry in `settings`.
   */
  setNickname(who: string | Pick<Person, 'id'>, nickname: string): Promise<void> {
    const key = typeof who === 'string' ? { handle: who } : who.id;
    return this.ask('setSetting', { name: nicknameSetting, key, value: nickname.normalize() });
  }

  /**
   * Subscribes to the `presence` and `typing` events of these users. It keeps the 64 users that you named last, and
   * returns those that it has dropped. Without an argument, it ends all subscriptions.
   */
  async watch(...handles: (string | Pick<Person, 'id'>)[]): Promise<Person[]> {
    const users = await this.users(handles);
    this.#watched =
      handles.length === 0 ? [] : [...this.#watched.filter((user) => !users.includes(user)), ...new Set(users)];
    const dropped = this.#watched.splice(0, this.#watched.length - watchedMax);
    await this.ask('watch', this.#watched);
    return dropped.map((user) => this.person(user));
  }
  /** Changes the privacy settings that you pass, and returns all current ones. */
  setPrivacy(settings: Partial<PrivacySettings> = {}): Promise<PrivacySettings> {
    return setPrivacy(this, settings);
  }
  /** Fetches a user's display name and picture, and updates their fact. The picture is JPEG, PNG, WebP or empty. */
  async profile(who: Person): Promise<{ name: string; picture: Uint8Array }> {
    const { name, picture } = await this.ask('profile', BigInt(who.id));
    return { name, picture };
  }
  /** Changes the fields that you pass. An empty value removes the field. A picture can have up to 32 KiB. */
  async setProfile(set: { name?: string; picture?: Uint8Array }): Promise<void> {
    await this.ask('setProfile', set);
  }

  /** Sets the URLs of the cluster's nodes. If a node does not respond, the SDK fails over to the next. */
  useServers(servers: string[]): Promise<void> {
    return this.ask('useServers', servers);
  }
  /** Lists the account's devices and unused device links, at most 10. */
  devices(): Promise<OwnDevice[]> {
    return this.ask('devices');
  }
  /**
   * Creates a link for `Account.loginByLink()`. It works once, until it expires, you call its `end()`, or this device
   * is logged out. The default and longest lifetime is 600 seconds.
   */
  async linkDevice({ expiresInSeconds = deviceLinkSecondsMax } = {}): Promise<DeviceLink> {
    const { number, link, linkS } = await this.ask('addDevice', { name: 'by a link', linkS: expiresInSeconds });
    const expires = linkS ? new Date(Date.now() + linkS * 1_000) : undefined;
    return { link, number, expires, end: () => this.endDevice(number) };
  }
  /**
   * Sends a request of client.proto, and returns its response, which must be of this `kind`. It waits for a connection,
   * and retries after `UNAVAILABLE` and `ABORTED`. It rejects a request of more than 65 KiB, and those that involve
   * client state: messages, receipts, typing, presence, hiding, chat settings, device renewal and logout.
   *
   * @example await account.request({ case: 'askDevices', value: {} }, 'devices');
   */
  async request<Kind extends ResponseKind>(body: RequestBody, kind: Kind): Promise<ResponseOf<Kind>> {
    return expectResponse(await this.ask('request', body), kind);
  }
  /** Renames one of the account's devices. */
  nameDevice(number: number, name: string): Promise<void> {
    return this.ask('nameDevice', { number, name });
  }
  /** Revokes another device, which is logged out immediately. */
  endDevice(number: number): Promise<void> {
    return this.ask('endDevice', number);
  }
  /**
   * Changes the password, and with `endsOthers` logs out all other devices. Fails with `UNAUTHENTICATED` if `password`
   * is wrong. With two-factor authentication, pass a code or a recovery code as `totp`.
   */
  changePassword(password: string, newPassword: string, { endsOthers = false, totp = '' } = {}): Promise<void> {
    return this.ask('changePassword', { password, newPassword, endsOthers, totp });
  }
  /** Yields the account's data on the server as JSON Lines (see docs/reference/sdk.md). It waits for a connection. */
  export(options: ExportOptions = {}): AsyncGenerator<string> {
    return exportLines(this, options);
  }
  /**
   * Leaves all groups, and permanently deletes the account and its store. The username cannot be used again, and the
   * recipients keep the messages. With two-factor authentication, pass a code or a recovery code as `totp`.
   */
  async unregister(password: string, { totp = '' } = {}): Promise<void> {
    await this.ask('deleteAccount', { password, totp, isTrial: true });
    const groups = this.conversations.filter((one): one is Group => one instanceof Group && !one.isInvitation);
    // Whoever was removed has left.
    await Promise.all(groups.map((group) => group.leave().catch(() => undefined)));
    this.#isEndObserved = true;
    await this.ask('deleteAccount', { password, totp, isTrial: false });
    await this.close({ timeoutMs: 0 });
    await platform.forget(this.#store);
  }

  /**
   * Returns the messages that contain all the words, newest first. It compares text as `folded()` does, and ignores
   * quotes around words. A word also matches a mention of a stored user whose name or nickname contains it. With a
   * filter, the words may be empty.
   *
   * A browser searches its store, even offline, and asks the server only for what it lacks. Node.js always asks the
   * server, and waits until the account has synced. React Native asks it only while connected. Use `searchPage()` to
   * learn whether the result is complete.
   */
  async search(words: string, options: SearchOptions = {}): Promise<Message[]> {
    return options.limit === 0 ? [] : (await this.searchPage(words, { ...options, cursor: undefined })).messages;
  }
  /** Like `search()`, but reports whether the result is complete or has more pages, and continues from a `cursor`. */
  searchPage(words: string, options: SearchOptions & { cursor?: string | undefined } = {}): Promise<SearchPage> {
    return searchMessages(this, (id) => this.#conversation(id), words, options);
  }
  /**
   * Returns the starred messages of all chats or of one, newest first, and removes the stars of deleted and expired
   * messages. It works offline in a browser, and can wait for a connection in Node.js.
   */
  starredMessages({ conversation }: { conversation?: Conversation | undefined } = {}): Promise<Message[]> {
    return loadStarred(conversation ? [conversation] : this.conversations);
  }
  /**
   * Has the server fetch a page's preview, for the `linkPreview` option of `send()`. Its image can have up to 1 MiB.
   * Fails with `PERMISSION_DENIED` if previews are off, and with `NOT_FOUND` if the page has none.
   */
  previewLink(url: string): Promise<LinkPreview> {
    return fetchPreview((request) => this.ask('http', request), url.trim());
  }

  /**
   * Disconnects until `resume()`, for an app that moves to the background. It first waits up to `timeoutMs` (default
   * 3000) for the server to accept the queued messages, and resolves once the rest are stored. The account remains
   * usable as if it were offline. In a browser, this applies to all tabs, until another takes over the store.
   */
  async suspend({ timeoutMs = suspendMs } = {}): Promise<void> {
    const resumes = this.#resumes;
    await this.#outbox.flush(timeoutMs, () => false);
    await this.#outbox.stored();
    await this.#inbox.acknowledge();
    if (resumes === this.#resumes) await this.ask('setSuspended', true);
  }
  /**
   * Undoes `suspend()`, even one that is still waiting. It connects without delay, and replaces a connection that stays
   * silent, so call it after a change of network too. It does not wait for the connection.
   */
  async resume(): Promise<void> {
    this.#resumes++;
    await Promise.all([this.ask('setSuspended', false), this.ask('checkConnection')]);
  }

  /**
   * Stores all queued messages and chat settings, waits up to `timeoutMs` (default 5000) for the server to accept them,
   * and releases the store. The rest are sent after the next `open()`, because the device stays logged in. It also
   * hangs up, and sends the pending receipts of up to 256 conversations without waiting for a response.
   */
  close(options?: { timeoutMs?: number }): Promise<void> {
    return (this.#closing ??= this.#close(options?.timeoutMs ?? flushMs));
  }
  async #close(timeoutMs: number): Promise<void> {
    this.#inbox.stop();
    await within(timeoutMs, this.#calls.hangUp());
    await new Promise((resolve) => setTimeout(resolve)); // The listener that led to this call may still be returning.
    await this.#outbox.flush(timeoutMs, () => this.#hasUnsavedSettings());
    await this.#inbox.acknowledge();
    const { length } = this.#outbox.messages;
    if (length > 0 && timeoutMs > 0 && !this.#isEndObserved) {
      const fix = this.#ended?.reason ?? 'open the account again to send them';
      this.report(
        new ChasquiError('DEADLINE_EXCEEDED', `closed with unsent messages (${String(length)}): ${fix}`).during(
          'close',
        ),
      );
    }
    this.#stop(closedError());
    await this.#holder.close();
  }
  #hasUnsavedSettings(): boolean {
    return this.#chats.hasUnconfirmed || this.pending.some(({ action }) => action === 'setSetting');
  }
  /**
   * Logs this device out and deletes its store. An ordinary account waits for a connection. A guest waits for at most
   * ten seconds. The store is then deleted all the same, and the call fails with `UNAVAILABLE`.
   */
  async logOut(): Promise<void> {
    await this.#calls.hangUp();
    await this.#outbox.flush(flushMs, () => this.#hasUnsavedSettings());
    this.#isEndObserved = true;
    const logout = this.ask('logOut');
    await logout.catch((error: unknown) => {
      if (asError(error).code !== 'UNAVAILABLE' || !this.me.isGuest) throw error;
    });
    await this.close({ timeoutMs: 0 });
    await platform.forget(this.#store);
    await logout;
  }

  toJSON(): object {
    const { me, isOnline, isSynced, ended } = this;
    return { me, isOnline, isSynced, ended };
  }

  // close() does not emit `ended`, and must not reject the wait for it: applications leave that promise pending.
  protected lifetimeOf(name: keyof AccountEvents): Lifetime | undefined {
    return name === 'ended' ? undefined : this.lifetime;
  }
  protected onListenerError(error: unknown, name: keyof AccountEvents): void {
    if (name === 'error') console.error('chasqui:', listenerError(error, name));
    else if (!(error instanceof InterruptedError && this.lifetime.isOver)) this.report(listenerError(error, name));
  }
  protected override onListenerAdded(name: keyof AccountEvents): void {
    queueMicrotask(() => this.#rewinder.emitUnhandled()); // before the messages that reuse lost numbers
    this.#inbox.onListenerAdded();
    if (name === 'call') this.#calls.recall(this.conversations).catch(() => undefined); // An older tab has no calls.
    if (name === 'ended') queueMicrotask(() => this.#emitEnded());
    if (name === 'erased') this.#inBackground(this.ask('pendingErasures').then((all) => this.#onErased(all)));
  }

  // ------------------------------------------------------------------------ internal: for conversations and messages

  ask<Name extends keyof Operations>(name: Name, ...args: Parameters<Operations[Name]>): ReturnType<Operations[Name]> {
    return this.#actions.track(name, args[0], this.#holder.ask(name, args[0])) as ReturnType<Operations[Name]>;
  }
  random(bytes: number): Uint8Array {
    return platform.random(bytes);
  }
  person(user: bigint): Person {
    return this.#people.get(user);
  }
  learn(users: bigint[]): Promise<void> {
    return this.#people.learn(users);
  }
  async user(who: string | Pick<Person, 'id'>): Promise<bigint> {
    const user = typeof who === 'string' ? await this.ask('user', who) : BigInt(who.id);
    await this.learn([user]);
    return user;
  }
  users(handles: (string | Pick<Person, 'id'>)[]): Promise<bigint[]> {
    return Promise.all(handles.map((handle) => this.user(handle)));
  }
  write(message: Message, draft: Draft): void {
    this.#outbox.write(message, draft);
  }
  startCall(conversation: Conversation, hasVideo: boolean): Promise<Call> {
    return this.#calls.start(conversation, hasVideo);
  }
  report(error: ChasquiError): void {
    if (this.hasListener('error')) void this.emit('error', error);
    else console.error('chasqui:', error);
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
      const state = emptyState(id);
      conversation = isGroup(id) ? new Group(this, state) : new Conversation(this, state);
      this.#conversations.set(id, conversation);
    }
    return conversation;
  }
  #take({ conversations, sending, restores = [], refusals = [] }: Overview): void {
    this.#actions.replaceRefusals(refusals);
    for (const restore of restores) this.#rewinder.apply(restore); // A frozen tab may have missed one.
    for (const state of conversations) {
      const conversation = this.#conversation(state.conversation);
      const loaded = state.hidden.length > 0 ? [...conversation.messages.keys()] : [];
      const visible = loaded.filter((number) => !conversation.isHidden(number));
      this.#chats.update(conversation, state);
      for (const number of visible) if (conversation.isHidden(number)) this.#tellUpdate(conversation, number);
    }
    for (const sent of sending) this.#outbox.onQueued(this.#conversation(sent.conversation), sent);
  }
  // Of those with whom there is a conversation.
  async #learnNames(): Promise<void> {
    const direct = this.conversations.filter((conversation) => !conversation.isGroup);
    const others = direct.map(({ id }) => otherOf(id, this.userId));
    others.push(...this.conversations.map(({ last }) => BigInt(last?.from.id ?? 0)));
    for (const one of this.conversations) if (one instanceof Group) others.push(BigInt(one.invitation?.by?.id ?? 0));
    if (this.isOnline) await this.learn(others);
    else void this.learn(others);
  }

  #hear(news: News): void {
    switch (news.kind) {
      case 'connection':
        return this.#onConnection(connectionOf(news));
      case 'event':
        this.#conversation(news.conversation).onArrived(news.event);
        this.#inbox.add(this.#conversation(news.conversation), news.event);
        return;
      case 'skipped':
        return this.#conversation(news.conversation).onSkipped(news.gaps);
      case 'titled':
        return this.#conversation(news.conversation).update({ title: news.title });
      case 'backfilled':
        return this.#conversation(news.conversation).onBackfilled(news);
      case 'sent': {
        const message = this.#outbox.onQueued(this.#conversation(news.conversation), news);
        if (message && !message.isRemark) void this.emit('sent', message);
        return;
      }
      case 'replaced':
        return this.#outbox.onReplaced(news);
      case 'accepted': {
        const message = this.#outbox.remove(news);
        if (!message) return;
        const { conversation } = message;
        if (news.payload) message.adopt(news.payload);
        const { about, content } = message.payload;
        if (news.recipientIsSuspended) message.markRecipientSuspended();
        conversation.accepted(message, news.seq, news.timeMs);
        if (conversation instanceof Group) conversation.applyChange(message);
        if (!message.isRemark) this.ticked(message);
        else if (content.case === 'change') void this.#emitFor('group', message);
        else this.#tellUpdate(conversation, Number(about?.seq ?? 0n));
        return;
      }
      case 'refused': {
        const message = this.#outbox.remove(news);
        const why = new ChasquiError(news.code, news.reason);
        if (news.recipientIsDeleted) why.reason = 'ACCOUNT_DELETED';
        if (news.isConfined) why.reason = 'CONFINED';
        if (message && isRefused(actOf(message.payload), news.code)) why.refusalId = keyOf(news);
        if (message) this.#onFailed(message, why);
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
      case 'passive':
        return this.#conversation(news.conversation).receipts.setPassive(news.users);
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
      case 'stream':
        if (!this.lifetime.isOver) this.#streams.update(this.#conversation(news.conversation), news);
        return;
      case 'gate': {
        const conversation = this.#conversation(news.conversation);
        this.#chats.update(conversation, { gate: news.gate, isInvitation: news.isInvitation });
        if (!conversation.isRequest && !conversation.isInvitation) return;
        const other = conversation.isGroup ? this.userId : otherOf(conversation.id, this.userId);
        void this.#named(other).then(() => this.emit('request', conversation));
        return;
      }
      case 'call':
        return this.#calls.update(news.update);
      case 'quiet':
        return this.#quiet.update(news.quiet);
      case 'settings':
        return this.#onSettings(news.settings);
      case 'clock':
        return this.#onClock(news.serverAheadMs);
      case 'group':
        return this.#inBackground(this.#onGroupStored(news));
      case 'ownChange':
        return this.#conversation(news.conversation).messages.get(Number(news.event.seq))?.complete(news.event);
      case 'hidden':
        this.#refreshing = this.refresh().catch(() => undefined);
        return;
      case 'fact':
        return this.facts.update(news.fact);
      case 'refusals':
        return this.#actions.replaceRefusals(news.refusals);
      case 'chat':
        return this.#chats.onChanged(this.#conversation(news.conversation), news);
      case 'restored':
        return this.#rewinder.apply(news.restore);
      case 'synced':
        return this.#rewinder.onSynced(this.conversations, news.conversations);
      case 'progress':
        this.#outbox.get(news)?.progress(news.doneBytes, news.ofBytes);
        return;
      case 'moved':
        this.#inBackground(this.#onMoved());
        return;
      case 'ended':
        this.#onEnded(news);
        return;
      case 'erased':
        this.#inBackground(this.#onErased(news.erasures));
        return;
      case 'retention':
        for (const conversation of this.#conversations.values()) {
          for (const [number, message] of conversation.messages)
            if (message.eraseIfBefore(news.beforeMs)) this.#tellUpdate(conversation, number);
        }
        return;
    }
  }
  #onConnection(connection: AccountEvents['connection']): void {
    const hasSynced = connection.isSynced && !this.isSynced;
    this.#connection = connection;
    this.line.see(connection.isOnline);
    this.facts.checkSoon();
    if (hasSynced) for (const view of this.views.of()) view.onSynced();
    void this.emit('connection', connection);
  }
  // Whether a disappearing message has expired depends on the estimate of the server's time.
  #onClock(serverAheadMs: number): void {
    this.#serverAheadMs = serverAheadMs;
    for (const { messages } of this.#conversations.values())
      for (const message of messages.values()) if (message.disappears) message.changed();
  }
  // The core applies do-not-disturb. Only this side knows the time zone of the quiet hours.
  async #onRinging(call: Call): Promise<void> {
    await this.#named(otherOf(call.conversation.id, this.userId));
    if (call.state === 'ringing' && !this.isQuiet) await this.emit('call', call);
  }
  #onSettings(settings: Setting[]): void {
    const changes = this.#settings.replace(settings);
    for (const { name, key } of changes) if (name === nicknameSetting) this.#people.updateNickname(BigInt(key));
    if (changes.length > 0) this.views.changed();
    for (const change of changes) void this.emit('setting', change);
  }
  #onFact(key: string, fact: Fact): void {
    const [kind, id = ''] = key.split('/');
    if (kind === 'profile' && this.#people.update(BigInt(id))) void this.emit('status', this.person(BigInt(id)));
    if (kind === 'profile') this.views.changed();
    void this.emit('fact', fact);
  }
  async #onGroupStored(news: Extract<News, { kind: 'group' }>): Promise<void> {
    const { conversation, group: stored, requesters, isBacklog = false } = news;
    if (!stored && !this.#conversations.has(conversation)) return;
    const group = this.#conversation(conversation) as Group;
    group.update({ group: stored });
    await this.learn([...requesters, stored?.invitation?.by ?? '0'].map(BigInt));
    void this.emit('groupInfo', group);
    for (const user of requesters)
      void this.emit('joinRequest', { group, person: this.person(BigInt(user)), isBacklog });
  }
  async #onErased(erasures: Erasure[]): Promise<void> {
    await this.#refreshing; // Listeners must see which messages are hidden.
    for (const [i, erasure] of erasures.entries()) {
      // Clearing a long chat must not freeze the page.
      if (i % 1_000 === 999) await new Promise((resolve) => setTimeout(resolve));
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
  // Another tab now holds the device, so its in-memory state has to be rebuilt.
  async #onMoved(): Promise<void> {
    this.#calls.onMoved(this.conversations).catch(() => this.#calls.stop()); // An older tab has no calls.
    const inherited = this.#outbox.onMoved();
    const [backlog, overview] = [this.ask('notShown'), this.ask('overview')];
    this.#inBackground(backlog.then((all) => all.forEach((one) => this.#hear({ kind: 'event', ...one }))));
    this.ask('facts').then(
      (all) => this.facts.replaceAll(all),
      () => undefined,
    ); // An older tab has none.
    const state = await overview;
    this.deviceNumber = state.device;
    this.#actions.replaceRefusals(state.refusals ?? []);
    this.#hear({ kind: 'connection', ...connectionOf(state) });
    this.#outbox.settleSent(inherited, state.sending);
    this.#onClock(state.serverAheadMs ?? 0);
    if (state.quiet) this.#quiet.update(state.quiet);
    if (state.settings) this.#onSettings(state.settings);
    this.#take(state);
    if (this.#watched.length > 0) await this.ask('watch', this.#watched);
  }
  async #startInbox(skipsHistory = false): Promise<void> {
    const loginTimeMs = skipsHistory ? this.ask('loginTimeMs') : Promise.resolve(0);
    this.#inBackground(loginTimeMs);
    this.#inbox.start(await loginTimeMs.catch(() => 0));
  }

  // -------------------------------------------------------------------------------------------------------- failures

  #inBackground(task: Promise<unknown>): void {
    task.catch((error: unknown) => {
      if (!this.lifetime.isOver) this.report(asError(error));
    });
  }
  #onFailed(message: Message, why: ChasquiError): void {
    this.#actions.onMessageFailed(message, why);
    const isObserved = message.isObserved || (this.hasListener('receipt') && !this.hasListener('error'));
    message.fail(why);
    if (!message.isRemark) this.ticked(message);
    if (!isObserved && why.code !== 'CANCELLED') this.report(why);
  }
  // `cause` is missing if the tab that holds the store runs an older version.
  #onEnded({ reason, code, cause = 'other' }: Ended): void {
    if (this.lifetime.isOver) return;
    const why = (cause === 'totp-setup' ? totpSetupError() : new ChasquiError(code, reason)).during('session');
    this.#ended = { reason, code, cause };
    this.#stop(why);
    this.#emitEnded();
    setTimeout(() => {
      if (!this.#isEndObserved) this.report(why);
    });
  }
  #emitEnded(): void {
    if (!this.#ended || !this.hasListener('ended')) return;
    this.#isEndObserved = true;
    this.emitFinal('ended', this.#ended);
  }
  #stop(why: ChasquiError): void {
    this.#connection = { isOnline: false, isSynced: false, trouble: why.message };
    this.#listening.abort();
    this.#inbox.stop();
    this.#streams.stop();
    this.#calls.stop();
    this.facts.checkSoon(); // stops its timer, because the account is now offline
    this.lifetime.end(why);
  }

  // ---------------------------------------------------------------------------------------------------------- events

  #emitFor(name: InboxEvent, message: Message): Promise<void> {
    if (name !== 'group') return this.emit(name, message);
    const { conversation, from, content } = message;
    const what = content.kind === 'change' ? content.what : 'unknown';
    return this.emit(name, { group: conversation as Group, by: from, what, change: message });
  }
  #tellUpdate(conversation: Conversation, number: number): void {
    const message = conversation.messages.get(number);
    if (!message) return;
    message.changed();
    void this.emit('update', message);
  }
}

guard(Account.prototype, accountMethods);
guard(Account, accountStatics);
