// The messages of an open conversation that are shown: a stretch without gaps that moves with the reader, so that a
// conversation of 100,000 messages is as quick as one of 100.
import type { Conversation, Message, Person } from '@chasqui/client';
import { batch, signal } from '@preact/signals';

import { inBackground } from './in_background.js';
import { ReadPosition } from './read_position.js';
import { placeIn, rememberPlace, type ReadingPlace } from './scroll_memory.js';
import { listVersion, unsent } from './session.js';
import { streamed } from './streamed.js';

const pageMessages = 40;
const shownMax = 160;

function place(message: Message): number {
  return message.number ?? Number.MAX_SAFE_INTEGER;
}

let shown: Timeline | undefined;
let toShow: Message | undefined; // in the conversation that is opened next

// What this page has sent, wherever in it.
export function showSent(message: Message): void {
  if (shown?.conversation === message.conversation) shown.addSent(message);
  else toShow = message;
  rememberPlace(message.conversation, undefined);
}

export function dropShown(message: Message): void {
  shown?.remove(message);
}

// Where the view scrolls. Each request is a new object, so the same message can be requested twice.
export type Target =
  | { kind: 'end' }
  | { kind: 'unread' | 'message' | 'day'; number: number }
  | { kind: 'place'; number: number; bottomPx: number };

export class Timeline {
  readonly conversation: Conversation;
  readonly read: ReadPosition;
  readonly messages = signal<Message[]>([]);
  readonly streams = signal(new Map<Person, string>()); // the answers that bots are writing
  readonly isLoading = signal(true);
  readonly hasNewer = signal(false); // the last messages are not among those shown
  readonly target = signal<Target>({ kind: 'end' });
  // After a return to an earlier place, the number of the first unread message until it reaches the screen.
  readonly unreadBelow = signal<number | undefined>(undefined);
  isAtEnd = true; // the view follows new messages
  topRow: ReadingPlace | undefined; // set by the view
  #hasOlder = true;
  #arrived: Message[] | undefined = []; // the messages that arrive during a load; undefined between loads
  #paging: { toward: 'older' | 'newer'; done: Promise<unknown> } | undefined; // the last load of a further page
  readonly #stops: (() => void)[];

