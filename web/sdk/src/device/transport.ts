// Drives the client core over a real network: connection, timer, journal. What net/client/transport.cc is to the
// command line.
//
// Invariants: (1) what the core says to persist is persisted, in order, before it is told so; what comes while one
// batch is written goes in the next. (2) Happenings are heard in order, never inside a call and never inside one
// another.
import { Clock } from '../base/clock.js';
import type { Call, Core, CoreClient } from './core.js';
import { asError, ChasquiError, closedError, errorOf } from '../base/error.js';
import type { Happening, Outputs } from '../gen/web/core/web_pb.js';
import type { EndCause } from './news.js';
import type { Login, Platform, Said, Socket, SocketListener, Store } from '../platform.js';
import { fromHex } from '../base/bytes.js';
import { Servers, socketUrl } from '../net/servers.js';
import { UpgradeCheck } from '../net/upgrade_check.js';

const never = 2n ** 63n - 1n;
// Timers stand still while the machine sleeps, and the core's time does not: looked at so often, a connection that died
// meanwhile is noticed soon after.
const sleepsMostMs = 5_000;
const retryCapMs = 5_000n; // somebody is waiting
// With a server that can do nothing, e.g. since it is cut off from the rest of its cluster.
const unservedMs = 8_000;
const probeAgainMs = 5_000;
const moveAgainMs = 30_000;
const moveAgainMostMs = 600_000;
const longBytes = 256 * 1024;

export interface Hooks {
  hear(happening: Happening): void;
  // Called when a failed connection attempt changes `isWebSocketBlocked`.
  diagnosed?(): void;
  // It cannot go on: the journal cannot be written, or the core has failed.
  failed(why: ChasquiError, cause: EndCause): void;
}

export class Transport {
  readonly servers: Servers;
  serverAheadMs = 0; // the server's time minus this device's, as of the last call
  readonly #platform: Platform;
  readonly #store: Store;
  readonly #hooks: Hooks;
  readonly #client: CoreClient;
  readonly #clock = new Clock();
  readonly #upgradeCheck = new UpgradeCheck();
  readonly #asked = new Map<bigint, { resolve: (happening: Happening) => void; reject: (why: ChasquiError) => void }>();
  #socket: Socket | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isOver = false;
  #trouble = '';
  #unheard: Happening[] = [];

  #toPersist: Uint8Array[] = [];
  #toRemember: Said[] = [];
  #persisted = 0n;
  #queued = 0n; // records that the core has produced, including the persisted ones
  #waiters: { count: bigint; resolve: () => void; reject: (why: ChasquiError) => void }[] = [];
  #failure: ChasquiError | undefined;
  #writing: Promise<void> | undefined;
  #prerequisite: Promise<unknown> | undefined; // of the next append
  #shortBytes = 0;
  #isOutdated = false; // the journal holds what was erased
  #hasCompactionFailed = false; // It is retried after the next append.

  #probe: Socket | undefined;
  #probeOther = 0;
  #probeAfterMs = 0;
  #moveAfterMs = 0;

