// Tabs with the same account: one holds the device and serves the others; when it goes, the next one takes over.
//
// A lock of the browser says who holds it. A holder that does not answer for seconds, since the browser has frozen it,
// is robbed of it; what it still wants to write is refused (store_browser.ts). What a tab has asked and heard no answer
// to, it asks the next holder again; a message has a key, so that it is not sent twice.
import { asError, ChasquiError, closedError } from '../base/error.js';
import type { News } from './news.js';
import type { Holder, Store } from '../platform.js';

const silentMs = 5_000;

type Failure = Pick<ChasquiError, 'code' | 'message' | 'reason' | 'retryAfterMs' | 'act'>;

type Said =
  | { kind: 'ask'; tab: string; id: number; name: string; args: unknown }
  | { kind: 'answer'; tab: string; id: number; value?: unknown; error?: Failure }
  | { kind: 'news'; news: News }
  | { kind: 'ping' }
  | { kind: 'pong' }
  | { kind: 'held' }; // by a new tab

interface Asked {
  name: string;
  args: unknown;
  resolve: (value: unknown) => void;
  reject: (why: ChasquiError) => void;
}

// A displaced tab may fail a write before it learns that it has lost the lock. That does not end the account.
function isDisplacement(news: News): boolean {
  return news.kind === 'ended' && news.code === 'ABORTED';
}

export class Tab implements Holder {
  readonly #name: string;
  readonly #open: () => Promise<Store>;
  readonly #hold: (store: Store) => Promise<Holder>;
  readonly #channel: BroadcastChannel;
  readonly #tab = crypto.randomUUID();
  readonly #asked = new Map<number, Asked>();
  #lastId = 0;
  #hearers: ((news: unknown) => void)[] = [];
  #holder: Holder | undefined; // this tab holds it
  #opening: Promise<Holder | undefined> | undefined; // the latest attempt to become the holder
  #letGo: () => void = () => undefined;
  #queue: AbortController | undefined; // we wait for the lock
  #silence: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;
  #isClosing = false;
  #hasExpired = false; // Its account stays ended, even if another tab gets a new login for the store.
  #isFollowed = false; // another tab has asked: to tell all of them costs more than all else

