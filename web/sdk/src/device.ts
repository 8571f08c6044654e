// Over 400 lines because all that can be asked of a device has its place here.
//
// An account's device at work, for whoever holds its store: client core, transport, names and files in one place.
import { idBytes, isGroup, otherOf, toHex } from './bytes.js';
import { ChatWriter } from './chat_writer.js';
import { pictureId } from './contents.js';
import type { Core } from './core.js';
import { asError, ChasquiError, closedError, totpSetupError } from './error.js';
import type { GroupDescription } from './gen/proto/client_pb.js';
import type { Happening, NamesAsked } from './gen/web/core/web_pb.js';
import { GroupStore } from './group_store.js';
import { sendRequest, type HttpRequest } from './http_request.js';
import { Incoming } from './incoming.js';
import { linkOfDevice, secretBytes } from './login.js';
import { Names } from './names.js';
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
  Shown,
} from './news.js';
import { bodyOf, endOf, newsOf } from './news_of.js';
import { Outgoing } from './outgoing.js';
import { normalizeTotp } from './pasted.js';
import type { Holder, Login, Platform, Store } from './platform.js';
import { search } from './search.js';
import { expectResponse, type RequestBody, type ResponseBody } from './requests.js';
import { Backoff } from './retry.js';
import { parseServers, post } from './servers.js';
import { Transport } from './transport.js';
import { authorization, linkTo } from './uploads.js';

const mentionsMax = 50;

export class Device implements Operations, Holder {
  readonly #core: Core;
  readonly #platform: Platform;
  readonly #store: Store;
  readonly #transport: Transport;
  readonly #names: Names;
  readonly #outgoing: Outgoing;
  #login: Login;
  #savingLogin = Promise.resolve();
  #isOnline = false;
  #isSynced = false;
  #ended: ChasquiError | undefined;
  #hearers: ((news: News) => void)[] = [];
  #offline: (() => void)[] = []; // waiting for the connection
  readonly #groups = new Map<string, Promise<GroupDescription>>(); // as of this connection
  readonly #incoming: Incoming;
  readonly #groupStore: GroupStore;
  readonly #chats: ChatWriter;
  #endCause: EndCause = 'other';
  #logouts: (() => void)[] = []; // waiting for the device to end
  #renewals: (() => void)[] = []; // waiting for a new secret