  constructor(conversation: Conversation) {
    this.conversation = conversation;
    this.read = new ReadPosition(conversation);
    shown = this; // eslint-disable-line @typescript-eslint/no-this-alias -- the page shows one
    if (toShow?.conversation === conversation) this.add(toShow);
    toShow = undefined;
    const { account } = conversation;
    const add = (message: Message): void => {
      if (message.conversation === conversation) this.add(message);
    };
    const refresh = (changed: { conversation: Conversation }): void => {
      if (changed.conversation === conversation) this.#show(this.messages.value);
    };
    this.#stops = [
      account.on('message', add),
      account.on('sent', add),
      account.on('stream', ({ conversation: where, person, text, isOver, message }) => {
        if (where !== conversation) return;
        const streams = new Map(this.streams.peek());
        if (message && streams.get(person)) streamed.add(message);
        if (isOver) streams.delete(person);
        else streams.set(person, text);
        this.streams.value = streams;
      }),
      account.on('group', ({ change }) => {
        if (change) add(change);
      }),
      account.on('receipt', (message) => {
        if (message.number !== undefined) add(message);
        refresh(message);
        // The row now has a number and the server's time.
        if (message.state === 'accepted' && message.conversation === conversation)
          this.messages.value = [...this.messages.value];
      }),
      listVersion.subscribe(() => this.#dropHidden()),
    ];
    if (!account.isSynced) inBackground(this.#addOwnAfterSync()); // rejects when the account closes
  }
  // The SDK emits no event for a message or edit that this device sent just before a reload.
  async #addOwnAfterSync(): Promise<void> {
    await this.conversation.account.untilSynced();
    if (shown !== this) return;
    for (const message of await this.conversation.history({ limit: pageMessages })) {
      if (!message.isMine) continue;
      this.add(message);
      message.changed();
    }
  }
  #dropHidden(): void {
    const messages = this.messages.peek();
    if (!messages.some(({ number = -1 }) => this.conversation.isHidden(number))) return;
    this.#show(messages);
    if (this.messages.peek().length > 0) return;
    // No row is left to scroll from, but the chat may have other messages.
    this.hasNewer.value = false;
    inBackground(this.goTo('unread')); // Opening the chat again reports the error.
  }
  close(): void {
    if (shown === this) shown = undefined;
    // A chat that was left before its messages appeared keeps its earlier place.
    if (this.topRow?.message.number) rememberPlace(this.conversation, this.isAtEnd ? undefined : this.topRow);
    for (const stop of this.#stops) stop();
  }

  // Goes to a message, to the first unread one, or to the end. Supersedes a load that is in flight.
  // A 'message' is centred and outlined, and the first message of a 'day' goes to the top.
  // 'resume' returns to the place where the user left the chat. Without one, or if unread messages are above it, it
  // acts like 'unread'.
  goTo(where: number | 'unread' | 'end' | 'resume', kind: 'message' | 'day' = 'message'): Promise<void> {
    const { conversation, read } = this;
    this.isLoading.value = true;
    return this.#load(async () => {
      const lastBefore = conversation.last?.number ?? 0;
      // firstUnread() reads every unread message, so a jump reuses the position that the view already has.
      const known =
        typeof where === 'number' && conversation.unread > 0
          ? (read.bypassed.peek() ?? read.firstUnseen(this.messages.peek())?.number)
          : undefined;
      const unread = where === 'end' ? undefined : (known ?? (await conversation.firstUnread())?.number);
      const left = where === 'resume' ? placeIn(conversation) : undefined;
      const resumed = left && place(left.message) < (unread ?? Infinity) ? left : undefined;
      const number = typeof where === 'number' ? where : (resumed?.message.number ?? unread);
      const page = { limit: pageMessages, changes: true };
      const [older, newer = []] = await Promise.all([
        conversation.history(number ? { ...page, before: number, limit: pageMessages / 2 } : page),
        number ? conversation.history({ ...page, after: number - 1 }) : undefined,
      ]);
      return () => {
        const found = [...older, ...newer];
        this.hasNewer.value = newer.length === pageMessages;
        this.#hasOlder = (found[0]?.number ?? 1) > 1;
        this.#show([...found, ...this.#ownAfter(found)]);
        // Messages that arrived during this load are not read, even though firstUnread() did not see them.
        const readUpTo = conversation.unread === 0 ? (found.at(-1)?.number ?? 0) : lastBefore;
        // Going to the end passes everything before the last page, even if that page has only own messages.
        const passed = where === 'end' ? (found[0]?.number ?? 0) : 0;
        read.start(unread, Math.max(readUpTo, passed), typeof where === 'number');
        this.isAtEnd = !number;
        this.unreadBelow.value = resumed && unread;
        if (where === 'end') read.skip(found);
        if (!number) this.target.value = { kind: 'end' };
        else if (resumed) this.target.value = { kind: 'place', number, bottomPx: resumed.bottomPx };
        else this.target.value = { kind: typeof where === 'number' ? kind : 'unread', number };
      };
    });
  }

  // Loads another page, unless that would drop messages at the other end.
  async extend(): Promise<void> {
    if (this.messages.value.length + pageMessages > shownMax) return;
    await (this.hasNewer.value ? this.newer() : this.older());
  }
  // A reader who reaches one end while the other end is loading causes no further scroll event, so the request waits.
  async older(): Promise<void> {
    if (this.#arrived && this.#paging?.toward === 'newer') await this.#paging.done;
    const [first] = this.messages.value;
    if (this.#arrived || !this.#hasOlder || !first?.number) return;
    await this.#loadPage('older', async () => {
      const found = await this.conversation.history({ before: first, limit: pageMessages, changes: true });
      return () => {
        this.#hasOlder = (found[0]?.number ?? 1) > 1;
        this.#show([...found, ...this.messages.value]);
        this.#dropNewest();
      };
    });
  }
  async newer(): Promise<void> {
    if (this.#arrived && this.#paging?.toward === 'older') await this.#paging.done;
    const last = this.messages.value.findLast(({ number }) => number !== undefined);
    if (this.#arrived || !this.hasNewer.value || !last) return;
    await this.#loadPage('newer', async () => {
      const found = await this.conversation.history({ after: last, limit: pageMessages, changes: true });
      return () => {
        this.hasNewer.value = found.length === pageMessages;
        this.#show([...this.messages.value, ...found, ...this.#ownAfter([last, ...found])]);
        this.#dropOldest();
      };
    });
  }
  #loadPage(toward: 'older' | 'newer', fetch: () => Promise<() => void>): Promise<void> {
    const load = this.#load(fetch);
    this.#paging = { toward, done: Promise.allSettled([load]) };
    return load;
  }
  // `fetch` returns the function that applies its result. That function is not called if a later load has begun.
  async #load(fetch: () => Promise<() => void>): Promise<void> {
    const arrived = [...(this.#arrived ?? [])];
    this.#arrived = arrived;
    let apply: (() => void) | undefined;
    try {
      apply = await fetch();
    } finally {
      if (this.#arrived === arrived)
        batch(() => {
          this.#arrived = undefined;
          apply?.();
          this.isLoading.value = false;
          for (const message of arrived) if (message.state !== 'failed') this.add(message);
        });
    }
  }
  // Own messages that follow `found`: unsent ones, and accepted ones that the stored history does not have yet.
  #ownAfter(found: Message[]): Message[] {
    if (this.hasNewer.value) return [];
    const last = found.at(-1)?.number ?? 0;
    const accepted = [...this.conversation.messages.values()].filter((one) => one.isMine && place(one) > last);
    return [...accepted, ...unsent(this.conversation)];
  }

  // Sending takes the user to the end.
  addSent(message: Message): void {
    if (this.hasNewer.value || this.isLoading.value) {
      inBackground(this.goTo('end')); // the message is sent even if the history fails to load
    } else {
      this.read.skip(this.messages.value);
      this.target.value = { kind: 'end' };
    }
    this.add(message);
  }
  add(message: Message): void {
    this.#arrived?.push(message);
    const { value } = this.messages;
    const first = value.find(({ number }) => number !== undefined); // what is still being sent has no place yet
    // An answer to one's own message may come before what was said earlier.
    const isAbove = this.#hasOlder && first !== undefined && place(message) < place(first);
    if (this.hasNewer.value || value.includes(message) || isAbove) return;
    this.#show([...value, message]);
    if (value.length < 2 * shownMax) return;
    if (this.isAtEnd && !this.read.firstUnseen(value.slice(0, 1 - shownMax))) this.#dropOldest();
    else this.#dropNewest(2 * shownMax);
  }
  remove(message: Message): void {
    this.#show(this.messages.value.filter((one) => one !== message));
  }

  #dropOldest(): void {
    if (this.messages.value.length > shownMax) this.#hasOlder = true;
    this.#show(this.messages.value.slice(-shownMax));
  }
  #dropNewest(kept = shownMax): void {
    if (this.messages.value.length > kept) this.hasNewer.value = true;
    this.#show(this.messages.value.slice(0, kept));
  }
  // Shows each message once, in the server's order, without the hidden ones. Unsent messages come last.
  #show(messages: Message[]): void {
    const next = [...new Map(messages.map((message) => [message.number ?? message, message])).values()]
      .filter((message) => !this.conversation.isHidden(message.number ?? -1))
      .sort((a, b) => place(a) - place(b));
    const { value } = this.messages;
    if (next.length !== value.length || next.some((message, i) => message !== value[i])) this.messages.value = next;
  }
}
