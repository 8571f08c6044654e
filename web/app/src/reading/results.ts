// The messages of one chat that match a query. They load in pages, and follow new, edited and erased messages.
import type { Conversation, Message, SearchOptions } from '@chasqui/client';
import { batch, signal } from '@preact/signals';

import { isErased } from '../message_lookup.js';
import { inTurn } from '../search.js';

const pageMessages = 50;
const resultsMax = 1_000;

export interface Query extends Pick<SearchOptions, 'has' | 'before' | 'from' | 'since' | 'until'> {
  words: string;
  max?: number; // of the results that are kept; `resultsMax` by default
  matches: (message: Message) => boolean; // must not accept a message that the other fields exclude
}

export class Results {
  readonly messages = signal<Message[]>([]); // newest first
  // Messages below this number have not been searched. It is 0 once all have been.
  readonly cursor = signal(Infinity);
  readonly isPartial = signal(false); // A page could not cover all messages.
  readonly #conversation: Conversation;
  readonly #query: Query;
  #loading: Promise<void> | undefined;
  #changedDuringLoad: Message[] = [];
  #isStopped = false;

  constructor(conversation: Conversation, query: Query) {
    this.#conversation = conversation;
    this.#query = query;
    this.cursor.value = query.before ?? Infinity;
  }

  get hasMore(): boolean {
    return this.cursor.value > 0;
  }
  get isFull(): boolean {
    return this.messages.value.length >= (this.#query.max ?? resultsMax);
  }

  // Keeps the results current until the returned function is called.
  follow(): () => void {
    const { account } = this.#conversation;
    const stops = [
      ...(['message', 'sent', 'receipt', 'update'] as const).map((event) =>
        account.on(event, (message) => {
          if (message.conversation === this.#conversation) this.#onChanged(message);
        }),
      ),
      account.on('erased', ({ conversation, number }) => {
        if (conversation === this.#conversation) this.#remove(number);
      }),
    ];
    return () => {
      this.#isStopped = true;
      for (const stop of stops) stop();
    };
  }

  // Loads the next page, unless one is already loading.
  loadMore(): Promise<void> {
    return (this.#loading ??= inTurn(() => this.#loadPage().finally(() => (this.#loading = undefined))));
  }

  async #loadPage(): Promise<void> {
    if (this.#isStopped || !this.hasMore || this.isFull) return;
    const conversation = this.#conversation;
    const { words, has, from, since, until } = this.#query;
    const before = Math.min(this.cursor.peek(), Number.MAX_SAFE_INTEGER);
    const options = { conversation, has, from, since, until, before, limit: pageMessages };
    const { messages: page, next, isComplete } = await conversation.account.searchPage(words, options);
    batch(() => {
      if (!isComplete) this.isPartial.value = true;
      this.cursor.value = next === undefined ? 0 : Math.min(before - 1, ...page.map(({ number = 0 }) => number));
      this.#add([...page, ...this.#changedDuringLoad.splice(0)].filter(this.#query.matches));
    });
  }
  #onChanged(message: Message): void {
    if (!this.#query.matches(message)) return this.#remove(message.number);
    if (this.#loading) this.#changedDuringLoad = [...this.#changedDuringLoad, message].slice(-resultsMax);
    this.#add([message]);
  }
  #add(messages: Message[]): void {
    const { before = Infinity, max = resultsMax } = this.#query;
    const added = messages.filter(
      (message) => (message.number ?? -1) >= this.cursor.peek() && (message.number ?? 0) < before && !isErased(message),
    );
    const byNumber = new Map([...this.messages.peek(), ...added].map((message) => [message.number, message]));
    const all = [...byNumber.values()].sort((a, b) => (b.number ?? 0) - (a.number ?? 0));
    if (all.length > max) this.cursor.value = all[max - 1]?.number ?? 0;
    this.messages.value = all.slice(0, max);
  }
  #remove(number: number | undefined): void {
    const kept = this.messages
      .peek()
      .filter((one) => one.number !== number && !one.conversation.isHidden(one.number ?? 0));
    if (kept.length < this.messages.peek().length) this.messages.value = kept;
  }
}