  private constructor(core: Core, platform: Platform, store: Store, login: Login) {
    this.#core = core;
    this.#platform = platform;
    this.#store = store;
    this.#login = login;
    this.#transport = new Transport(core, platform, store, login, {
      hear: (happening) => {
        this.#hear(happening);
      },
      diagnosed: () => {
        this.#tellConnection(this.#isOnline, this.#isSynced);
      },
      failed: (why, cause) => {
        this.#end(why, cause);
      },
    });
    this.#incoming = new Incoming(store, this.#transport, () => this.#login, this.#tell.bind(this));
    this.#groupStore = new GroupStore(store, this.#transport, (news) => this.#tell(news));
    this.#chats = new ChatWriter({
      transport: this.#transport,
      incoming: this.#incoming,
      tell: (news) => this.#tell(news),
      history: (page) => this.history(page),
      isOnline: () => this.#isOnline,
    });
    this.#names = new Names(core, store, { ask: (what) => this.#transport.ask(what), online: () => this.#online() });
    this.#outgoing = new Outgoing({
      core,
      store,
      transport: this.#transport,
      names: this.#names,
      restores: this.#incoming.restores,
      login: () => this.#login,
      tell: (news) => {
        this.#tell(news);
      },
      history: (page) => this.history(page),
    });
  }

  static async open(core: Core, platform: Platform, store: Store, login: Login): Promise<Device> {
    const device = new Device(core, platform, store, login);
    await device.#names.load();
    device.#names.remember(BigInt(login.user), login.handle);
    await device.#outgoing.load();
    await device.#incoming.load();
    await device.#groupStore.load(device.#incoming.coreStates());
    device.#transport.start();
    device.#revokeReplacedDevice().catch(() => undefined); // The next run tries again.
    return device;
  }
  // Otherwise, expired logins would fill the account's device limit.
  async #revokeReplacedDevice(): Promise<void> {
    if (this.#login.replacedDevice === undefined) return;
    await this.endDevice(this.#login.replacedDevice);
    await this.#saveLogin({ replacedDevice: undefined });
  }

  async ask(name: string, args: unknown): Promise<unknown> {
    const operations = this as unknown as Record<string, ((args: unknown) => Promise<unknown>) | undefined>;
    return operations[name]?.call(this, args) ?? Promise.reject(new ChasquiError('UNIMPLEMENTED', name));
  }
  listen(hear: (news: unknown) => void): void {
    this.#hearers.push(hear);
  }
  async close(): Promise<void> {
    this.#hearers = [];
    this.#end(closedError(), 'other');
    await this.#outgoing.close();
    await this.#incoming.settled();
    await this.#transport.stop();
    await this.#incoming.settled(); // The last journal write may have released more events.
    await this.#savingLogin;
    await this.#names.save();
    await this.#groupStore.close();
    await this.#store.close();
  }

  #tell(news: News): void {
    for (const hear of this.#hearers) hear(news);
  }
  #end(why: ChasquiError, cause: EndCause): void {
    if (this.#ended) return;
    this.#ended = why;
    this.#endCause = cause;
    this.#isOnline = this.#isSynced = false;
    this.#outgoing.stopUploads();
    this.#groupStore.pause();
    this.#transport.rejectRequests(why);
    this.#tell({ kind: 'ended', code: why.code, reason: why.message, cause });
    for (const wake of [...this.#offline.splice(0), ...this.#logouts.splice(0), ...this.#renewals.splice(0)]) wake();
  }
  async #online(): Promise<void> {
    if (!this.#ended && !this.#isOnline) await new Promise<void>((resolve) => this.#offline.push(resolve));
    if (this.#ended) throw this.#ended;
  }
  #tellConnection(isOnline: boolean, isSynced: boolean): void {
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
        this.#tellConnection(true, true);
        return;
      }
      case 'rewound': {
        const [id, last] = [toHex(body.value.conversation), Number(body.value.first) - 1];
        if (last === 0 && !isGroup(id)) this.#names.forget(otherOf(id, BigInt(this.#login.user)));
        this.#outgoing.rewind(id, last);
        this.#groupStore.onRewind(id, last);
        this.#incoming.rewind(id, last, Number(body.value.last) - last);
        return;
      }
      case 'received': {
        const { event } = body.value;
        const conversation = toHex(body.value.conversation);
        if (event?.body.case === 'change') this.#onGroupChange(conversation, event.seq, false);
        if (event) this.#incoming.add(conversation, event);
        return;
      }
      case 'sendAccepted': {
        const { conversation, outboxSeq, seq, timeMs, recipientIsSuspended } = body.value;
        const place = { conversation: toHex(conversation), outboxSeq: Number(outboxSeq) };
        const payload = this.#outgoing.accepted(place, Number(seq), Number(timeMs), recipientIsSuspended);
        if (payload?.content.case === 'change') this.#onGroupChange(place.conversation, seq, true);
        return;
      }
      case 'sendRefused':
        this.#outgoing.refused(body.value, happening.status);
        return;
      case 'ended':
        this.#end(...endOf(body.value));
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
        if (!news) return;
        this.#tell(news);
        this.#groupStore.onNews(news);
      }
    }
  }
  #onGroupChange(group: string, seq: bigint, isOwn: boolean): void {
    this.#groups.delete(group);
    this.#groupStore.onChange(group, Number(seq), isOwn);
  }

  // What was sent names people: who are they?
  async #name({ message, places }: NamesAsked): Promise<void> {
    if (!message) return;
    const conversation = toHex(message.conversation);
    const members = isGroup(conversation)
      ? await this.#described(conversation).then(
          (group) => new Set(group.members.map(({ user }) => user)),
          () => new Set<bigint>(),
        )
      : undefined;
    const users = await this.#names.named(places, members, mentionsMax);
    this.#outgoing.addMentions({ conversation, outboxSeq: Number(message.outboxSeq) }, users);
    const everyoneIsMember = this.#names.isEveryoneAmong(places, users);
    this.#transport.tell({ case: 'name', value: { message, users, everyoneIsMember } });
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
      name: this.#names.shown(BigInt(user)),
      skipsHistory: this.#login.skipsHistory,
      ended: this.#ended && { code: this.#ended.code, reason: this.#ended.message, cause: this.#endCause },
      conversations: this.#incoming
        .states(lastVisible)
        .map((state) => ({ ...state, group: this.#groupStore.get(state.conversation) })),
      restores: this.#incoming.restores.entries,
      sending: this.#outgoing.all,
    };
  }

  send(message: Parameters<Operations['send']>[0]): Promise<Place> {
    return this.#ended ? Promise.reject(this.#ended) : this.#outgoing.send(message);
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
    const { archive } = this.#store;
    if (!archive || (this.#isOnline && !this.#isSynced && !stretch.isReceived)) return Promise.resolve(undefined);
    return archive.page(stretch);
  }
  search(what: Parameters<Operations['search']>[0]): Promise<Found[]> {
    return this.#store.archive ? search(this.#store.archive, what) : Promise.resolve([]);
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
      const response = this.#asked({ case: 'describeGroup', value: idBytes(group) }).then((answer) => {
        const { value } = bodyOf(answer, 'group');
        this.#incoming.saveGroup(group, { title: value.title, picture: pictureId(value.picture) });
        return value;
      });
      described = this.#groupStore.observe(group, response);
      described.catch(() => this.#groups.delete(group));
      this.#groups.set(group, described);
    }
    return described;
  }
  keepLink(link: Parameters<Operations['keepLink']>[0]): Promise<void> {
    return this.#groupStore.keepLink(link);
  }
  // Asked again if the connection breaks before the answer.
  async #asked(what: Parameters<Transport['ask']>[0]): Promise<Happening> {
    const backoff = new Backoff();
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
  async setGate({ user, gate }: Parameters<Operations['setGate']>[0]): Promise<void> {
    await this.#asked({ case: 'setGate', value: { user, gate } });
  }
  async setPrivacy(set: Parameters<Operations['setPrivacy']>[0]): ReturnType<Operations['setPrivacy']> {
    return bodyOf(await this.#asked({ case: 'setPrivacy', value: set }), 'privacy').value;
  }
  user(handle: string): Promise<bigint> {
    return this.#names.user(handle);
  }
  async person(user: bigint): ReturnType<Operations['person']> {
    const handle = await this.#names.handle(user);
    return { handle, name: this.#names.shown(user), ...(this.#names.isBot(user) && { isBot: true }) };
  }
  // As they show themselves now: nothing tells of a change.
  async profile(user: bigint): Promise<Shown> {
    const answer = await this.#asked({ case: 'lookUp', value: { handle: '', user, picture: true } });
    const { handle, name, picture, isBot, isSuspended } = bodyOf(answer, 'profile').value;
    this.#names.remember(user, handle, name, isBot);
    return { handle, name, picture, ...(isBot && { isBot }), ...(isSuspended && { status: 'suspended' }) };
  }
  async setProfile(set: Parameters<Operations['setProfile']>[0]): Promise<void> {
    const { name } = expectResponse(await this.request({ case: 'setProfile', value: set }), 'profileSet');
    this.#names.remember(BigInt(this.#login.user), this.#login.handle, name);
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
      return await sendRequest(this.#transport.servers, request, authorization(this.#login));
    } catch (error) {
      // The next Hello would be refused too, unless the server requires TOTP only for administration.
      if (asError(error).reason === 'TOTP_SETUP_REQUIRED' && !request.path.startsWith('/v1/admin/'))
        this.#transport.fail(totpSetupError(), 'totp-setup');
      throw error;
    }
  }
  async devices(): Promise<OwnDevice[]> {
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
    await this.request({ case: 'nameDevice', value: { device: number, name } });
  }
  async endDevice(number: number): Promise<void> {
    await this.request({ case: 'endDevice', value: { device: number } });
  }
  async addDevice({ name, linkS }: Parameters<Operations['addDevice']>[0]): ReturnType<Operations['addDevice']> {
    const secret = this.#platform.random(secretBytes);
    const value = { secretHash: this.#core.hashOf(secret), name, linkS };
    const added = expectResponse(await this.request({ case: 'addDevice', value }), 'deviceAdded');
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
    await post(this.#transport.servers, '/v1/password', {
      handle: this.#login.handle,
      password: to.password,
      new_password: to.newPassword,
      totp: normalizeTotp(to.totp),
      ...(to.endsOthers ? { keeps_device: this.#login.device } : {}),
    });
  }
  async deleteAccount({ password, isTrial, totp }: Parameters<Operations['deleteAccount']>[0]): Promise<void> {
    const by = { handle: this.#login.handle, password, is_trial: isTrial, totp: normalizeTotp(totp) };
    await post(this.#transport.servers, '/v1/deletion', by);
  }
  async link({ conversation, seq, hash }: Parameters<Operations['link']>[0]): Promise<string> {
    return linkTo(this.#transport.servers.current, this.#login, conversation, BigInt(seq), hash);
  }
  async bring({ conversation, file }: { conversation: string; file: Blob }): Promise<Uint8Array> {
    await this.#online();
    return this.#outgoing.bringAlone(conversation, file);
  }
  // Resolves once the server has said so: the device is out for good.
  async logOut(): Promise<void> {
    if (!this.#ended) {
      this.#transport.call({ case: 'logOut', value: {} });
      await new Promise<void>((resolve) => this.#logouts.push(resolve));
    }
    if (this.#ended && this.#ended.code !== 'UNAUTHENTICATED') throw this.#ended;
  }
}
