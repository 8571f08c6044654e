// A window of one conversation, which merges stored, fetched, live and unsent messages.
import { guard } from '../base/checks.js';
import type { ConversationHost } from './conversation_host.js';
import { asError, ChasquiError } from '../base/error.js';
import { numberIn, type ReadPage } from './history.js';
import type { Message } from './message.js';
import { Observable } from './observable.js';
import type { Parents } from './parents.js';
import type { Person } from '../people/person.js';
import { timelineMethods } from '../signatures.js';

export interface TimelineOptions {
  /** Starts at this message. The default is `'end'`. With `'none'`, nothing is loaded until you call `goTo()`. */
  at?: Message | number | 'end' | 'none';
  /** How many messages one load adds. The default is 50. */
  pageSize?: number;
  /** Paging beyond this many messages drops some at the other end. The default is 1,000, and the least is two pages. */
  max?: number;
  /** Includes the changes of a group. */
  changes?: boolean;
  /**
   * Once new messages have grown the timeline to twice `max`, it drops the oldest. Return false to keep those instead,
   * for example while the user reads them. The new messages then wait behind `hasNewer`.
   */
  mayDrop?: (oldest: readonly Message[]) => boolean;
}

export interface TimelineSnapshot {
  /** Oldest first, without hidden messages. Unless `hasNewer` is true, the unsent and failed messages come last. */
  readonly messages: readonly Message[];
  /** True if `loadOlder()` may find more. */
  readonly hasOlder: boolean;
  /** True if the timeline does not reach the end of the conversation, and so shows no new messages. */
  readonly hasNewer: boolean;
  readonly isLoading: boolean;
  /**
   * Where the last load has stopped at messages that need a connection (see `conversation.storedSince`). The timeline
   * continues there once the account has synced.
   */
  readonly offlineAt: 'older' | 'newer' | undefined;
  /** Why the last load has failed. A failed `goTo()` is repeated once the account has synced. */
  readonly error: ChasquiError | undefined;
}

type Position = Message | number | 'end';

/** Get one from `conversation.timeline()`, and render its `snapshot` after each `change` event. */
export class Timeline extends Observable<TimelineSnapshot> {
  readonly conversation: Parents['conversation'];
  readonly #options: Required<Omit<TimelineOptions, 'at'>>;
  // It has all loaded messages from #first to #last. Infinity means that it follows the conversation's end.
  #numbered = new Map<number, Message>();
  #first = Infinity;
  #last = Infinity;
  #unsent = new Set<Message>();
  readonly #followed = new Map<Person, () => void>();
  #loading: Promise<void> | undefined;
  #loads = 0; // A load applies its result only if no later one has begun.
  #error: ChasquiError | undefined;
  #failedPosition: Position | undefined;
  #loadingPosition: Position | undefined;
  #offlineAt: TimelineSnapshot['offlineAt'];

  /** @internal */
  constructor(host: ConversationHost, conversation: Parents['conversation'], options: TimelineOptions) {
    super(host);
    const { at = 'end', pageSize = 50, max = 1_000, changes = false, mayDrop = () => true } = options;
    this.conversation = conversation;
    this.#options = { pageSize, max: Math.max(max, 2 * pageSize), changes, mayDrop };
    this.#first = (conversation.last?.number ?? 0) + 1;
    this.#unsent = this.#stillUnsent();
    this.register({
      conversation,
      onMessage: (message) => this.#add(message),
      onChange: (message) => this.#onChange(message),
      onSynced: () => this.#onSynced(),
      onSkipped: (last) => this.#onSkipped(last),
      holds: (number) => this.#numbered.has(number),
    });
    if (at !== 'none') this.goTo(at).catch(() => undefined); // The snapshot has the error.
  }

