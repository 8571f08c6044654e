// The messages of an open conversation that are shown: a stretch without gaps that moves with the reader, so that a
// conversation of 100,000 messages is as quick as one of 100.
import type { Account, Conversation, Message } from '@chasqui/client';
import { signal } from '@preact/signals';

import { unsent } from './session.js';

const pageMessages = 40;
const shownMax = 160;
const writingMs = 7_000; // from the last word of it
const unreadShownMax = 120; // of those that one comes back to

function place(message: Message): number {
  return message.number ?? Infinity;
}

let shown: Timeline | undefined;
let toShow: Message | undefined; // in the conversation that is opened next

// What this page has sent, wherever in it.
export function showSent(message: Message): void {
  if (shown?.conversation === message.conversation) shown.addSent(message);
  else toShow = message;
}

export function dropShown(message: Message): void {
  shown?.remove(message);
}

export class Timeline {
  readonly conversation: Conversation;
  readonly messages = signal<Message[]>([]);
  readonly isLoading = signal(true);
  readonly hasNewer = signal(false); // the last messages are not among those shown
  readonly sentHere = signal(0); // counts; who writes is taken to the end
  firstUnread = 0; // the number of that message, as of opening; 0: all was read
  #hasOlder = true;
  #isPaging = false;
  readonly #stops: (() => void)[];

  constructor(conversation: Conversation) {
    this.conversation = conversation;
    shown = this; // eslint-disable-line @typescript-eslint/no-this-alias -- the page shows one
    if (toShow?.conversation === conversation) this.add(toShow);
    toShow = undefined;
    const { account } = conversation;
    const add = (message: Message): void => {
      if (message.conversation === conversation) this.add(message);
    };
    this.#stops = [
      account.on('message', add),
      account.on('sent', add),
      account.on('group', ({ change }) => {
        if (change) add(change);
      }),
      account.on('receipt', (message) => {
        if (message.conversation === conversation) this.#sort();
      }),
    ];
  }
  close(): void {
    for (const stop of this.#stops) stop();
  }

  // At the end, or around the message of that number.
  async start(at?: number): Promise<void> {
    const { conversation } = this;
    this.isLoading.value = true;
    const unread = Math.min(conversation.unread, unreadShownMax);
    const found = await conversation.history(
      at === undefined
        ? { limit: Math.max(pageMessages, unread + 10), changes: true }
        : { before: at + pageMessages / 2, limit: pageMessages, changes: true },
    );
    const others = found.filter(({ isMine, content }) => !isMine && content.kind !== 'change');
    this.firstUnread = at === undefined && unread > 0 ? (others.at(-unread)?.number ?? 0) : 0;
    const last = found.at(-1)?.number ?? 0;
    this.hasNewer.value = at !== undefined && last < (conversation.last?.number ?? 0);
    this.#hasOlder = (found[0]?.number ?? 1) > 1;
    const since = this.messages.value.filter((message) => place(message) > last); // they came meanwhile
    const own = this.hasNewer.value ? [] : unsent(conversation);
    this.messages.value = [...new Set([...found, ...(at === undefined ? since : []), ...own])];
    this.isLoading.value = false;
  }

  async older(): Promise<void> {
    const [first] = this.messages.value;
    if (!this.#hasOlder || !first?.number) return;
    await this.#page(async () => {
      const found = await this.conversation.history({ before: first, limit: pageMessages, changes: true });
      this.#hasOlder = found.length > 0 && (found[0]?.number ?? 1) > 1;
      const all = [...found, ...this.messages.value];
      if (all.length > shownMax) this.hasNewer.value = true;
      this.messages.value = all.slice(0, shownMax);
    });
  }
  async newer(): Promise<void> {
    const last = this.messages.value.at(-1);
    if (!this.hasNewer.value || !last?.number) return;
    await this.#page(async () => {
      const found = await this.conversation.history({ after: last, limit: pageMessages, changes: true });
      this.hasNewer.value = found.length === pageMessages;
      const own = this.hasNewer.value ? [] : unsent(this.conversation);
      const all = [...new Set([...this.messages.value, ...found, ...own])];
      if (all.length > shownMax) this.#hasOlder = true;
      this.messages.value = all.slice(-shownMax);
    });
  }
  async #page(load: () => Promise<void>): Promise<void> {
    if (this.#isPaging || this.isLoading.value) return;
    this.#isPaging = true;
    try {
      await load();
    } finally {
      this.#isPaging = false;
    }
  }

  addSent(message: Message): void {
    const isAway = this.hasNewer.value;
    if (isAway) {
      this.hasNewer.value = false;
      this.messages.value = [];
    }
    this.add(message);
    this.sentHere.value++;
    if (isAway) void this.start();
  }
  add(message: Message): void {
    const { value } = this.messages;
    const first = value.find(({ number }) => number !== undefined); // what is still being sent has no place yet
    // An answer to one's own message may come before what was said earlier.
    const isAbove = this.#hasOlder && first !== undefined && place(message) < place(first);
    if (this.hasNewer.value || value.includes(message) || isAbove) return;
    this.messages.value = [...value, message];
    this.#sort();
  }
  remove(message: Message): void {
    this.messages.value = this.messages.value.filter((one) => one !== message);
  }
  // A message has its place once the server has taken it.
  #sort(): void {
    const { value } = this.messages;
    const isSorted = value.every((message, i) => i === 0 || place(value[i - 1] as Message) <= place(message));
    if (!isSorted)
      this.messages.value = [...value].sort((a, b) => (place(a) < place(b) ? -1 : place(a) > place(b) ? 1 : 0));
  }
}

// Tells the names of those who write there now.
export function hearWriters(account: Account, conversation: Conversation, told: (names: string[]) => void): () => void {
  const writers = new Map<string, ReturnType<typeof setTimeout>>();
  const end = (handle: string): void => {
    clearTimeout(writers.get(handle));
    if (writers.delete(handle)) told([...writers.keys()]);
  };
  const stops = [
    account.on('typing', ({ conversation: where, person: { handle }, isOver }) => {
      if (where !== conversation) return;
      if (isOver) return end(handle);
      clearTimeout(writers.get(handle));
      writers.set(
        handle,
        setTimeout(() => {
          end(handle);
        }, writingMs),
      );
      told([...writers.keys()]);
    }),
    account.on('message', (message) => {
      if (message.conversation === conversation) end(message.from.handle);
    }),
  ];
  return () => {
    for (const stop of stops) stop();
    for (const timer of writers.values()) clearTimeout(timer);
  };
}
