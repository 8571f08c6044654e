// An account's conversations, in the order of a chat list.
import type { Conversation } from './conversation.js';
import type { ConversationHost } from './conversation_host.js';
import { Observable } from './observable.js';

export interface ChatListOptions {
  /** Which conversations to list. By default, these are all but the blocked and the deleted ones. */
  filter?: (conversation: Conversation) => boolean;
  /** The time in milliseconds by which a conversation is sorted. The default is that of its `lastActivity`. */
  timeOf?: (conversation: Conversation) => number | undefined;
  /** Lists only this many at first, and as many more after each `loadMore()`. By default, it lists all. */
  pageSize?: number;
}

export interface ChatListSnapshot {
  /** Pinned conversations first, and then the most recently active. */
  readonly conversations: readonly Conversation[];
  readonly hasMore: boolean;
  /** True while conversations or their last messages may still be missing, so that an empty list means nothing yet. */
  readonly isLoading: boolean;
}

const changeDelayMs = 30; // A timer, because a hidden page has no animation frames.
const loadsMax = 8;
const arrivalMs = 1_000; // The events after a skip are stored before they are reported.

/** Get one from `account.chatList()`, and render its `snapshot` after each `change` event. */
export class ChatList extends Observable<ChatListSnapshot> {
  readonly #options: Required<ChatListOptions>;
  #toLoad: Conversation[] = []; // Their last message is unknown.
  #size: number;
  #loads = 0;
  #hasSynced = false;
  #skipTimer: ReturnType<typeof setTimeout> | undefined;

  /** @internal */
  constructor(host: ConversationHost, options: ChatListOptions) {
    super(host);
    const {
      filter = ({ isBlocked, settings }) => !isBlocked && !settings.isDeleted,
      timeOf = ({ lastActivity }) => lastActivity?.getTime(),
      pageSize = Infinity,
    } = options;
    this.#options = { filter, timeOf, pageSize };
    this.#size = pageSize;
    this.register({
      conversation: undefined,
      onMessage: () => this.invalidate(),
      onChange: () => this.invalidate(),
      onSynced: () => this.#onSynced(),
      onSkipped: () => this.#onSkipped(),
      holds: () => false,
    });
    if (host.isSynced) this.#onSynced();
  }

  /** Lists another `pageSize` conversations. */
  loadMore(): void {
    this.#size += this.#options.pageSize;
    this.invalidate();
  }
  /** Makes a new snapshot. Call it when something of your own has changed that `filter` or `timeOf` depends on. */
  update(): void {
    this.invalidate();
  }

  protected build(): ChatListSnapshot {
    const { filter, timeOf } = this.#options;
    const all = this.host.conversations
      .filter((one) => filter(one))
      .map((one) => ({ one, isPinned: one.settings.isPinned, timeMs: timeOf(one) ?? 0 }))
      .sort((a, b) => Number(b.isPinned) - Number(a.isPinned) || b.timeMs - a.timeMs);
    return {
      conversations: Object.freeze(all.slice(0, this.#size).map(({ one }) => one)),
      hasMore: all.length > this.#size,
      isLoading: !this.#hasSynced || this.#loads > 0,
    };
  }
  protected defer(emit: () => void): void {
    setTimeout(emit, changeDelayMs);
  }

  // Node.js stores no history, so after a restart only the server has the last message of a quiet conversation.
  #onSynced(): void {
    this.#hasSynced = true;
    this.#toLoad = this.host.conversations.filter((one) => one.lacksLastMessage).reverse();
    while (this.#toLoad.length > 0 && this.#loads < loadsMax && this.isOpen) void this.#loadLastMessages();
    this.invalidate();
  }
  #onSkipped(): void {
    clearTimeout(this.#skipTimer);
    this.#skipTimer = setTimeout(() => this.host.isSynced && this.#onSynced(), arrivalMs);
  }
  async #loadLastMessages(): Promise<void> {
    this.#loads++;
    for (let one = this.#toLoad.pop(); one && this.isOpen; one = this.#toLoad.pop())
      await one.history({ limit: 1, changes: true, reactions: false }).catch(() => undefined); // The next sync retries.
    this.#loads--;
    this.invalidate();
  }
}
