// `account.facts`: this tab's copy of the device's stored facts (fact_store.ts), and the facts that this tab follows.
import type { ServerSettings } from './anonymous_api.js';
import { guard } from '../base/checks.js';
import type { ConversationHost } from '../chat/conversation_host.js';
import { errorFrom, type ChasquiError } from '../base/error.js';
import type { Grant } from './grants.js';
import type { AccountDetails } from '../net/http_api.js';
import type { ChatFacts, FactState, OwnDevice, Wanted } from '../device/news.js';
import type { Person, Profile } from '../people/person.js';
import type { PrivacySettings } from './privacy.js';
import { factMethods, factsMethods } from '../signatures.js';

const checkMs = 1_000;

interface Source {
  state(): FactState | undefined;
  follow(ageMsMax: number): () => void;
  read(): Promise<unknown>;
}

export class Fact<Value = unknown> {
  readonly #source: Source;

  /** @internal */
  constructor(source: Source) {
    this.#source = source;
  }

  // The last value that the server reported, or undefined if it is unknown.
  get value(): Value | undefined {
    return this.#source.state()?.value as Value | undefined;
  }
  // Why the last attempt to read it has failed. Being offline is not an error.
  get error(): ChasquiError | undefined {
    const error = this.#source.state()?.error;
    return error && errorFrom(error);
  }
  // Keeps the value up to date to within `seconds`, until the returned function is called.
  follow({ seconds = 120 } = {}): () => void {
    return this.#source.follow(seconds * 1_000);
  }
  // Reads the value from the server now.
  refresh(): Promise<Value> {
    return this.#source.read() as Promise<Value>;
  }
}

export class Facts {
  readonly #host: ConversationHost;
  readonly #onChange: (key: string, fact: Fact) => void;
  readonly #states = new Map<string, FactState>();
  readonly #facts = new Map<string, Fact>();
  readonly #followed = new Set<Wanted>();
  #timer: ReturnType<typeof setTimeout> | undefined;

  readonly privacy = this.#fact<PrivacySettings>('privacy');
  readonly devices = this.#fact<OwnDevice[]>('devices');
  readonly details = this.#fact<AccountDetails>('details');
  readonly grants = this.#fact<Grant[]>('grants');
  readonly server = this.#fact<ServerSettings>('server');

  /** @internal */
  constructor(host: ConversationHost, onChange: (key: string, fact: Fact) => void) {
    this.#host = host;
    this.#onChange = onChange;
  }

  profile({ id }: Pick<Person, 'id'>): Fact<Profile> {
    return this.#fact(`profile/${String(BigInt(id))}`);
  }
  chat({ id }: { id: string }): Fact<ChatFacts> {
    return this.#fact(`chat/${id}`);
  }

  /** @internal */
  update(state: FactState): void {
    if (state.value === undefined && !state.error) this.#states.delete(state.key);
    else this.#states.set(state.key, state);
    this.#onChange(state.key, this.#fact(state.key));
  }
  /** @internal */
  replaceAll(states: FactState[]): void {
    const keys = new Set(states.map(({ key }) => key));
    for (const key of this.#states.keys()) if (!keys.has(key)) this.update({ key });
    for (const state of states)
      if (JSON.stringify(state) !== JSON.stringify(this.#states.get(state.key))) this.update(state);
  }
  /** @internal */
  checkSoon(delayMs = 0): void {
    clearTimeout(this.#timer);
    if (this.#followed.size === 0 || !this.#host.isOnline) return;
    // The device keeps no list of followers, so a tab that is closed or frozen leaves nothing behind.
    this.#timer = setTimeout(() => {
      if (typeof document === 'undefined' || !document.hidden)
        this.#host.ask('revalidate', [...this.#followed]).catch(() => undefined); // An older tab may hold the store.
      this.checkSoon(checkMs);
    }, delayMs);
  }

  #fact<Value>(key: string): Fact<Value> {
    const fact =
      this.#facts.get(key) ??
      new Fact({
        state: () => this.#states.get(key),
        read: () => this.#host.ask('readFact', key),
        follow: (ageMsMax) => {
          const wanted = { key, ageMsMax };
          this.#followed.add(wanted);
          this.checkSoon();
          return () => void this.#followed.delete(wanted);
        },
      });
    this.#facts.set(key, fact);
    return fact as Fact<Value>;
  }
}

guard(Fact.prototype, factMethods);
guard(Facts.prototype, factsMethods);