  private constructor(name: string, open: () => Promise<Store>, hold: (store: Store) => Promise<Holder>) {
    this.#name = `chasqui/${name}`;
    this.#open = open;
    this.#hold = hold;
    this.#channel = new BroadcastChannel(this.#name);
    this.#channel.onmessage = ({ data }) => {
      this.#hear(data as Said);
    };
  }

  static async join(
    name: string,
    open: () => Promise<Store>,
    hold: (store: Store) => Promise<Holder>,
    { isFree = false, takesOver = false },
  ): Promise<Tab> {
    const tab = new Tab(name, open, hold);
    try {
      if (await tab.#take(takesOver ? { steal: true } : { ifAvailable: true })) {
        // Requests that arrived while this tab was opening the store were dropped, so their tabs must repeat them.
        tab.#isFollowed ||= takesOver;
        if (tab.#isFollowed) tab.#post({ kind: 'held' });
        return tab;
      }
      if (isFree)
        throw new ChasquiError(
          'ALREADY_EXISTS',
          `store "${name}" is already open in another tab: call Account.open()`,
        ).during('store');
    } catch (error) {
      await tab.close();
      throw error;
    }
    tab.#follow();
    return tab;
  }

  // True once this tab holds the account; false if it is held and `options` do not wait.
  #take(options: LockOptions): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const held = navigator.locks.request(this.#name, options, async (lock) => {
        const holder = lock && !this.#isClosing && (await (this.#opening = this.#openHolder()));
        if (!holder) {
          resolve(false);
          return;
        }
        const released = new Promise<void>((letGo) => {
          this.#letGo = letGo;
        });
        this.#holder = holder;
        holder.listen((news) => {
          if (isDisplacement(news as News)) return;
          this.#tell(news as News);
          if (this.#isFollowed) this.#post({ kind: 'news', news: news as News });
        });
        resolve(true);
        await released;
      });
      held.catch((error: unknown) => {
        reject(asError(error));
        if (this.#holder && !this.#isClosed) void this.#displaced(); // it was stolen
      });
    });
  }
  // Resolves to undefined if close() was called meanwhile. A device that stayed open would keep the lock and answer no
  // tab, and its connection could replace that of the next holder.
  async #openHolder(): Promise<Holder | undefined> {
    const store = await this.#open();
    const holder = await this.#hold(store).catch(async (error: unknown) => {
      await store.close();
      throw error;
    });
    if (!this.#isClosing) return holder;
    await holder.close();
    return undefined;
  }
  async #displaced(): Promise<void> {
    const holder = this.#holder;
    this.#holder = undefined;
    await holder?.close().catch(() => undefined);
    this.#follow();
  }

  #follow(): void {
    if (this.#isClosed || this.#hasExpired) return;
    this.#queue = new AbortController();
    this.#takeOver({ signal: this.#queue.signal });
  }
  #takeOver(options: LockOptions): void {
    this.#take(options).then(
      (isHeld) => {
        if (!isHeld) return;
        this.#queue = undefined;
        this.#isFollowed = true; // as we have followed, others may
        clearTimeout(this.#silence);
        this.#post({ kind: 'held' });
        this.#tell({ kind: 'moved' });
        this.#askAgain();
      },
      (error: unknown) => {
        const { code, message, act } = asError(error);
        if (!this.#isClosed && options.signal?.aborted !== true) {
          this.#tell({ kind: 'ended', code, reason: message, cause: act === 'storage' ? 'storage' : 'other' });
          this.#rejectAll(asError(error));
        }
      },
    );
  }
  // Whoever holds it has been silent for too long.
  #steal(): void {
    if (this.#holder || this.#isClosed || this.#hasExpired) return;
    this.#queue?.abort();
    this.#queue = new AbortController();
    this.#takeOver({ steal: true });
  }

  ask(name: string, args: unknown): Promise<unknown> {
    if (this.#isClosed) return Promise.reject(closedError());
    const holder = this.#holder;
    if (holder) {
      return holder.ask(name, args).catch((error: unknown) => {
        if (this.#holder === holder) throw error;
        return this.ask(name, args); // This tab was displaced meanwhile.
      });
    }
    return new Promise((resolve, reject) => {
      const id = ++this.#lastId;
      this.#asked.set(id, { name, args, resolve, reject });
      this.#post({ kind: 'ask', tab: this.#tab, id, name, args });
      this.#listenForLife();
    });
  }
  #askAgain(): void {
    for (const [id, { name, args, resolve, reject }] of this.#asked) {
      if (this.#holder) {
        this.#asked.delete(id);
        this.#holder.ask(name, args).then(resolve, reject);
      } else {
        this.#post({ kind: 'ask', tab: this.#tab, id, name, args });
      }
    }
  }
  #listenForLife(): void {
    if (this.#silence !== undefined) return;
    this.#post({ kind: 'ping' });
    this.#silence = setTimeout(() => {
      this.#silence = undefined;
      this.#steal();
    }, silentMs);
  }

  listen(hear: (news: unknown) => void): void {
    this.#hearers.push(hear);
  }
  #tell(news: News): void {
    if (this.#hasExpired) return;
    this.#hasExpired = news.kind === 'ended' && news.cause === 'expired';
    // The store of a revoked device is about to be deleted, and a takeover would create it again.
    if (news.kind === 'ended' && news.cause === 'revoked') this.#queue?.abort();
    for (const hear of this.#hearers) hear(news);
  }
  #post(said: Said): void {
    if (!this.#isClosed) this.#channel.postMessage(said);
  }

  #hear(said: Said): void {
    if (said.kind === 'ask' || said.kind === 'ping') this.#isFollowed = true;
    if (said.kind === 'ask') {
      if (this.#holder) void this.#answer(this.#holder, said);
      return;
    }
    if (said.kind === 'ping') {
      if (this.#holder) this.#post({ kind: 'pong' });
      return;
    }
    if (this.#holder) return;
    clearTimeout(this.#silence);
    this.#silence = undefined;
    if (said.kind === 'news') {
      this.#tell(said.news);
    } else if (said.kind === 'held') {
      this.#tell({ kind: 'moved' });
      this.#askAgain();
    } else if (said.kind === 'answer' && said.tab === this.#tab) {
      const asked = this.#asked.get(said.id);
      this.#asked.delete(said.id);
      if (said.error) asked?.reject(Object.assign(new ChasquiError(said.error.code, said.error.message), said.error));
      else asked?.resolve(said.value);
    }
  }
  async #answer(holder: Holder, { tab, id, name, args }: Extract<Said, { kind: 'ask' }>): Promise<void> {
    try {
      this.#post({ kind: 'answer', tab, id, value: await holder.ask(name, args) });
    } catch (thrown) {
      if (this.#isClosing || this.#holder !== holder) return; // The caller repeats its request to the next holder.
      const { code, message, reason, retryAfterMs, act } = asError(thrown);
      this.#post({ kind: 'answer', tab, id, error: { code, message, reason, retryAfterMs, act } });
    }
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosing = true;
    this.#hearers = [];
    this.#queue?.abort();
    clearTimeout(this.#silence);
    await this.#opening?.catch(() => undefined); // #take() reports the failure.
    await this.#holder?.close();
    this.#isClosed = true;
    this.#letGo();
    this.#channel.close();
    this.#rejectAll(closedError());
  }
  #rejectAll(why: ChasquiError): void {
    for (const { reject } of this.#asked.values()) reject(why);
    this.#asked.clear();
  }
}
