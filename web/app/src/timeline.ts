// The open conversation as the view needs it: the SDK's timeline, where to scroll, and how far the user has read.
import type { Conversation, Message, Person, Timeline as MessageWindow } from '@chasqui/client';
import { batch, signal } from '@preact/signals';

import { inBackground } from './in_background.js';
import { ReadPosition } from './read_position.js';
import { placeIn, rememberPlace, type ReadingPlace } from './scroll_memory.js';
import { streamed } from './streamed.js';

// The window moves with the reader, so that a conversation of 100,000 messages is as quick as one of 100.
const pageMessages = 40;
const shownMax = 160;
// Stands for a first unread message that an offline device lacks. Everything on the screen then stays unread.
const unknownUnread = -1;

let shown: Timeline | undefined;

// Sending takes the user to the end of that conversation.
export function showSent({ conversation }: Message): void {
  if (shown?.conversation === conversation) shown.followSent();
  rememberPlace(conversation, undefined);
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
  readonly offlineAt = signal<'older' | 'newer' | undefined>(undefined); // where more messages need a connection
  readonly target = signal<Target>({ kind: 'end' });
  // After a return to an earlier place, the number of the first unread message until it reaches the screen.
  readonly unreadBelow = signal<number | undefined>(undefined);
  isAtEnd = true; // the view follows new messages
  topRow: ReadingPlace | undefined; // set by the view
  readonly #window: MessageWindow;
  #numbers = ''; // of `messages`
  #jumps = 0; // Only the last call of goTo() takes effect.
  #isAwaitingWindow = false; // Its new messages must appear together with their target.
  readonly #stopStreams: () => void;
  readonly #stopConnection: () => void;

  constructor(conversation: Conversation) {
    this.conversation = conversation;
    this.read = new ReadPosition(conversation);
    shown = this; // eslint-disable-line @typescript-eslint/no-this-alias -- the page shows one
    const mayDrop = (oldest: readonly Message[]): boolean => this.isAtEnd && !this.read.firstUnseen([...oldest]);
    this.#window = conversation.timeline({ at: 'none', pageSize: pageMessages, max: shownMax, changes: true, mayDrop });
    this.#window.subscribe(({ messages, isLoading }) => {
      if (this.#isAwaitingWindow && !isLoading) return;
      const isAllHidden = messages.length === 0 && this.messages.peek().some(({ number }) => number !== undefined);
      this.#show();
      // No row is left to scroll from, but the chat may have other messages.
      if (isAllHidden) inBackground(this.goTo('unread')); // Opening the chat again reports the error.
    });
    this.#stopConnection = conversation.account.on('connection', ({ isSynced }) => {
      if (isSynced && this.read.bypassed.peek() === unknownUnread) inBackground(this.#locateUnread());
    });
    this.#stopStreams = conversation.account.on('stream', ({ conversation: where, person, text, isOver, message }) => {
      if (where !== conversation) return;
      const streams = new Map(this.streams.peek());
      if (message && streams.get(person)) streamed.add(message);
      if (isOver) streams.delete(person);
      else streams.set(person, text);
      this.streams.value = streams;
    });
  }
  close(): void {
    if (shown === this) shown = undefined;
    // A chat that was left before its messages appeared keeps its earlier place.
    if (this.topRow?.message.number) rememberPlace(this.conversation, this.isAtEnd ? undefined : this.topRow);
    this.#stopStreams();
    this.#stopConnection();
    this.#window.close();
  }

  // Goes to a message, to the first unread one, or to the end. Supersedes a load that is in flight.
  // A 'message' is centred and outlined, and the first message of a 'day' goes to the top.
  // 'resume' returns to the place where the user left the chat. Without one, or if unread messages are above it, it
  // acts like 'unread'.
  async goTo(where: number | 'unread' | 'end' | 'resume', kind: 'message' | 'day' = 'message'): Promise<void> {
    const jump = ++this.#jumps;
    this.isLoading.value = true;
    let aim: (() => void) | undefined;
    try {
      aim = await this.#load(where, kind, () => jump === this.#jumps);
    } finally {
      if (jump === this.#jumps)
        batch(() => {
          this.#isAwaitingWindow = false;
          this.#show();
          aim?.();
          this.isLoading.value = false;
        });
    }
  }
  // Returns the function that points the view at the loaded messages.
  async #load(
    where: Parameters<Timeline['goTo']>[0],
    kind: 'message' | 'day',
    isWanted: () => boolean,
  ): Promise<(() => void) | undefined> {
    const { conversation, read } = this;
    const lastBefore = conversation.last?.number ?? 0;
    // firstUnread() may need the server, so a jump reuses the position that the view already has.
    const known =
      typeof where === 'number' && conversation.unread > 0
        ? (read.bypassed.peek() ?? read.firstUnseen(this.messages.peek())?.number)
        : undefined;
    const found = where === 'end' ? undefined : (known ?? (await this.#firstUnread(where === 'unread')));
    const unread = found === unknownUnread ? undefined : found;
    if (!isWanted()) return undefined;
    const left = where === 'resume' ? placeIn(conversation) : undefined;
    const resumed = left && (left.message.number ?? Infinity) < (unread ?? Infinity) ? left : undefined;
    const number = typeof where === 'number' ? where : (resumed?.message.number ?? unread);
    this.#isAwaitingWindow = true;
    await this.#window.goTo(number ?? 'end');
    return () => {
      const loaded = this.messages.peek().filter((message) => message.number !== undefined);
      // Messages that arrived during this load are not read, even though firstUnread() did not see them.
      const readUpTo = conversation.unread === 0 ? (loaded.at(-1)?.number ?? 0) : lastBefore;
      // Going to the end passes everything before the last page, even if that page has only own messages.
      const passed = where === 'end' ? (loaded[0]?.number ?? 0) : 0;
      if (found === unknownUnread) read.bypassed.value = unknownUnread;
      else read.start(unread, Math.max(readUpTo, passed), typeof where === 'number');
      this.isAtEnd = !number;
      this.unreadBelow.value = resumed && unread;
      if (where === 'end') read.skip(loaded);
      if (!number) this.target.value = { kind: 'end' };
      else if (resumed) this.target.value = { kind: 'place', number, bottomPx: resumed.bottomPx };
      else this.target.value = { kind: typeof where === 'number' ? kind : 'unread', number };
    };
  }

  async #firstUnread(isRequired: boolean): Promise<number | undefined> {
    try {
      return (await this.conversation.firstUnread())?.number;
    } catch (error) {
      if (isRequired || this.conversation.account.isOnline) throw error;
      return unknownUnread;
    }
  }
  async #locateUnread(): Promise<void> {
    const first = await this.conversation.firstUnread();
    if (this.read.bypassed.peek() === unknownUnread) this.read.start(first?.number, 0, true);
  }

  // Loads another page, unless that would drop messages at the other end.
  async extend(): Promise<void> {
    if (this.messages.value.length + pageMessages > shownMax) return;
    await (this.hasNewer.value ? this.newer() : this.older());
  }
  async older(): Promise<void> {
    if (!this.isLoading.peek()) await this.#window.loadOlder();
  }
  async newer(): Promise<void> {
    if (!this.isLoading.peek()) await this.#window.loadNewer();
  }

  followSent(): void {
    this.read.divider.value = 0; // The user has answered the new messages.
    if (this.hasNewer.value || this.isLoading.value) {
      inBackground(this.goTo('end')); // the message is sent even if the history fails to load
    } else {
      this.read.skip(this.messages.value);
      this.target.value = { kind: 'end' };
      this.#show();
    }
  }
  remove(message: Message): void {
    this.#window.dismiss(message);
  }

  // Each bubble follows its own message, so the list is rendered again only if its rows or their numbers change.
  #show(): void {
    const { messages, hasNewer, offlineAt } = this.#window.snapshot;
    const numbers = messages.map(({ number }) => number).join();
    const rows = this.messages.peek();
    batch(() => {
      this.hasNewer.value = hasNewer;
      this.offlineAt.value = offlineAt;
      if (numbers !== this.#numbers || rows.length !== messages.length || messages.some((one, i) => one !== rows[i]))
        this.messages.value = [...messages];
      this.#numbers = numbers;
    });
  }
}
