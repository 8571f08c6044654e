// Over 400 lines because all that can be asked of a device has its place here.
//
// An account's device at work, for whoever holds its store: client core, transport, names and files in one place.
import { settingsOf } from '../accounts/anonymous_api.js';
import { Backfill } from './backfill.js';
import { idBytes, isGroup, otherOf, toHex } from '../base/bytes.js';
import { CallSteps } from '../calls/call_steps.js';
import { applyToChatFacts, chatFactsOf, rewindChatFacts } from '../chat/chat_facts.js';
import { ChatWriter } from '../chat/chat_writer.js';
import { pictureId, shownBy } from '../chat/contents.js';
import type { Core } from './core.js';
import { asError, ChasquiError, closedError, totpSetupError } from '../base/error.js';
import { FactStore } from '../accounts/fact_store.js';
import { ErrorDetails_Reason, type GroupDescription, type Search, type SearchPage } from '../gen/proto/client_pb.js';
import type { Happening, NamesAsked } from '../gen/web/core/web_pb.js';
import { GroupStore } from '../groups/group_store.js';
import { HistoryReader } from './history_reader.js';
import { HttpApi } from '../net/http_api.js';
import { postOnce, postToAny, sendRequest, type HttpRequest } from '../net/http_request.js';
import { logOutGuest, noteSubscription } from '../identity/subscribers.js';
import { Incoming } from './incoming.js';
import { keepAccepted } from './accepted_messages.js';
import { linkOfDevice, secretBytes, type StoreOptions } from '../accounts/login.js';
import { Names } from '../people/names.js';
import type {
  EndCause,
  Erasure,
  Found,
  KeptEvents,
  News,
  Operations,
  Overview,
  OwnDevice,
  Place,
  Position,
  SearchResult,
  Shown,
  StoredRefusal,
} from './news.js';
import { bodyOf, endOf, newsOf } from './news_of.js';
import { keyOf, Outgoing } from './outgoing.js';
import { normalizeTotp } from '../base/pasted.js';
import type { Holder, Login, Platform, Store } from '../platform.js';
import { quietOf } from '../push/quiet.js';
import { nicknameSetting, settingEntries } from '../accounts/setting.js';
import { privacyOf } from '../accounts/privacy.js';
import { RefusalStore } from '../chat/refusal_store.js';
import { searchDevice } from '../search/device_search.js';
import { expectResponse, type RequestBody, type ResponseBody } from './requests.js';
import { Backoff, isTransient, isTransientOrRateLimited, transferRetryMs } from '../net/retry.js';
import { parseServers } from '../net/servers.js';
import { Transport, type Hooks } from './transport.js';
import { authorization } from '../net/authorization.js';
import { linkTo } from '../files/uploads.js';

const mentionsMax = 50;
const pushPath = '/v1/me/push';
const pageRequests = ['history', 'describeGroup', 'askMarks', 'askReceipts'];
const recentEvents = 64; // see client::Config
const usualHistoryBytes = 200_000_000;
const clockDriftMsMax = 250;
const searchRetryMs = 4_000; // An incomplete result is better than a long wait.

export class Device implements Operations, Holder {
  readonly #core: Core;
  readonly #platform: Platform;
  readonly #store: Store;
  readonly #transport: Transport;
  readonly #facts: FactStore;
  readonly #refusals: RefusalStore;
  readonly #names: Names;
  readonly #outgoing: Outgoing;
  readonly #callSteps: CallSteps;
  #login: Login;
  #savingLogin = Promise.resolve();
  #retiring: Promise<void> | undefined;
  #mayConnect = false;
  #isOnline = false;
  #isSynced = false;
  #lastSettingKey = Promise.resolve('');
  #ended: ChasquiError | undefined;
  #hearers: ((news: News) => void)[] = [];
  #offline: (() => void)[] = []; // waiting for the connection
  readonly #groups = new Map<string, Promise<GroupDescription>>(); // as of this connection
  readonly #incoming: Incoming;
  readonly #backfill: Backfill | undefined;
  readonly #reader: HistoryReader;
  readonly #isRecentFirst: boolean;
  readonly #groupStore: GroupStore;
  readonly #chats: ChatWriter;
  #endCause: EndCause = 'other';
  #serverAheadMs = 0; // as the listeners know it
  #unsynced: (() => void)[] = []; // waiting for the sync
  #logouts: (() => void)[] = []; // waiting for the device to end
  #renewals: (() => void)[] = []; // waiting for a new secret

