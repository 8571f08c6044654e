// Over 400 lines because all that can be asked of a device has its place here.
//
// An account's device at work, for whoever holds its store: client core, transport, names and files in one place.
import { alone, idBytes, isGroup, toHex } from './bytes.js';
import { pictureId, shownBy } from './contents.js';
import type { Core } from './core.js';
import { asError, ChasquiError } from './error.js';
import { GoAway_Reason, type Event, type GroupDescription } from './gen/proto/client_pb.js';
import type { Happening, NamesAsked } from './gen/web/core/web_pb.js';
import { linkOfDevice, secretBytes } from './login.js';
import { Names } from './names.js';
import type { Found, KeptEvents, News, Operations, Overview, OwnDevice, Place, Shown } from './news.js';
import { bodyOf, newsOf, stateOf } from './news_of.js';
import { Outgoing } from './outgoing.js';
import type { Holder, Login, Platform, Store } from './platform.js';
import { search } from './search.js';
import { expectResponse, type RequestBody, type ResponseBody } from './requests.js';
import { Backoff } from './retry.js';
import { parseServers, post } from './servers.js';
import { ShownMarks } from './shown.js';
import { Transport } from './transport.js';
import { linkTo } from './uploads.js';

const mentionsMax = 50;
const hideWaitMs = 2_000;

