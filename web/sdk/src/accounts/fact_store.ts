// The device's stored facts: values that the server reports on request, but whose changes it does not announce
// (docs/decisions/0051-facts-are-stored-and-revalidated.md). facts.ts is the public side, in each tab.
//
// A key is "KIND" or "KIND/ID". A value is JSON that may contain dates, and is undefined until it is known. A value
// always comes from the server: it is never a default, and never the expected result of an action.
import { asError } from '../base/error.js';
import type { FactState, News, Wanted } from '../device/news.js';
import { NoteWriter } from '../storage/note.js';
import type { Store } from '../platform.js';
import { transientCodes } from '../net/retry.js';

const factsMax = 20_000; // Beyond this, the fact with an ID that changed least recently becomes unknown.
const saveDelayMsMax = 1_000;
const retryMs = 10_000;
const refreshReadsMax = 5;
const postponedMax = 100;
// Followed facts are read in a burst of 20 and then twice a second, a tenth of the default limit for reads.
const readCostMs = 500;
const readBurstMs = 20 * readCostMs;
const outdatedAgeMs = 1e12; // finite, so that the fact with the shortest period is read first

function encode(value: unknown): string {
  return JSON.stringify(value, function (this: Record<string, unknown>, key, plain: unknown) {
    return this[key] instanceof Date ? { $date: plain } : plain;
  });
}
function revive(_key: string, value: { $date?: string } | null): unknown {
  return value?.$date === undefined ? value : new Date(value.$date);
}

export class FactStore {
  readonly #store: Store;
  readonly #fetch: (key: string) => Promise<unknown>;
  readonly #tell: (news: News) => void;
  readonly #note: NoteWriter;
  readonly #facts = new Map<string, FactState>(); // in the order of their last change
  readonly #readMs = new Map<string, number>(); // when each was last read; absent if it is outdated
  readonly #reads = new Map<string, Promise<unknown>>(); // Only these reads may store their results.
  readonly #postponed = new Map<string, ReturnType<typeof setTimeout>>();
  #spentUntilMs = 0;
  #saveTimer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;

  constructor(store: Store, fetch: (key: string) => Promise<unknown>, tell: (news: News) => void) {
    this.#store = store;
    this.#fetch = fetch;
    this.#tell = tell;
    this.#note = new NoteWriter(store, 'facts', () => encode(this.all.map(({ key, value }) => ({ key, value }))));
  }

  async load(): Promise<void> {
    const text = await this.#store.note('facts');
    try {
      for (const fact of JSON.parse(text ?? '[]', revive) as FactState[]) this.#facts.set(fact.key, fact);
    } catch {
      // The facts of a damaged note are unknown until they are read again.
    }
  }
  save(): Promise<void> {
    clearTimeout(this.#saveTimer);
    this.#saveTimer = undefined;
    return this.#note.save();
  }
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const timer of this.#postponed.values()) clearTimeout(timer);
    if (this.#saveTimer !== undefined) this.save().catch(() => undefined);
    await this.#note.settled();
  }

  get all(): FactState[] {
    return [...this.#facts.values()];
  }
  get<Value>(key: string): Value | undefined {
    return this.#facts.get(key)?.value as Value | undefined;
  }
  // True if the fact is known, or is being read.
  isInUse(key: string): boolean {
    return this.#facts.has(key) || this.#reads.has(key);
  }

  // Stores a value from the server. It replaces the result of a read in flight, which may be older.
  set(key: string, value: unknown): void {
    this.#reads.delete(key);
    this.#put({ key, value });
  }
  // Keeps the value, but has it read again as soon as it is followed.
  invalidate(key: string): void {
    this.#reads.delete(key);
    this.#readMs.delete(key);
  }
  // Reads a known fact again, because this device may have changed it.
  renew(key: string): void {
    this.invalidate(key);
    if (this.get(key) !== undefined) this.read(key).catch(() => undefined); // The fact has the error.
  }
  // Anything may have changed while the device was offline, and the server may have been restored.
  onConnected(): void {
    this.#readMs.clear();
  }

  // Stores and returns the result of a request that has just been made. After a failure, the fact keeps its value.
  read<Value>(key: string, reading = this.#fetch(key) as Promise<Value>): Promise<Value> {
    const finish = (fact: FactState): void => {
      if (this.#reads.get(key) !== reading) return;
      this.#reads.delete(key);
      this.#readMs.set(key, performance.now());
      this.#put(fact);
    };
    this.#reads.set(key, reading);
    reading.then(
      (value) => finish({ key, value }),
      (thrown: unknown) => {
        const { code, message, reason } = asError(thrown);
        finish({ key, value: this.get(key), error: { code, message, reason } });
      },
    );
    return reading;
  }
  // Like read(), but reads again if the fact was invalidated in the meantime.
  async refresh(key: string): Promise<unknown> {
    for (let reads = 1; ; reads++) {
      const value = await this.read(key);
      if (this.#readMs.has(key) || reads === refreshReadsMax) return value;
    }
  }
  // Reads the facts that are older than wanted, the most overdue first, as far as the budget allows.
  revalidate(wanted: Wanted[]): void {
    const nowMs = performance.now();
    const overdue = wanted.map(({ key, ageMsMax }) => {
      const error = this.#facts.get(key)?.error;
      const mayPass = error && (transientCodes.includes(error.code) || error.code === 'RESOURCE_EXHAUSTED');
      const ageMs = nowMs - (this.#readMs.get(key) ?? -outdatedAgeMs);
      return { key, ratio: ageMs / (mayPass ? Math.min(ageMsMax, retryMs) : ageMsMax) };
    });
    this.#spentUntilMs = Math.max(this.#spentUntilMs, nowMs);
    for (const { key, ratio } of overdue.sort((a, b) => b.ratio - a.ratio)) {
      if (ratio < 1 || this.#spentUntilMs + readCostMs > nowMs + readBurstMs) return;
      if (this.#reads.has(key)) continue;
      this.#spentUntilMs += readCostMs;
      this.read(key).catch(() => undefined); // The fact has the error.
    }
  }

  // Reads the fact once, as soon as it is older than `ageMsMax`, unless the budget is spent then.
  revalidateOnce(key: string, ageMsMax: number): void {
    if (this.#isClosed || this.#postponed.has(key) || this.#postponed.size === postponedMax) return;
    const waitMs = (this.#readMs.get(key) ?? -Infinity) + ageMsMax - performance.now();
    const read = (): void => {
      this.#postponed.delete(key);
      this.revalidate([{ key, ageMsMax: 1 }]);
    };
    this.#postponed.set(key, setTimeout(read, Math.max(0, waitMs)));
  }

  #put(fact: FactState): void {
    const { key } = fact;
    if (this.#isClosed || encode(fact) === encode(this.#facts.get(key) ?? { key })) return;
    this.#facts.delete(key);
    if (fact.value !== undefined || fact.error) this.#facts.set(key, fact);
    this.#tell({ kind: 'fact', fact });
    for (const oldest of this.#facts.keys()) {
      if (this.#facts.size <= factsMax) break;
      if (!oldest.includes('/')) continue;
      this.invalidate(oldest);
      this.set(oldest, undefined);
    }
    // A small note is saved immediately, so that a page has its facts after a quick offline reload. A failed write is
    // repeated with the next change.
    const delayMs = (saveDelayMsMax * this.#facts.size) / factsMax;
    this.#saveTimer ??= setTimeout(() => void this.save().catch(() => undefined), delayMs);
  }
}
