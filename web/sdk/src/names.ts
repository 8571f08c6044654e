// Who is called what: handles and the users they name, as they were heard. Kept in the store, since look-ups are
// rationed and a name is also needed offline.
import type { Call, Core } from './core.js';
import { asError, ChasquiError } from './error.js';
import type { Happening } from './gen/web/core/web_pb.js';
import type { Store } from './platform.js';
import { Backoff } from './retry.js';

const namesMax = 10_000; // then it starts anew
const savesAgainMs = 1_000;

// Texts are full of what looks like a name: 30 of them are looked up at once, then one in ten minutes.
const lookUpCostsMs = 600_000;
const lookUpsSpanMs = 30 * lookUpCostsMs;
const nobodyFreshMs = 600_000;

export interface Asker {
  ask(what: Call): Promise<Happening>;
  online(): Promise<void>; // once there is a connection
}

export class Names {
  readonly #core: Core;
  readonly #store: Store;
  readonly #asker: Asker;
  readonly #handles = new Map<bigint, string>();
  readonly #users = new Map<string, bigint>();
  readonly #shown = new Map<bigint, string>(); // the names that people show beside their handles
  readonly #bots = new Set<bigint>();
  readonly #nobodies = new Map<string, number>(); // since when
  readonly #asked = new Map<string, Promise<bigint>>();
  readonly #named = new Map<bigint, Promise<string>>();
  #spentUntilMs = 0;
  #saving: ReturnType<typeof setTimeout> | undefined;

  constructor(core: Core, store: Store, asker: Asker) {
    this.#core = core;
    this.#store = store;
    this.#asker = asker;
  }

  async load(): Promise<void> {
    const text = await this.#store.note('names');
    try {
      for (const [user, known] of Object.entries(JSON.parse(text ?? '{}') as Record<string, string | string[]>)) {
        const [handle = '', name = '', kind] = typeof known === 'string' ? [known] : known;
        this.#put(BigInt(user), handle, name, kind === 'bot');
      }
    } catch {
      // a cache: without it we ask
    }
  }