  private constructor(core: Core, platform: Platform, store: Store, login: Login, options: StoreOptions) {
    const { recentFirst = false, historyBytesMax = usualHistoryBytes } = options;
    this.#isRecentFirst = recentFirst;
    this.#core = core;
    this.#platform = platform;
    this.#store = store;
    this.#login = login;
    const hooks: Hooks = {
      hear: (happening) => {
        this.#hear(happening);
      },
      diagnosed: () => {
        this.#tellConnection(this.#isOnline, this.#isSynced);
      },
      failed: (why, cause) => {
        this.#end(why, cause);
      },
    };
    this.#transport = new Transport(core, platform, store, login, hooks, recentFirst ? recentEvents : 0);
    if (store.archive) {
      store.archive.serverTimeMs = () => Date.now() + this.#transport.serverAheadMs;
      store.archive.untrustedForMs = () => this.#transport.untrustedForMs;
      this.#backfill = new Backfill(store.archive, this.#transport, this.#tell.bind(this), historyBytesMax);
    }
    this.#reader = new HistoryReader(store.archive, {
      connection: () => ({ isOnline: this.#isOnline, isSynced: this.#isSynced }),
      history: (page) => this.history(page),
      search: async (value) => expectResponse(await this.request({ case: 'search', value }), 'search'),
    });
    this.#incoming = new Incoming(store, this.#transport, () => this.#login, this.#tell.bind(this));
    this.#groupStore = new GroupStore(store, this.#transport, (news) => this.#tell(news));
    this.#groupStore.onFetched = (group, found) => {
      if (found) this.#incoming.saveGroup(group, { title: found.title, picture: pictureId(found.picture) });
      else this.#findFormerTitle(group).catch(() => undefined); // The group then has no name.
    };
    this.#chats = new ChatWriter({
      transport: this.#transport,
      incoming: this.#incoming,
      tell: (news) => this.#tell(news),
      history: (page) => this.history(page),
      isOnline: () => this.#isOnline,
    });
    this.#facts = new FactStore(store, (key) => this.#fetchFact(key), this.#tell.bind(this));
    this.#refusals = new RefusalStore(store, this.#tell.bind(this));
    this.#names = new Names(core, this.#facts, login, async (value) => {
      return bodyOf(await this.#asked({ case: 'lookUp', value }), 'profile').value;
    });
    this.#outgoing = new Outgoing({
      core,
      store,
      transport: this.#transport,
      names: this.#names,
      restores: this.#incoming.restores,
      login: () => this.#login,
      isOnline: () => this.#isOnline,
      tell: (news) => {
        this.#tell(news);
      },
      history: (page) => this.history(page),
      refuse: (refusal) => this.#refuse(refusal),
      verifyLogin: () => this.#verifyLogin(),
    });
    this.#callSteps = new CallSteps(this.#outgoing, this.#transport);
  }

  static async open(
    core: Core,
    platform: Platform,
    store: Store,
    login: Login,
    options: StoreOptions & { staysOffline?: boolean },
  ): Promise<Device> {
    const device = new Device(core, platform, store, login, options);
    await device.#facts.load();
    await device.#names.migrate(store);
    await device.#refusals.load();
    await device.#outgoing.load();
    await device.#incoming.load();
    device.#backfill?.load();
    await device.#groupStore.load(device.#incoming.coreStates());
    if (login.name !== undefined) {
      device.#names.update(BigInt(login.user), { name: login.name, isGuest: true });
      await device.#facts.save();
      await device.#saveLogin({ name: undefined });
    }
    if (options.staysOffline) return device;
    device.#mayConnect = true;
    device.#transport.start();
    device.#revokeReplacedDevice().catch(() => undefined); // The next run tries again.
    return device;
  }
  // Otherwise, expired logins would fill the account's device limit.
  async #revokeReplacedDevice(): Promise<void> {
    const { replacedDevice, push, application } = this.#login;
    if (replacedDevice === undefined && !push) return;
    if (push && application) {
      await this.#online();
      const subscribe = (): Promise<unknown> => this.http({ method: 'PUT', path: pushPath, body: push });
      // The push service or the server's settings may refuse the subscription by now.
      await new Backoff(transferRetryMs, undefined, isTransientOrRateLimited).run(subscribe).catch(() => undefined);
    }
    if (replacedDevice === undefined) return;
    await this.endDevice(replacedDevice);
    await this.#saveLogin({ replacedDevice: undefined });
  }

  async ask(name: string, args: unknown): Promise<unknown> {
    const operations = this as unknown as Record<string, ((args: unknown) => Promise<unknown>) | undefined>;
    return operations[name]?.call(this, args) ?? Promise.reject(new ChasquiError('UNIMPLEMENTED', name));
  }
  listen(hear: (news: unknown) => void): void {
    this.#hearers.push(hear);
  }
  close(): Promise<void> {
    this.#hearers = [];
    return this.retire();
  }
  // Like close(), but the listeners still get the last responses, and then `ended`.
  retire(): Promise<void> {
    return (this.#retiring ??= this.#retire());
  }
  async #retire(): Promise<void> {
    this.#end(closedError(), 'other');
    await this.#outgoing.close();
    await this.#incoming.settled();
    await this.#transport.stop();
    await this.#incoming.settled(); // The last journal write may have released more events.
    await this.#savingLogin;
    await this.#facts.close();
    await this.#refusals.settled();
    await this.#groupStore.close();
    await this.#store.close();
  }

  get login(): Login {
    return this.#login;
  }
  get serverTimeMs(): number {
    return Date.now() + this.#transport.serverAheadMs;
  }
  get hasUnsent(): boolean {
    return this.#outgoing.all.length > 0;
  }
  endWith(why: ChasquiError, cause: EndCause): void {
    this.#transport.fail(why, cause);
  }

  #tell(news: News): void {
    const { serverAheadMs } = this.#transport;
    if (Math.abs(serverAheadMs - this.#serverAheadMs) > clockDriftMsMax) {
      this.#serverAheadMs = serverAheadMs;
      this.#tell({ kind: 'clock', serverAheadMs });
    }
    for (const hear of this.#hearers) hear(news);
  }
  #end(why: ChasquiError, cause: EndCause): void {
    if (this.#ended) return;
    this.#ended = why;
    this.#endCause = cause;
    this.#isOnline = this.#isSynced = false;
    this.#outgoing.stopUploads();
    this.#backfill?.stop();
    this.#groupStore.pause();
    this.#transport.rejectRequests(why);
    this.#tell({ kind: 'ended', code: why.code, reason: why.message, cause });
    for (const waiting of [this.#offline, this.#unsynced, this.#logouts, this.#renewals])
      for (const wake of waiting.splice(0)) wake();
  }
  async #online(): Promise<void> {
    if (!this.#ended && !this.#isOnline) await new Promise<void>((resolve) => this.#offline.push(resolve));
    if (this.#ended) throw this.#ended;
  }
  async #synced(): Promise<void> {
    if (!this.#ended && !this.#isSynced) await new Promise<void>((resolve) => this.#unsynced.push(resolve));
    if (this.#ended) throw this.#ended;
  }
  async #verifyLogin(): Promise<void> {
    this.#transport.reconnect();
    if (!this.#ended) await new Promise<void>((resolve) => this.#offline.push(resolve));
  }
  #tellConnection(isOnline: boolean, isSynced: boolean): void {
    this.#transport.servers.http.line.see(isOnline);
    this.#isOnline = isOnline;
    this.#isSynced = isSynced;
    const { trouble, isWebSocketBlocked } = this.#transport;
    this.#tell({ kind: 'connection', isOnline, isSynced, trouble, isWebSocketBlocked });
  }

  // ------------------------------------------------------------------------------------------------ what the core says

  #hear(happening: Happening): void {
    const { body } = happening;
    switch (body.case) {
      case 'connected': {
        this.#groups.clear();
        this.#store.archive?.expire();
        this.#facts.onConnected();
        this.#groupStore.onConnected(body.value);
        this.#tellConnection(true, false);
        for (const go of this.#offline.splice(0)) go();
        return;
      }
      case 'disconnected':
        this.#groupStore.pause();
        this.#tellConnection(false, false);
        return;
      case 'eraseBeforeMs':
        this.#incoming.setCutoff(Number(body.value));
        return;
      case 'synced': {
        this.#incoming.applyRetention();
        const conversations = this.#incoming.coreStates();
        this.#tell({ kind: 'synced', conversations });
        this.#groupStore.onSynced(conversations);
        this.#backfill?.onSynced();
        this.#tellConnection(true, true);
        for (const go of this.#unsynced.splice(0)) go();
        return;
      }
      case 'rewound': {
        const [id, last] = [toHex(body.value.conversation), Number(body.value.first) - 1];
        if (last === 0 && !isGroup(id)) this.#names.forget(otherOf(id, BigInt(this.#login.user)));
        rewindChatFacts(this.#facts, id, last);
        this.#outgoing.rewind(id, last);
        this.#reader.onRewind();
        this.#groupStore.onRewind(id, last);
        this.#incoming.rewind(id, last, Number(body.value.last) - last);
        return;
      }
      case 'received': {
        const { event } = body.value;
        const conversation = toHex(body.value.conversation);
        if (event) this.#names.onReceived(event.sender);
        if (event) applyToChatFacts(this.#facts, conversation, event);
        if (event?.body.case === 'change') this.#onGroupChange(conversation, event.seq, false);
        if (event) this.#incoming.add(conversation, event);
        return;
      }
      case 'skip': {
        const { conversation = new Uint8Array(), last = 0n } = body.value.range ?? {};
        const id = toHex(conversation);
        this.#facts.invalidate(`chat/${id}`);
        this.#groups.delete(id);
        this.#groupStore.onSkip(id, Number(last));
        this.#backfill?.onSkip(body.value);
        return;
      }
      case 'backfilled':
        this.#backfill?.onPage(body.value);
        this.#incoming.applyRetentionTo(body.value.events);
        return;
      case 'sendAccepted': {
        const { conversation, outboxSeq, seq, timeMs, recipientIsSuspended } = body.value;
        const place = { conversation: toHex(conversation), outboxSeq: Number(outboxSeq) };
        if (!isGroup(place.conversation)) this.#names.onAccepted(this.#otherIn(conversation), recipientIsSuspended);
        this.#refusals.remove(keyOf(place)).catch(() => undefined); // A crash may have repeated a refused message.
        const payload = this.#outgoing.accepted(place, Number(seq), Number(timeMs), recipientIsSuspended);
        if (payload?.content.case === 'change') this.#onGroupChange(place.conversation, seq, true);
        if (payload && this.#store.archive) {
          const fields = { seq, timeMs, outboxSeq, sender: BigInt(this.#login.user), device: this.#login.device };
          keepAccepted(this.#store.archive, place.conversation, fields, payload);
        }
        return;
      }
      case 'sendRefused':
        if (body.value.refusal === ErrorDetails_Reason.ACCOUNT_DELETED)
          this.#names.update(this.#otherIn(body.value.conversation), { pictureId: '', status: 'deleted' });
        this.#outgoing.refused(body.value, happening.status);
        this.#callSteps.onRefused({
          conversation: toHex(body.value.conversation),
          outboxSeq: Number(body.value.outboxSeq),
        });
        return;
      case 'call': {
        const { what } = body.value;
        if (what.case === 'send') this.#callSteps.send(body.value, what.value, toHex(this.#platform.random(16)));
        else this.#tell({ kind: 'call', update: body.value });
        return;
      }
      case 'ended':
        this.#end(...endOf(body.value, this.#login.guestMode !== undefined));
        return;
      case 'deviceChanged': {
        this.#saveLogin({ device: body.value.device, secret: toHex(body.value.secret) }).then(
          () => this.#renewals.splice(0).forEach((wake) => wake()),
          (error: unknown) => this.#transport.fail(asError(error), 'storage'),
        );
        return;
      }
      case 'namesAsked':
        void this.#name(body.value);
        return;
      case 'fileWanted':
        this.#outgoing.bring(body.value);
        return;
      default: {
        const news = newsOf(happening);
        if (news?.kind === 'marks') this.#incoming.saveMarks(news);
        if (news?.kind === 'hidden') this.#incoming.eraseHidden(news.conversation);
        if (news?.kind === 'chat' && news.refusal) {
          const id = (news.refusal.id = toHex(this.#platform.random(16)));
          const error = { code: news.refusal.code, message: news.refusal.reason };
          this.#refuse({ id, action: news.refusal.action, conversation: news.conversation, error });
          if (news.refusal.action === 'hide') this.#tell({ kind: 'hidden', conversation: news.conversation });
        }
        if (!news) return;
        this.#tell(news);
        this.#groupStore.onNews(news);
      }
    }
  }
  #otherIn(conversation: Uint8Array): bigint {
    return otherOf(toHex(conversation), BigInt(this.#login.user));
  }
  // The journal keeps the action until its refusal is on disk, so that a crash cannot lose both.
  #refuse(refusal: Omit<StoredRefusal, 'timeMs'>): void {
    this.#transport.persistAfter(this.#refusals.add({ ...refusal, timeMs: Date.now() }));
  }

  // To add a kind of fact, fetch it here and give it an accessor in facts.ts.
  async #fetchFact(key: string): Promise<unknown> {
    const [kind, id = ''] = key.split('/');
    if (kind === 'profile') return this.#names.fetch(BigInt(id));
    if (kind === 'chat')
      return chatFactsOf(await this.history({ conversation: id, afterSeq: 0, limit: 1, newest: true }));
    if (kind === 'privacy') return privacyOf(await this.setPrivacy({}));
    if (kind === 'devices') return this.#fetchDevices();
    await this.#online();
    const api = new HttpApi(this);
    if (kind === 'details') return api.me();
    if (kind === 'grants') return api.grants();
    if (kind === 'server') return settingsOf(this.#transport.servers);
    throw new ChasquiError('UNIMPLEMENTED', `the tab that holds the store does not know the fact "${key}": reload it`);
  }
  // Follows a request that may change the ways into the account. Even a failed one may have taken effect.
  #changesAccess<Result>(request: Promise<Result>): Promise<Result> {
    return request.finally(() => ['devices', 'details', 'grants'].forEach((key) => this.#facts.renew(key)));
  }
  // A former member gets no description, and the device may have skipped the event that has named the group.
  async #findFormerTitle(conversation: string): Promise<void> {
    const kept = this.#store.archive?.conversation(conversation);
    if (!kept?.gaps || kept.title !== undefined) return;
    const { events } = await this.history({ conversation, afterSeq: 0, limit: 200, newest: false });
    const title = events
      .flatMap(({ body }) => (body.case === 'change' ? (shownBy(body.value).title ?? []) : []))
      .at(-1);
    if (title === undefined) return;
    this.#incoming.saveGroup(conversation, { title });
    this.#tell({ kind: 'titled', conversation, title });
  }
  #onGroupChange(group: string, seq: bigint, isOwn: boolean): void {
    this.#groups.delete(group);
    this.#groupStore.onChange(group, Number(seq), isOwn);
  }

  // What was sent names people: who are they?
  async #name({ message, places }: NamesAsked): Promise<void> {
    if (!message) return;
    const conversation = toHex(message.conversation);
    const place = { conversation, outboxSeq: Number(message.outboxSeq) };
    const members = isGroup(conversation)
      ? await this.#described(conversation).then(
          (group) => new Set(group.members.map(({ user }) => user)),
          () => new Set<bigint>(),
        )
      : undefined;
    const users = await this.#names.named(places, members, mentionsMax);
    const everyoneIsMember = this.#names.isEveryoneAmong(places, users);
    this.#transport.tell({ case: 'name', value: { message, places, users, everyoneIsMember } });
    this.#outgoing.refresh(place);
  }

  // ------------------------------------------------------------------------------------------------------- operations

  async overview(): Promise<Overview> {
    const lastVisible = await this.#incoming.restores.read(() => this.#incoming.readLastVisible());
    const { user, device, handle, servers } = this.#login;
    return {
      user,
      device,
      handle,
      servers,
      isOnline: this.#isOnline,
      isSynced: this.#isSynced,
      trouble: this.#ended?.message ?? this.#transport.trouble,
      isWebSocketBlocked: this.#transport.isWebSocketBlocked,
      name: this.#names.stored(BigInt(user)).name,
      skipsHistory: this.#login.skipsHistory,
      application: this.#login.application,
      ended: this.#ended && { code: this.#ended.code, reason: this.#ended.message, cause: this.#endCause },
      conversations: this.#incoming
        .states(lastVisible)
        .map((state) => ({ ...state, group: this.#groupStore.get(state.conversation) })),
      restores: this.#incoming.restores.entries,
      quiet: quietOf(this.#transport.call({ case: 'quiet', value: {} }).quiet),
      settings: settingEntries(this.#transport.call({ case: 'settings', value: {} }).settings),
      serverAheadMs: this.#transport.serverAheadMs,
      refusals: this.#refusals.all,
      sending: this.#outgoing.all,
    };
  }

  send(message: Parameters<Operations['send']>[0]): Promise<Place> {
    return this.#ended ? Promise.reject(this.#ended) : this.#outgoing.send(message);
  }
  storedPlace(key: string): Promise<Place | undefined> {
    return this.#outgoing.storedPlace(key);
  }
  giveUp(place: Place): Promise<boolean> {
    return Promise.resolve(this.#outgoing.giveUp(place));
  }
  shown(upTo: Position): Promise<void> {
    this.#incoming.markHandled(upTo.conversation, this.#incoming.restores.clamp(upTo));
    return Promise.resolve();
  }
  notShown(): ReturnType<Operations['notShown']> {
    return Promise.resolve(this.#incoming.unhandled());
  }
  pendingErasures(): Promise<Erasure[]> {
    return this.#store.archive?.pendingErasures() ?? Promise.resolve([]);
  }
  confirmErasure(erasure: Erasure): Promise<void> {
    this.#store.archive?.confirmErasure(erasure);
    return Promise.resolve();
  }
  confirmRestore(generation: number): Promise<void> {
    return this.#incoming.restores.markHandled(generation);
  }
  facts(): ReturnType<Operations['facts']> {
    return Promise.resolve(this.#facts.all);
  }
  readFact(key: string): Promise<unknown> {
    return this.#facts.refresh(key);
  }
  revalidate(wanted: Parameters<Operations['revalidate']>[0]): Promise<void> {
    if (this.#isOnline) this.#facts.revalidate(wanted);
    return Promise.resolve();
  }
  addRefusal(refusal: StoredRefusal): Promise<void> {
    return this.#ended ? Promise.reject(this.#ended) : this.#refusals.add(refusal);
  }
  dismissRefusal(id: string): Promise<void> {
    return this.#ended ? Promise.reject(this.#ended) : this.#refusals.remove(id);
  }
  markRead(upTo: Position): Promise<void> {
    const seq = BigInt(this.#incoming.restores.clamp(upTo));
    this.#transport.call({ case: 'markRead', value: { conversation: idBytes(upTo.conversation), seq } });
    return Promise.resolve();
  }
  hide(range: Parameters<Operations['hide']>[0]): Promise<void> {
    return this.#chats.hide(range);
  }
  changeChat(request: Parameters<Operations['changeChat']>[0]): Promise<void> {
    return this.#ended ? Promise.reject(this.#ended) : this.#chats.change(request);
  }
  clearChat(request: Parameters<Operations['clearChat']>[0]): Promise<void> {
    return this.#ended ? Promise.reject(this.#ended) : this.#chats.clear(request);
  }
  type({ conversation, isOver }: { conversation: string; isOver: boolean }): Promise<void> {
    this.#transport.call({ case: 'type', value: { conversation: idBytes(conversation), isOver } });
    return Promise.resolve();
  }
  call(value: Parameters<Operations['call']>[0]): Promise<bigint> {
    if (this.#ended) return Promise.reject(this.#ended);
    const updates = this.#transport
      .call({ case: 'call', value })
      .happenings.flatMap(({ body }) => (body.case === 'call' ? [body.value] : []));
    return Promise.resolve(updates.find(({ what }) => what.case === 'state' && what.value.isOutgoing)?.id ?? 0n);
  }
  watch(users: bigint[]): Promise<void> {
    this.#transport.call({ case: 'watch', value: { users } });
    return Promise.resolve();
  }

  async history({
    conversation,
    afterSeq,
    limit,
    newest,
  }: Parameters<Operations['history']>[0]): ReturnType<Operations['history']> {
    const ask = { conversation: idBytes(conversation), afterSeq: BigInt(afterSeq), limit, newest };
    return bodyOf(await this.#asked({ case: 'history', value: ask }), 'history').value;
  }
  kept(stretch: Parameters<Operations['kept']>[0]): Promise<KeptEvents | undefined> {
    const isSyncing = this.#isOnline && !this.#isSynced && !stretch.isReceived;
    const isLacking = !this.#store.archive || (isSyncing && !this.#isRecentFirst);
    if (isLacking && !stretch.needsRemarks) return Promise.resolve(undefined);
    // A whole page means that the user has opened the conversation.
    if (stretch.limit > 1) this.#transport.tell({ case: 'prefer', value: idBytes(stretch.conversation) });
    return this.#reader.read(stretch);
  }
  readMark(conversation: string): Promise<number | undefined> {
    if (!this.#isRecentFirst) return Promise.resolve(undefined);
    const { conversations } = this.#transport.call({ case: 'state', value: {} });
    return Promise.resolve(
      Number(conversations.find((one) => toHex(one.conversation) === conversation)?.readMark ?? 0n),
    );
  }
  findMessages(what: Parameters<Operations['search']>[0]): Promise<SearchResult> {
    const host = {
      archive: this.#store.archive,
      user: this.#login.user,
      connection: () => ({ isOnline: this.#isOnline, isSynced: this.#isSynced }),
      until: (state: string) => (state === 'synced' ? this.#synced() : this.#online()),
      conversations: () => this.#incoming.coreStates(),
      people: () => this.#namedPeople(),
      ask: (search: Search) => this.#askSearch(search),
    };
    return searchDevice(host, what);
  }
  // Unlike #asked(), this does not wait for a connection.
  #askSearch(value: Search): Promise<SearchPage> {
    return new Backoff(searchRetryMs, undefined, isTransientOrRateLimited).run(async () => {
      if (!this.#isOnline) throw new ChasquiError('CANCELLED', 'the connection was lost during the search');
      const answer = await this.#transport.ask({ case: 'request', value: { body: { case: 'search', value } } });
      return expectResponse(bodyOf(answer, 'response').value.body, 'search');
    });
  }
  #namedPeople(): { id: string; name: string }[] {
    const settings = settingEntries(this.#transport.tell({ case: 'settings', value: {} })?.settings);
    const nicknames = settings.filter(({ name }) => name === nicknameSetting);
    return [...this.#names.all(), ...nicknames.map(({ key, value }) => ({ id: key, name: value }))];
  }
  async search(what: Parameters<Operations['search']>[0]): Promise<Found[]> {
    return (await this.findMessages({ ...what, isLocal: true })).found;
  }
  searchPage(what: Parameters<Operations['search']>[0]): Promise<Found[]> {
    return this.search(what);
  }
  async receipts({ conversation, seq }: { conversation: string; seq: number }): ReturnType<Operations['receipts']> {
    const place = { conversation: idBytes(conversation), seq: BigInt(seq) };
    return bodyOf(await this.#asked({ case: 'askReceipts', value: place }), 'receipts').value;
  }
  async marks(conversation: string): ReturnType<Operations['marks']> {
    return bodyOf(await this.#asked({ case: 'askMarks', value: idBytes(conversation) }), 'marks').value;
  }
  describe(group: string): Promise<GroupDescription> {
    if (this.#isOnline) this.#groups.delete(group);
    return this.#described(group);
  }
  #described(group: string): Promise<GroupDescription> {
    let described = this.#groups.get(group);
    if (!described) {
      const response = this.#asked({ case: 'describeGroup', value: idBytes(group) }).then(
        (answer) => bodyOf(answer, 'group').value,
      );
      described = this.#groupStore.observe(group, response);
      described.catch(() => this.#groups.delete(group));
      this.#groups.set(group, described);
    }
    return described;
  }
  keepLink(link: Parameters<Operations['keepLink']>[0]): Promise<void> {
    return this.#groupStore.keepLink(link);
  }
  // Asked again if the connection breaks before the answer. The reads that count as pages are also repeated if they are
  // rate-limited, because that limit refills within moments, and the device's own sync often exhausts it.
  async #asked(what: Parameters<Transport['ask']>[0]): Promise<Happening> {
    const isScan =
      what.case === 'request' && what.value.body?.case === 'search' && what.value.body.value.about !== undefined;
    const isPage = pageRequests.includes(what.case) || (what.case === 'lookUp' && !what.value.handle) || isScan;
    const backoff = new Backoff(Infinity, undefined, isPage ? isTransientOrRateLimited : isTransient);
    for (;;) {
      await this.#online();
      try {
        return await this.#transport.ask(what);
      } catch (error) {
        if (this.#ended) throw this.#ended;
        await backoff.wait(error);
      }
    }
  }

  drawGroup(): Promise<string> {
    return Promise.resolve(toHex(this.#transport.call({ case: 'drawGroup', value: {} }).group));
  }
  async setGate({ user, gate }: Parameters<Operations['setGate']>[0]): ReturnType<Operations['setGate']> {
    return bodyOf(await this.#asked({ case: 'setGate', value: { user, gate } }), 'gate').value.gate;
  }
  async setPrivacy(set: Parameters<Operations['setPrivacy']>[0]): ReturnType<Operations['setPrivacy']> {
    const { value } = bodyOf(await this.#asked({ case: 'setPrivacy', value: set }), 'privacy');
    if (Object.keys(set).length > 0) this.#facts.set('privacy', privacyOf(value));
    return value;
  }
  user(handle: string): Promise<bigint> {
    return this.#names.user(handle);
  }
  knownUser(handle: string): Promise<bigint | undefined> {
    const folded = this.#core.foldHandle(handle);
    return Promise.resolve(folded === undefined ? undefined : this.#names.known(folded));
  }
  meet(people: Parameters<Operations['meet']>[0]): Promise<void> {
    for (const person of people) this.#names.meet(person);
    return Promise.resolve();
  }
  person(user: bigint): ReturnType<Operations['person']> {
    return this.#names.person(user);
  }
  profile(user: bigint): Promise<Shown> {
    return this.#names.withPicture(user);
  }
  async setProfile(set: Parameters<Operations['setProfile']>[0]): Promise<void> {
    const { name, pictureHash } = expectResponse(await this.request({ case: 'setProfile', value: set }), 'profileSet');
    this.#names.update(BigInt(this.#login.user), { name, pictureId: pictureId(pictureHash) });
  }
  // A change must not overtake an earlier one whose username is still being looked up. The core does the retries.
  async setSetting({ name, key, value }: Parameters<Operations['setSetting']>[0]): Promise<void> {
    const resolved = this.#lastSettingKey.then(async () =>
      typeof key === 'string' ? key : String(await this.user(key.handle)),
    );
    this.#lastSettingKey = resolved.catch(() => '');
    await this.request({ case: 'setSetting', value: { setting: { name, key: await resolved, value } } });
  }
  async useServers(servers: string[]): Promise<void> {
    const all = parseServers(servers);
    if (all.join() === this.#login.servers.join()) return;
    this.#transport.servers.replace(all);
    await this.#saveLogin({ servers: all });
  }
  async request(body: RequestBody): Promise<ResponseBody> {
    return bodyOf(await this.#asked({ case: 'request', value: { body } }), 'response').value.body;
  }
  async http(request: HttpRequest): Promise<unknown> {
    try {
      const response = sendRequest(this.#transport.servers, request, authorization(this.#login));
      if (this.#login.application && request.path === pushPath && ['PUT', 'DELETE'].includes(request.method)) {
        await response;
        await this.#saveLogin({ push: request.method === 'PUT' ? request.body : undefined });
        await noteSubscription(this.#login);
      }
      return await (request.method !== 'GET' && /^\/v1\/me\/(grants|identity|totp)/.test(request.path)
        ? this.#changesAccess(response)
        : response);
    } catch (error) {
      // The next Hello would be refused too, unless the server requires TOTP only for administration.
      if (asError(error).reason === 'TOTP_SETUP_REQUIRED' && !request.path.startsWith('/v1/admin/'))
        this.#transport.fail(totpSetupError(), 'totp-setup');
      throw error;
    }
  }
  async devices(): Promise<OwnDevice[]> {
    return (await this.#facts.read<OwnDevice[]>('devices')).map((device) => ({ ...device }));
  }
  async #fetchDevices(): Promise<OwnDevice[]> {
    const { devices } = expectResponse(await this.request({ case: 'askDevices', value: {} }), 'devices');
    return devices.map(({ device, name, createdMs, lastSeenMs, network, isOnline, linkExpiresMs, fromLink }) => ({
      number: device,
      name,
      since: new Date(Number(createdMs)),
      lastSeen: new Date(Number(lastSeenMs)),
      network,
      isOnline,
      isThis: device === this.#login.device,
      ...(linkExpiresMs !== 0n && { linkExpires: new Date(Number(linkExpiresMs)) }),
      ...(fromLink !== 0 && { fromLink }),
    }));
  }
  async loginTimeMs(): Promise<number> {
    if (this.#login.timeMs !== undefined) return this.#login.timeMs;
    const timeMs = (await this.devices()).find(({ isThis }) => isThis)?.since.getTime() ?? 0;
    await this.#saveLogin({ timeMs });
    return timeMs;
  }
  // Writes are serialized, because a folder store uses one temporary file for them.
  #saveLogin(change: Partial<Login>): Promise<void> {
    this.#login = { ...this.#login, ...change };
    const saved = this.#savingLogin.then(() => this.#store.saveLogin(this.#login));
    this.#savingLogin = saved.catch(() => undefined);
    return saved;
  }
  async nameDevice({ number, name }: Parameters<Operations['nameDevice']>[0]): Promise<void> {
    await this.#changesAccess(this.request({ case: 'nameDevice', value: { device: number, name } }));
  }
  async endDevice(number: number): Promise<void> {
    await this.#changesAccess(this.request({ case: 'endDevice', value: { device: number } }));
  }
  async addDevice({ name, linkS }: Parameters<Operations['addDevice']>[0]): ReturnType<Operations['addDevice']> {
    const secret = this.#platform.random(secretBytes);
    const value = { secretHash: this.#core.hashOf(secret), name, linkS };
    const added = expectResponse(await this.#changesAccess(this.request({ case: 'addDevice', value })), 'deviceAdded');
    const { user, handle } = this.#login;
    const link = linkOfDevice(this.#transport.servers.current, { handle, user, device: added.device, secret });
    return { number: added.device, link, linkS: added.linkS };
  }
  async takeNewSecret(name: string): Promise<void> {
    await this.#online();
    // A server of an older version does not know of names that change.
    await this.nameDevice({ number: this.#login.device, name }).catch(() => undefined);
    if (this.#ended) throw this.#ended;
    this.#transport.call({ case: 'takeNewSecret', value: {} });
    await new Promise<void>((resolve) => this.#renewals.push(resolve));
    await this.#online();
  }
  async changePassword(to: Parameters<Operations['changePassword']>[0]): Promise<void> {
    const change = postOnce(this.#transport.servers, '/v1/password', {
      handle: this.#login.handle,
      password: to.password,
      new_password: to.newPassword,
      totp: normalizeTotp(to.totp),
      ...(to.endsOthers ? { keeps_device: this.#login.device } : {}),
    });
    await this.#changesAccess(change);
  }
  async deleteAccount({ password, isTrial, totp }: Parameters<Operations['deleteAccount']>[0]): Promise<void> {
    const by = { handle: this.#login.handle, password, is_trial: isTrial, totp: normalizeTotp(totp) };
    await (isTrial ? postToAny : postOnce)(this.#transport.servers, '/v1/deletion', by);
  }
  async link({ conversation, seq, hash, direct, failedUrl }: Parameters<Operations['link']>[0]): Promise<string> {
    const { http } = this.#transport.servers;
    if (failedUrl) http.leave(new URL(failedUrl).origin);
    return linkTo(http, this.#login, conversation, BigInt(seq), hash, direct);
  }
  async bring({ conversation, file }: { conversation: string; file: Blob }): Promise<Uint8Array> {
    await this.#online();
    return this.#outgoing.bringAlone(conversation, file);
  }
  async setSuspended(isSuspended: boolean): Promise<void> {
    if (this.#ended || !this.#mayConnect) return;
    if (!isSuspended) return this.#transport.start();
    this.#transport.suspend();
    await Promise.all([this.#store.archive?.settled(), this.#transport.persisted()]);
  }
  checkConnection(): Promise<void> {
    this.#transport.tell({ case: 'checkConnection', value: {} });
    return Promise.resolve();
  }
  // Resolves once the server has said so: the device is out for good.
  async logOut(): Promise<void> {
    if (this.#login.guestMode) {
      const error = new ChasquiError('UNAUTHENTICATED', 'this device has been logged out: log in again');
      return logOutGuest(this.#login).finally(() => this.endWith(error, 'revoked'));
    }
    if (!this.#ended) {
      this.#transport.start(); // Only the server can revoke the login, so this ends a suspension.
      this.#transport.call({ case: 'logOut', value: {} });
      await new Promise<void>((resolve) => this.#logouts.push(resolve));
    }
    if (this.#ended && this.#ended.code !== 'UNAUTHENTICATED') throw this.#ended;
  }
}