  /**
   * Shows the latest messages, or half a page before a message and a page from it on. It replaces a load that is in
   * flight, whose promise then resolves without effect.
   */
  goTo(position: Position): Promise<void> {
    const { pageSize: limit, changes } = this.#options;
    this.#failedPosition = undefined;
    return this.#load(position, async () => {
      const number = position === 'end' ? undefined : numberIn(this.conversation.id, position);
      const before = number ? { before: number, limit: Math.ceil(limit / 2) } : { limit };
      const [older, newer = { messages: [], isPartial: false }] = await Promise.all([
        this.conversation.readHistory({ ...before, changes, reactions: true }),
        number ? this.conversation.readHistory({ after: number - 1, limit, changes, reactions: true }) : undefined,
      ]);
      if (newer.isPartial && newer.messages.length === 0)
        throw new ChasquiError('UNAVAILABLE', `message ${String(number)} is not on this device: connect to load it`);
      return () => {
        this.#numbered = new Map();
        this.#unsent = this.#stillUnsent();
        this.#first = firstOf(older, before.limit, number ?? (this.conversation.last?.number ?? 1) + 1);
        this.#last = lastOf(newer, limit, 0);
        this.#offlineAt = newer.isPartial ? 'newer' : older.isPartial ? 'older' : undefined;
        this.#fill([...older.messages, ...newer.messages]);
      };
    });
  }
  /** Adds a page of older messages. During another load, it waits for that one first. */
  loadOlder(): Promise<void> {
    const { pageSize: limit, changes, max } = this.#options;
    return this.#page('older', async () => {
      const found = await this.conversation.readHistory({ before: this.#first, limit, changes, reactions: true });
      return () => {
        this.#first = firstOf(found, limit, this.#first);
        this.#offlineAt = found.isPartial ? 'older' : undefined;
        this.#fill(found.messages);
        this.#dropNewest(max);
      };
    });
  }
  /** Adds a page of newer messages. */
  loadNewer(): Promise<void> {
    const { pageSize: limit, changes, max } = this.#options;
    return this.#page('newer', async () => {
      const found = await this.conversation.readHistory({ after: this.#last, limit, changes, reactions: true });
      return () => {
        this.#last = lastOf(found, limit, this.#last);
        this.#offlineAt = found.isPartial ? 'newer' : undefined;
        this.#fill(found.messages);
        this.#dropOldest(max);
      };
    });
  }
  /** Removes a message that has failed. It otherwise stays until `goTo()`, unless it was cancelled. */
  dismiss(message: Message): void {
    if (this.#unsent.delete(message)) this.invalidate();
  }

  override close(): void {
    super.close();
    this.#followSenders([]);
  }

  // The server announces no new name or picture.
  #followSenders(messages: Iterable<Message>): void {
    const senders = new Set([...messages].map(({ from }) => from));
    for (const [person, stop] of this.#followed) {
      if (senders.delete(person)) continue;
      stop();
      this.#followed.delete(person);
    }
    for (const person of senders) this.#followed.set(person, this.host.facts.profile(person).follow());
  }

  protected build(): TimelineSnapshot {
    this.#followSenders(this.#numbered.values());
    const hasNewer = this.#last !== Infinity;
    return {
      messages: Object.freeze([...this.#sorted(), ...(hasNewer ? [] : this.#unsent)]),
      hasOlder: this.#first > 1,
      hasNewer,
      isLoading: this.#loading !== undefined,
      offlineAt: this.#offlineAt,
      error: this.#error,
    };
  }
  protected defer(emit: () => void): void {
    queueMicrotask(emit);
  }

  // ---------------------------------------------------------------------------------------------------------- loading

  // Calls for the same direction share one page, because scrolling makes many of them.
  async #page(toward: 'older' | 'newer', fetch: () => Promise<() => void>): Promise<void> {
    const edge = (): number => (toward === 'older' ? this.#first : this.#last);
    const requested = edge();
    while (this.#loading) await Promise.allSettled([this.#loading]);
    const hasMore = toward === 'older' ? this.#first > 1 : this.#last !== Infinity;
    if (hasMore && edge() === requested && this.isOpen) await this.#load(undefined, fetch);
  }
  // `fetch` returns the function that applies its result.
  #load(position: Position | undefined, fetch: () => Promise<() => void>): Promise<void> {
    const load = ++this.#loads;
    this.#loadingPosition = position;
    const finish = (error?: ChasquiError): void => {
      this.#loading = this.#loadingPosition = undefined;
      this.#error = error;
      this.invalidate();
    };
    this.#loading = fetch().then(
      (apply) => {
        if (load !== this.#loads) return;
        apply();
        finish();
      },
      (error: unknown) => {
        if (load !== this.#loads) return;
        this.#failedPosition ??= position;
        finish(asError(error));
        throw error;
      },
    );
    this.invalidate();
    return this.#loading;
  }
  // The device emits no event for a message that it has sent just before a restart, so the end is read again.
  #onSynced(): void {
    const { pageSize: limit, changes } = this.#options;
    if (this.#offlineAt) (this.#offlineAt === 'older' ? this.loadOlder() : this.loadNewer()).catch(() => undefined);
    if (this.#failedPosition !== undefined) this.goTo(this.#failedPosition).catch(() => undefined);
    else if (this.#last === Infinity && this.#loads > 0)
      this.conversation.history({ limit, changes }).then(
        (found) => found.forEach((message) => message.isMine && message.changed()),
        () => undefined, // The next sync reads it again.
      );
  }

  // The messages that follow do not continue the window, unless it has already read them from the server.
  #onSkipped(last: number): void {
    const shown = this.#sorted();
    const newest = shown.at(-1)?.number ?? 0;
    if (this.#loadingPosition !== undefined) return void this.goTo(this.#loadingPosition).catch(() => undefined);
    if (this.#last !== Infinity || newest >= last || this.#loads === 0) return;
    this.#last = newest;
    this.invalidate();
    if (this.#options.mayDrop(shown)) this.goTo('end').catch(() => undefined);
  }

  // ---------------------------------------------------------------------------------------------------------- merging

  #stillUnsent(): Set<Message> {
    return new Set(this.host.sending.filter(({ conversation }) => conversation === this.conversation));
  }
  #belongs(message: Message): boolean {
    const { number = 0, isLost, payload } = message;
    if (number < this.#first || number > this.#last || isLost || this.conversation.isHidden(number)) return false;
    return this.#options.changes || payload.content.case !== 'change';
  }
  // The conversation also has the messages that have arrived while the page was read.
  #fill(page: Message[]): void {
    for (const message of [...page, ...this.conversation.messages.values()])
      if (this.#belongs(message)) this.#numbered.set(message.number ?? 0, message);
  }
  #add(message: Message): void {
    const { max, mayDrop } = this.#options;
    if (message.number === undefined) {
      if (!message.isRemark) this.#unsent.add(message);
      return this.invalidate();
    }
    if (this.#unsent.delete(message)) this.invalidate();
    if (!this.#belongs(message)) return;
    this.#numbered.set(message.number, message);
    this.invalidate();
    if (this.#numbered.size <= 2 * max) return;
    if (mayDrop(this.#sorted().slice(0, -max))) this.#dropOldest(max);
    else this.#dropNewest(2 * max);
  }
  #onChange(message?: Message): void {
    if (message?.failure?.code === 'CANCELLED') this.dismiss(message);
    const isShown = !message || this.#unsent.has(message) || this.#numbered.get(message.number ?? 0) === message;
    if (!isShown) return;
    for (const one of message ? [message] : this.#numbered.values())
      if (!this.#belongs(one)) this.#numbered.delete(one.number ?? 0);
    this.invalidate();
    // A restored server reuses the numbers of lost messages, which may lie below the whole window.
    if (message?.isLost && this.#numbered.size === 0) this.goTo('end').catch(() => undefined);
  }
  #sorted(): Message[] {
    return [...this.#numbered].sort(([a], [b]) => a - b).map(([, message]) => message);
  }
  #dropOldest(kept: number): void {
    for (const { number = 0 } of this.#sorted().slice(0, -kept)) {
      this.#numbered.delete(number);
      this.#first = number + 1;
    }
  }
  #dropNewest(kept: number): void {
    for (const { number = 0 } of this.#sorted().slice(kept).reverse()) {
      this.#numbered.delete(number);
      this.#last = number - 1;
    }
  }
}

// Only the last page in each direction is short, or one that ends at a gap. An empty one then leaves the `edge`.
function firstOf({ messages, isPartial }: ReadPage, limit: number, edge: number): number {
  return messages.length < limit && !isPartial ? 1 : (messages[0]?.number ?? edge);
}
function lastOf({ messages, isPartial }: ReadPage, limit: number, edge: number): number {
  return messages.length < limit && !isPartial ? Infinity : (messages.at(-1)?.number ?? edge);
}

guard(Timeline.prototype, timelineMethods);