  remember(user: bigint, handle: string, name = this.shown(user), isBot = false): void {
    if (this.#handles.get(user) === handle && this.shown(user) === name && this.isBot(user) === isBot) return;
    if (this.#handles.size >= namesMax) {
      this.#handles.clear();
      this.#users.clear();
      this.#shown.clear();
      this.#bots.clear();
    }
    this.#put(user, handle, name, isBot);
    this.#saveSoon();
  }
  // A restored server may have lost this account, in which case its username can be registered again.
  forget(user: bigint): void {
    this.#users.delete(this.#handles.get(user) ?? '');
    this.#handles.delete(user);
    this.#shown.delete(user);
    this.#saveSoon();
  }
  #saveSoon(): void {
    // A small cache is saved at once, so that a page has its names after a quick offline reload.
    const delayMs = (savesAgainMs * this.#handles.size) / namesMax;
    this.#saving ??= setTimeout(() => {
      void this.save();
    }, delayMs);
  }
  #put(user: bigint, handle: string, name: string, isBot: boolean): void {
    if (isBot) this.#bots.add(user);
    else this.#bots.delete(user);
    this.#handles.set(user, handle);
    this.#users.set(handle, user);
    if (name) this.#shown.set(user, name);
    else this.#shown.delete(user);
  }
  async save(): Promise<void> {
    if (this.#saving === undefined) return;
    clearTimeout(this.#saving);
    this.#saving = undefined;
    const all = Object.fromEntries(
      [...this.#handles].map(([user, handle]) => [
        String(user),
        [handle, this.shown(user), this.isBot(user) ? 'bot' : ''],
      ]),
    );
    await this.#store.saveNote('names', JSON.stringify(all)).catch(() => undefined);
  }

  known(handle: string): bigint | undefined {
    return this.#users.get(handle);
  }

  // Of a handle as typed. NOT_FOUND: nobody is called so. Waits for the server if it is not known here.
  user(typed: string): Promise<bigint> {
    const handle = this.#core.foldHandle(typed);
    if (handle === undefined) return Promise.reject(new ChasquiError('NOT_FOUND', `invalid username "${typed}"`));
    const known = this.#users.get(handle);
    if (known !== undefined) return Promise.resolve(known);
    let asked = this.#asked.get(handle);
    if (!asked) {
      asked = this.#lookUp({ handle, user: 0n }).finally(() => this.#asked.delete(handle));
      this.#asked.set(handle, asked);
    }
    return asked;
  }

  // The name that a user shows, as it was heard last; "": none.
  shown(user: bigint): string {
    return this.#shown.get(user) ?? '';
  }
  isBot(user: bigint): boolean {
    return this.#bots.has(user);
  }
  // Of a user; "#ID" if the server does not tell.
  handle(user: bigint): Promise<string> {
    const known = this.#handles.get(user);
    if (known !== undefined) return Promise.resolve(known);
    let named = this.#named.get(user);
    if (!named) {
      named = this.#lookUp({ handle: '', user })
        .then(
          () => this.#handles.get(user) ?? `#${String(user)}`,
          () => `#${String(user)}`,
        )
        .finally(() => this.#named.delete(user));
      this.#named.set(user, named);
    }
    return named;
  }

  async #lookUp(who: { handle: string; user: bigint }): Promise<bigint> {
    const backoff = new Backoff();
    for (;;) {
      await this.#asker.online();
      try {
        const { body } = await this.#asker.ask({ case: 'lookUp', value: who });
        if (body.case !== 'profile') throw new ChasquiError('INTERNAL', 'the response contains no profile');
        this.remember(body.value.user, body.value.handle || who.handle, body.value.name, body.value.isBot);
        return body.value.user;
      } catch (thrown) {
        const error = asError(thrown);
        if (error.code === 'NOT_FOUND' && who.handle) this.#rememberNobody(who.handle);
        await backoff.wait(error);
      }
    }
  }
  #rememberNobody(handle: string): void {
    if (this.#nobodies.size >= 1_000) this.#nobodies.clear();
    this.#nobodies.set(handle, Date.now());
  }

  // Whom a text names. Each place has all the handles that it may mean, the longest first; `members`: who may be meant,
  // undefined: anybody.
  async named(
    places: { handles: string[] }[],
    members: ReadonlySet<bigint> | undefined,
    most: number,
  ): Promise<bigint[]> {
    const found = new Set<bigint>();
    const isThere = (user: bigint | undefined): user is bigint => user !== undefined && (members?.has(user) ?? true);
    for (const { handles } of places) {
      if (found.size >= most) break;
      let user = members && handles.map((handle) => this.#users.get(handle)).find(isThere);
      for (const handle of user === undefined ? handles : []) {
        user =
          this.#users.get(handle) ??
          (this.#mayLookUp(handle) ? await this.user(handle).catch(() => undefined) : undefined);
        if (isThere(user)) break;
        user = undefined;
      }
      if (user !== undefined) found.add(user);
    }
    return [...found];
  }
  // True if the text has "@everyone", but only as the handle of one of `users`.
  isEveryoneAmong(places: { handles: string[] }[], users: bigint[]): boolean {
    const isNamed = (handle: string): boolean => users.includes(this.#users.get(handle) ?? 0n);
    const candidates = places.filter(({ handles }) => handles.includes('everyone'));
    return candidates.length > 0 && candidates.every(({ handles }) => handles.some(isNamed));
  }
  #mayLookUp(handle: string): boolean {
    const now = Date.now();
    if (now - (this.#nobodies.get(handle) ?? 0) < nobodyFreshMs) return false;
    const from = Math.max(this.#spentUntilMs, now);
    if (from + lookUpCostsMs > now + lookUpsSpanMs) return false;
    this.#spentUntilMs = from + lookUpCostsMs;
    return true;
  }
}