export class Device implements Operations, Holder {
  readonly #core: Core;
  readonly #platform: Platform;
  readonly #store: Store;
  readonly #transport: Transport;
  readonly #names: Names;
  readonly #outgoing: Outgoing;
  #login: Login;
  #isOnline = false;
  #isSynced = false;
  #ended: ChasquiError | undefined;
  #hearers: ((news: News) => void)[] = [];
  #offline: (() => void)[] = []; // waiting for the connection
  readonly #groups = new Map<string, Promise<GroupDescription>>(); // as of this connection
  readonly #unshown = new Map<string, number>(); // the last event of others that the application has not been shown
  readonly #shown: ShownMarks;
  readonly #own = new Map<string, number>(); // the last one of this device: that the application has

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
      failed: (why) => {
        this.#end(why);
      },
    });
    this.#shown = new ShownMarks(store.archive, (conversation, seq) => {
      const value = { conversation: idBytes(conversation), seq: BigInt(seq) };
      this.#transport.tell({ case: 'markShown', value });
    });
    this.#names = new Names(core, store, { ask: (what) => this.#transport.ask(what), online: () => this.#online() });
    this.#outgoing = new Outgoing({
      core,
      store,
      transport: this.#transport,
      names: this.#names,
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
    for (const { conversation, event } of device.#notShown()) store.archive?.add(conversation, event);
    for (const { conversation, event } of await device.notShown()) device.#unshown.set(conversation, Number(event.seq));
    device.#transport.start();
    return device;
  }

  ask(name: string, args: unknown): Promise<unknown> {
    const operations = this as unknown as Record<string, ((args: unknown) => Promise<unknown>) | undefined>;
    return operations[name]?.call(this, args) ?? Promise.reject(new ChasquiError('UNIMPLEMENTED', name));
  }
  listen(hear: (news: unknown) => void): void {
    this.#hearers.push(hear);
  }
  async close(): Promise<void> {
    this.#hearers = [];
    this.#end(new ChasquiError('FAILED_PRECONDITION', 'this account is closed: call Account.open() to reopen it'));
    await this.#outgoing.close();
    await this.#shown.settled();
    await this.#transport.stop();
    await this.#names.save();
    await this.#store.close();
  }

  #tell(news: News): void {
    for (const hear of this.#hearers) hear(news);
  }
  #end(why: ChasquiError): void {
    if (this.#ended) return;
    this.#ended = why;
    this.#tell({ kind: 'ended', code: why.code, reason: why.message });
    for (const go of this.#offline.splice(0)) go(); // to hear that it is over
  }
  #online(): Promise<void> {
    if (this.#ended) return Promise.reject(this.#ended);
    return this.#isOnline ? Promise.resolve() : new Promise((resolve) => this.#offline.push(resolve));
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
        this.#tellConnection(true, false);
        for (const go of this.#offline.splice(0)) go();
        return;
      }
      case 'disconnected':
        this.#tellConnection(false, false);
        return;
      case 'synced':
        this.#tellConnection(true, true);
        return;
      case 'received': {
        const { event } = body.value;
        if (event) this.#onEvent(toHex(body.value.conversation), event);
        return;
      }
      case 'sendAccepted': {
        const { conversation, outboxSeq, seq, timeMs } = body.value;
        const place = { conversation: toHex(conversation), outboxSeq: Number(outboxSeq) };
        const payload = this.#outgoing.accepted(place, Number(seq), Number(timeMs));
        if (payload?.content.case === 'change') this.#groups.delete(place.conversation);
        return;
      }
      case 'sendRefused':
        this.#outgoing.refused(body.value, happening.status);
        return;
      case 'ended': {
        const isReplaced = body.value.reason === GoAway_Reason.SESSION_REPLACED;
        const why = isReplaced
          ? 'another client connected as this device with a copy of its store: use only one copy'
          : body.value.message || 'this device has been logged out: log in again';
        this.#end(new ChasquiError(isReplaced ? 'FAILED_PRECONDITION' : 'UNAUTHENTICATED', why));
        return;
      }
      case 'deviceChanged': {
        this.#login = { ...this.#login, device: body.value.device, secret: toHex(body.value.secret) };
        this.#store.saveLogin(this.#login).catch((error: unknown) => {
          this.#end(asError(error));
        });
        return;
      }
      case 'namesAsked':
        void this.#name(body.value);
        return;
      case 'fileWanted':
        this.#outgoing.bring(body.value);
        return;
      default: {
        const news = newsOf(body);
        if (news?.kind === 'marks') this.#keepMarks(news);
        if (news) this.#tell(news);
        if (news?.kind === 'hidden') void this.#keepHidden(news.conversation);
      }
    }
  }

  #keepMarks({ conversation, user, deliveredSeq, readSeq }: Extract<News, { kind: 'marks' }>): void {
    const others = this.#store.archive?.conversation(conversation)?.marks?.filter((mark) => mark.user !== user) ?? [];
    this.#store.archive?.keep(conversation, { marks: [...others, { user, deliveredSeq, readSeq }] });
  }
  async #keepHidden(id: string): Promise<void> {
    const state = (await this.overview()).conversations.find(({ conversation }) => conversation === id);
    if (state) this.#store.archive?.hide(id, state.hidden);
  }

  #onEvent(conversation: string, event: Event): void {
    if (event.body.case === 'payload') event.body.value = alone(event.body.value);
    this.#store.archive?.add(conversation, event);
    if (event.body.case === 'change') {
      this.#groups.delete(conversation);
      this.#store.archive?.keep(conversation, shownBy(event.body.value));
    }
    const seq = Number(event.seq);
    if (event.sender !== BigInt(this.#login.user) || event.device !== this.#login.device) {
      this.#unshown.set(conversation, seq);
      this.#tell({ kind: 'event', conversation, event });
      return;
    }
    if (event.expiresMs !== 0n) this.#tell({ kind: 'expires', conversation, seq, timeMs: Number(event.expiresMs) });
    this.#own.set(conversation, seq);
    if (!this.#unshown.has(conversation)) this.#markShown(conversation, seq);
  }
  #markShown(conversation: string, seq: number): void {
    if (seq >= (this.#own.get(conversation) ?? 0)) this.#own.delete(conversation);
    this.#shown.mark(conversation, seq);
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
    this.#transport.tell({ case: 'name', value: { message, users } });
  }

  // ------------------------------------------------------------------------------------------------------- operations

  overview(): Promise<Overview> {
    const { conversations } = this.#transport.call({ case: 'state', value: {} });
    const { user, device, handle, servers } = this.#login;
    const { archive } = this.#store;
    const state = conversations.map((one) => stateOf(one, archive?.conversation(toHex(one.conversation))));
    return Promise.resolve({
      user,
      device,
      handle,
      servers,
      isOnline: this.#isOnline,
      isSynced: this.#isSynced,
      trouble: this.#ended?.message ?? this.#transport.trouble,
      isWebSocketBlocked: this.#transport.isWebSocketBlocked,
      conversations: state,
      sending: this.#outgoing.all,
    });
  }

  send(message: Parameters<Operations['send']>[0]): Promise<Place> {
    return this.#outgoing.send(message);
  }
  giveUp(place: Place): Promise<boolean> {
    return Promise.resolve(this.#outgoing.giveUp(place));
  }
  shown({ conversation, seq }: { conversation: string; seq: number }): Promise<void> {
    const isAll = seq >= (this.#unshown.get(conversation) ?? 0);
    if (isAll) this.#unshown.delete(conversation);
    this.#markShown(conversation, isAll ? Math.max(seq, this.#own.get(conversation) ?? 0) : seq);
    return Promise.resolve();
  }
  #notShown(): { conversation: string; event: Event }[] {
    const { notShown } = this.#transport.call({ case: 'notShown', value: {} });
    return notShown.flatMap(({ conversation, event }) => (event ? [{ conversation: toHex(conversation), event }] : []));
  }
  notShown(): ReturnType<Operations['notShown']> {
    const { user, device } = this.#login;
    const isOwn = (event: Event): boolean => event.sender === BigInt(user) && event.device === device;
    return Promise.resolve(this.#notShown().filter(({ event }) => !isOwn(event)));
  }
  markRead({ conversation, seq }: { conversation: string; seq: number }): Promise<void> {
    this.#transport.call({ case: 'markRead', value: { conversation: idBytes(conversation), seq: BigInt(seq) } });
    return Promise.resolve();
  }
  // What a page of the history has shown may still be on its way to this device.
  async hide({ conversation, first, last }: { conversation: string; first: number; last: number }): Promise<void> {
    const value = { conversation: idBytes(conversation), first: BigInt(first), last: BigInt(last) };
    for (let waitMs = 25; ; waitMs *= 2) {
      try {
        this.#transport.call({ case: 'hide', value });
        this.#store.archive?.hide(conversation, [first, last]);
        return await this.#transport.persisted();
      } catch (error) {
        if (asError(error).code !== 'OUT_OF_RANGE' || waitMs > hideWaitMs) throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, waitMs));
    }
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
    if (!archive || (this.#isOnline && !this.#isSynced)) return Promise.resolve(undefined);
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
      described = this.#asked({ case: 'describeGroup', value: idBytes(group) }).then((answer) => {
        const { value } = bodyOf(answer, 'group');
        this.#store.archive?.keep(group, { title: value.title, picture: pictureId(value.picture) });
        return value;
      });
      described.catch(() => this.#groups.delete(group));
      this.#groups.set(group, described);
    }
    return described;
  }
  // Asked again if the connection breaks before the answer.
  async #asked(what: Parameters<Transport['ask']>[0]): Promise<Happening> {
    const backoff = new Backoff();
    for (;;) {
      await this.#online();
      try {
        return await this.#transport.ask(what);
      } catch (error) {
        if (this.#ended) throw error;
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
  async person(user: bigint): Promise<{ handle: string; name: string }> {
    return { handle: await this.#names.handle(user), name: this.#names.shown(user) };
  }
  // As they show themselves now: nothing tells of a change.
  async profile(user: bigint): Promise<Shown> {
    const answer = await this.#asked({ case: 'lookUp', value: { handle: '', user, picture: true } });
    const { handle, name, picture } = bodyOf(answer, 'profile').value;
    this.#names.remember(user, handle, name);
    return { handle, name, picture };
  }
  async setProfile(set: Parameters<Operations['setProfile']>[0]): Promise<void> {
    const { name } = bodyOf(await this.#asked({ case: 'setProfile', value: set }), 'profileSet').value;
    this.#names.remember(BigInt(this.#login.user), this.#login.handle, name);
  }
  async useServers(servers: string[]): Promise<void> {
    const all = parseServers(servers);
    if (all.join() === this.#login.servers.join()) return;
    this.#login = { ...this.#login, servers: all };
    this.#transport.servers.replace(all);
    await this.#store.saveLogin(this.#login);
  }
  async request(body: RequestBody): Promise<ResponseBody> {
    return bodyOf(await this.#asked({ case: 'request', value: { body } }), 'response').value.body;
  }
  async devices(): Promise<OwnDevice[]> {
    const { devices } = expectResponse(await this.request({ case: 'askDevices', value: {} }), 'devices');
    return devices.map(({ device, name, createdMs, lastSeenMs, network, isOnline }) => ({
      number: device,
      name,
      since: new Date(Number(createdMs)),
      lastSeen: new Date(Number(lastSeenMs)),
      network,
      isOnline,
      isThis: device === this.#login.device,
    }));
  }
  async nameDevice({ number, name }: Parameters<Operations['nameDevice']>[0]): Promise<void> {
    await this.request({ case: 'nameDevice', value: { device: number, name } });
  }
  async endDevice(number: number): Promise<void> {
    await this.request({ case: 'endDevice', value: { device: number } });
  }
  async addDevice({ name }: Parameters<Operations['addDevice']>[0]): Promise<{ number: number; link: string }> {
    const secret = this.#platform.random(secretBytes);
    const value = { secretHash: this.#core.hashOf(secret), name };
    const { device: number } = expectResponse(await this.request({ case: 'addDevice', value }), 'deviceAdded');
    const { user, handle } = this.#login;
    return { number, link: linkOfDevice(this.#transport.servers.current, { handle, user, device: number, secret }) };
  }
  async takeNewSecret(name: string): Promise<void> {
    await this.#online();
    if (this.#ended) throw this.#ended;
    // A server of an older version does not know of names that change.
    await this.nameDevice({ number: this.#login.device, name }).catch(() => undefined);
    this.#transport.call({ case: 'takeNewSecret', value: {} });
  }
  async changePassword(to: Parameters<Operations['changePassword']>[0]): Promise<void> {
    await post(this.#transport.servers, '/v1/password', {
      handle: this.#login.handle,
      password: to.password,
      new_password: to.newPassword,
      ...(to.endsOthers ? { keeps_device: this.#login.device } : {}),
    });
  }
  async deleteAccount({ password, isTrial }: Parameters<Operations['deleteAccount']>[0]): Promise<void> {
    const by = { handle: this.#login.handle, password, is_trial: isTrial };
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
    const ended = new Promise<void>((resolve) => {
      this.#hearers.push((news) => {
        if (news.kind === 'ended') resolve();
      });
    });
    this.#transport.call({ case: 'logOut', value: {} });
    await ended;
  }
}