  constructor(core: Core, platform: Platform, store: Store, login: Login, hooks: Hooks, recentEvents = 0) {
    this.#platform = platform;
    this.#store = store;
    this.#hooks = hooks;
    this.servers = new Servers(login.servers);
    this.#client = core.open({
      credentials: {
        user: BigInt(login.user),
        device: login.device,
        secret: fromHex(login.secret) ?? new Uint8Array(),
        handle: login.handle,
      },
      seed: platform.random(32),
      program: `chasqui-js, ${platform.name}`,
      retryCapMs,
      recentEvents,
      journal: store.records,
    });
    this.#shortBytes = store.sizeBytes / 8; // it may be long already
  }

  get trouble(): string {
    return this.#upgradeCheck.diagnosis || this.#trouble;
  }
  get isWebSocketBlocked(): boolean {
    return this.#upgradeCheck.diagnosis !== '';
  }

  // How much longer an erasure must wait before it relies on `serverAheadMs`.
  get untrustedForMs(): number {
    return this.#clock.untrustedForMs();
  }

  start(): void {
    this.call({ case: 'start', value: {} });
  }

  // Disconnects until start().
  suspend(): void {
    this.#trouble = 'suspend() was called: call resume() to connect';
    this.call({ case: 'stop', value: {} });
  }

  // Says goodbye; what was handed out is written.
  async stop(): Promise<void> {
    if (!this.#isOver) this.call({ case: 'stop', value: {} });
    clearTimeout(this.#timer);
    this.#probe?.close();
    while (this.#writing) await this.#writing;
    this.#end();
    this.#client.close();
  }

  // Throws what the core says against it.
  call(what: Call): Outputs {
    if (this.#isOver) throw this.#failure ?? closedError();
    const { monoNs, wallMs } = this.#clock.now();
    if (this.#clock.hasPaused) this.#reconnectAfterPause();
    let out: Outputs;
    try {
      out = this.#client.call(what, monoNs, wallMs);
    } catch (error) {
      if (error instanceof ChasquiError) throw error; // The call could not be encoded.
      // An assertion: the module cannot be used any more. The journal opens the next one.
      const why = new ChasquiError('INTERNAL', `the client core has failed: ${asError(error).message}`);
      this.fail(why, 'other');
      throw why;
    }
    this.serverAheadMs = Number(out.serverTimeMs - wallMs);
    this.#carryOut(out);
    if (out.status) throw errorOf(out.status);
    return out;
  }

  // A question, and the happening that answers it.
  ask(what: Call): Promise<Happening> {
    const { number } = this.call(what);
    return new Promise((resolve, reject) => {
      this.#asked.set(number, { resolve, reject });
    });
  }

  // That this was sent under that key: goes with the next records.
  remember(said: Said): void {
    this.#toRemember.push(said);
  }
  // Resolves once all that was handed out is on disk.
  persisted(): Promise<void> {
    if (this.#persisted === this.#queued) return Promise.resolve();
    if (this.#isOver) return Promise.reject(this.#failure ?? closedError());
    return new Promise((resolve, reject) => this.#waiters.push({ count: this.#queued, resolve, reject }));
  }
  // Delays the records of the happening that is being heard, and all later ones, until `write` has succeeded.
  persistAfter(write: Promise<unknown>): void {
    this.#prerequisite = Promise.all([this.#prerequisite, write]);
    this.#prerequisite.catch((error: unknown) => this.fail(asError(error), 'storage'));
  }
  // Schedules a rewrite of the journal, which drops the content of handled events.
  compact(): void {
    this.#isOutdated = true;
    if (!this.#isOver) this.#writing ??= this.#write();
  }
  rejectRequests(why: ChasquiError): void {
    for (const { reject } of this.#asked.values()) reject(why);
    this.#asked.clear();
  }

  #carryOut(out: Outputs): void {
    for (const message of out.send) this.#socket?.send(message);
    if (out.disconnect && this.#socket) {
      this.#hangUp();
      this.servers.next();
    }
    if (out.connect) this.#connect();
    if (out.happenings.length > 0) {
      if (this.#unheard.length === 0)
        queueMicrotask(() => {
          this.#hearAll();
        });
      this.#unheard.push(...out.happenings);
    }
    if (out.persist.length > 0) {
      this.#toPersist.push(...out.persist);
      this.#queued += BigInt(out.persist.length);
      this.#writing ??= this.#write();
    }
    this.#arm(out.nextDeadlineNs);
  }

  #hearAll(): void {
    while (this.#unheard.length > 0) {
      const heard = this.#unheard;
      this.#unheard = [];
      for (const happening of heard) this.#hear(happening);
    }
  }

  #hear(happening: Happening): void {
    const asked = happening.request === 0n ? undefined : this.#asked.get(happening.request);
    if (asked) {
      this.#asked.delete(happening.request);
      if (happening.status) asked.reject(errorOf(happening.status));
      else asked.resolve(happening);
    } else if (happening.body.case === 'journalOutdated') {
      this.compact();
    } else {
      if (happening.body.case === 'connected') this.#clock.onServerTime();
      this.#hooks.hear(happening);
    }
  }

  // ------------------------------------------------------------------------------------------------------- connection

  #connect(): void {
    this.#hangUp();
    const listener: SocketListener = {
      opened: () => {
        this.#trouble = '';
        this.#upgradeCheck.reset();
        this.tell({ case: 'connected', value: this.servers.position });
      },
      message: (bytes) => {
        // After a pause, the age of a message is unknown until the server has told its time, so it is fetched again.
        this.#clock.now();
        if (this.#clock.hasPaused) return this.reconnect();
        const out = this.tell({ case: 'received', value: bytes });
        if (out) this.#probeIfUnserved(out);
      },
      closed: (why, comeAfterMs, isUpgradeDropped) => {
        void this.#upgradeCheck.onClosed(this.servers.current, isUpgradeDropped).then((hasChanged) => {
          if (hasChanged) this.#hooks.diagnosed?.();
        });
        this.#trouble = `cannot reach ${this.servers.current}: ${why}`;
        this.#socket = undefined;
        this.servers.next();
        this.tell({ case: 'disconnected', value: BigInt(Math.round(comeAfterMs)) });
      },
    };
    this.#socket = this.#platform.connect(socketUrl(this.servers.current), listener);
  }
  // A pause may have been a clock that was set forward, and then the estimate of the server's time has jumped with it.
  // Only a new connection corrects that.
  #reconnectAfterPause(): void {
    this.#clock.hasPaused = false;
    const socket = this.#socket;
    queueMicrotask(() => {
      if (socket === this.#socket) this.reconnect();
    });
  }
  // Does nothing while the core is waiting to connect.
  reconnect(): void {
    if (!this.#socket) return;
    this.#hangUp();
    this.tell({ case: 'disconnected', value: 0n });
  }
  #hangUp(): void {
    this.#socket?.close();
    this.#socket = undefined;
  }

  // For what no caller waits.
  tell(what: Call): Outputs | undefined {
    if (this.#isOver) return undefined;
    try {
      return this.call(what);
    } catch {
      return undefined; // the core has said so to fail()
    }
  }

  #arm(deadlineNs: bigint): void {
    clearTimeout(this.#timer);
    if (this.#isOver || deadlineNs === never) return;
    const waitMs = Number(deadlineNs - this.#clock.now().monoNs) / 1e6;
    this.#timer = setTimeout(() => this.tell({ case: 'tick', value: {} }), Math.min(Math.max(0, waitMs), sleepsMostMs));
  }

  // Who answers that nothing can be done just now is left for one that lets us in: first it is tried beside the
  // connection that stands, since all may be in the same plight.
  #probeIfUnserved(out: Outputs): void {
    if (out.unservedSinceNs === never) {
      if (out.isConnected && out.unsent === 0n) this.#moveAfterMs = 0;
      return;
    }
    const { monoMs } = this.#clock.now();
    const isPatient = monoMs - Number(out.unservedSinceNs) / 1e6 < unservedMs || monoMs < this.#probeAfterMs;
    if (this.servers.all.length < 2 || this.#probe || isPatient) return;
    const end = (isOpen: boolean): void => {
      this.#probe?.close();
      this.#probe = undefined;
      if (this.#isOver) return;
      const now = this.#clock.now().monoMs;
      if (!isOpen) {
        this.#probeOther++;
        this.#probeAfterMs = now + probeAgainMs;
        return;
      }
      if (!this.#socket) return;
      this.#moveAfterMs = Math.min(Math.max(2 * this.#moveAfterMs, moveAgainMs), moveAgainMostMs);
      this.#probeAfterMs = now + this.#moveAfterMs;
      this.#trouble = `${this.servers.current} cannot serve requests at the moment`;
      this.#hangUp();
      this.servers.takeOther(this.#probeOther);
      this.#probeOther = 0;
      this.tell({ case: 'disconnected', value: 0n });
    };
    this.#probe = this.#platform.connect(socketUrl(this.servers.other(this.#probeOther)), {
      opened: () => {
        end(true);
      },
      message: () => undefined,
      closed: () => {
        end(false);
      },
    });
  }

  // ---------------------------------------------------------------------------------------------------------- journal

  async #write(): Promise<void> {
    await Promise.resolve(); // what this turn still brings goes along
    try {
      while (this.#toPersist.length > 0) {
        const records = this.#toPersist;
        const said = this.#toRemember;
        this.#toPersist = [];
        this.#toRemember = [];
        if (this.#prerequisite) {
          await this.#prerequisite;
          if (this.#failure) throw this.#failure;
        }
        await this.#store.append(records, said);
        this.#persisted += BigInt(records.length);
        while (this.#waiters[0] && this.#waiters[0].count <= this.#persisted) this.#waiters.shift()?.resolve();
        this.tell({ case: 'persisted', value: this.#persisted });
        await this.#compactIfQuiet();
      }
      await this.#compactIfQuiet();
    } catch (error) {
      this.fail(asError(error), 'storage');
    } finally {
      this.#writing = undefined;
      if (this.#isOver) for (const { reject } of this.#waiters.splice(0)) reject(this.#failure ?? closedError());
    }
    if ((this.#toPersist.length > 0 || this.#isOutdated) && !this.#isOver) this.#writing = this.#write();
  }

  // The core says its whole state at once; what it says after that is appended behind.
  async #compactIfQuiet(): Promise<void> {
    const isLong = this.#store.sizeBytes > longBytes && this.#store.sizeBytes > 4 * this.#shortBytes;
    if (this.#toPersist.length > 0 || this.#isOver || !(isLong || this.#isOutdated || this.#hasCompactionFailed))
      return;
    const { journal } = this.call({ case: 'compacted', value: {} });
    this.#isOutdated = this.#hasCompactionFailed = false;
    try {
      await this.#store.replace(journal);
    } catch (error) {
      if (asError(error).code === 'ABORTED') throw error; // it is not ours any more
      this.#hasCompactionFailed = true; // A full disk may reject the copy but still accept appends.
    }
    this.#shortBytes = this.#store.sizeBytes;
  }

  fail(why: ChasquiError, cause: EndCause): void {
    if (this.#isOver) return;
    this.#failure = why;
    this.#trouble = why.message;
    this.#end();
    this.#hooks.failed(why, cause);
  }
  #end(): void {
    this.#isOver = true;
    this.#upgradeCheck.reset();
    clearTimeout(this.#timer);
    this.#hangUp();
    this.rejectRequests(this.#failure ?? closedError());
  }
}
