// Stores the events that a device receives, and erases hidden messages.
//
// The journal keeps an event until the application has handled it and the archive, if there is one, has stored it.
import type { Archive } from './archive.js';
import { alone, idBytes, toHex } from './bytes.js';
import { shownBy } from './contents.js';
import { About_Kind, type Event } from './gen/proto/client_pb.js';
import { GroupTitles } from './group_titles.js';
import { hiddenFrom } from './hidden.js';
import type { ConversationState, News } from './news.js';
import { stateOf } from './news_of.js';
import type { Login, Store } from './platform.js';
import { ShownMarks } from './shown.js';
import type { Transport } from './transport.js';

export class Incoming {
  readonly #archive: Archive | undefined;
  readonly #transport: Transport;
  readonly #login: () => Login;
  readonly #tell: (news: News) => void;
  readonly #shown: ShownMarks;
  readonly #titles: GroupTitles;
  readonly #hidden = new Map<string, number[]>(); // by conversation
  // Each of these maps a conversation to a sequence number.
  readonly #lastUnhandled = new Map<string, number>(); // of other devices
  readonly #lastOwn = new Map<string, number>(); // of this device, whose events need no handling
  readonly #compactAt = new Map<string, number>(); // the last hidden content that the journal may still contain

  constructor(store: Store, transport: Transport, login: () => Login, tell: (news: News) => void) {
    this.#archive = store.archive;
    this.#transport = transport;
    this.#login = login;
    this.#tell = tell;
    this.#titles = new GroupTitles(store);
    this.#shown = new ShownMarks(store.archive, (conversation, seq) => {
      transport.tell({ case: 'markShown', value: { conversation: idBytes(conversation), seq: BigInt(seq) } });
      if (seq < (this.#compactAt.get(conversation) ?? Infinity)) return;
      this.#compactAt.delete(conversation);
      transport.compact();
    });
    if (!store.archive) return;
    store.archive.onErased = (erasures) => tell({ kind: 'erased', erasures });
    store.archive.onFailed = (why) => transport.fail(why, 'storage');
  }

  // Completes the writes and erasures that the previous run did not finish.
  async load(): Promise<void> {
    if (!this.#archive) await this.#titles.load();
    this.eraseHidden();
    for (const { conversation, event } of this.#journaled()) {
      this.#store(conversation, event);
      (this.#isOwn(event) ? this.#lastOwn : this.#lastUnhandled).set(conversation, Number(event.seq));
    }
    for (const [conversation, seq] of this.#lastOwn) {
      if (!this.#lastUnhandled.has(conversation)) this.markHandled(conversation, seq);
    }
    this.#archive?.expire();
  }
  async settled(): Promise<void> {
    await this.#shown.settled();
    await this.#titles.saved();
  }

  add(conversation: string, event: Event): void {
    if (event.body.case === 'payload') event.body.value = alone(event.body.value);
    this.#store(conversation, event);
    if (event.body.case === 'change') this.saveGroup(conversation, shownBy(event.body.value));
    const seq = Number(event.seq);
    if (!this.#isOwn(event)) {
      this.#lastUnhandled.set(conversation, seq);
      this.#tell({ kind: 'event', conversation, event });
      return;
    }
    if (event.expiresMs !== 0n) this.#tell({ kind: 'expires', conversation, seq, timeMs: Number(event.expiresMs) });
    this.#lastOwn.set(conversation, seq);
    if (!this.#lastUnhandled.has(conversation)) this.markHandled(conversation, seq);
  }
  #store(conversation: string, event: Event): void {
    this.#archive?.add(conversation, event);
    const hidden = this.#hidden.get(conversation) ?? [];
    if (event.about?.kind === About_Kind.EDIT && hiddenFrom(hidden, Number(event.about.seq)) !== undefined)
      this.#compactAfter(conversation, Number(event.seq));
  }
  #compactAfter(conversation: string, seq: number): void {
    this.#compactAt.set(conversation, Math.max(seq, this.#compactAt.get(conversation) ?? 0));
  }
  saveGroup(group: string, details: { title?: string; picture?: string }): void {
    if (this.#archive) this.#archive.keep(group, details);
    else if (details.title !== undefined) this.#titles.set(group, details.title);
  }
  saveMarks({ conversation, user, deliveredSeq, readSeq }: Extract<News, { kind: 'marks' }>): void {
    const others = this.#archive?.conversation(conversation)?.marks?.filter((mark) => mark.user !== user) ?? [];
    this.#archive?.keep(conversation, { marks: [...others, { user, deliveredSeq, readSeq }] });
  }

  // The application has handled all events up to `seq`.
  markHandled(conversation: string, seq: number): void {
    if (seq < (this.#lastUnhandled.get(conversation) ?? 0)) return this.#shown.mark(conversation, seq);
    this.#shown.mark(conversation, Math.max(seq, this.#lastOwn.get(conversation) ?? 0));
    this.#lastUnhandled.delete(conversation);
    this.#lastOwn.delete(conversation);
  }
  unhandled(): { conversation: string; event: Event }[] {
    return this.#journaled().filter(({ event }) => !this.#isOwn(event));
  }
  #journaled(): { conversation: string; event: Event }[] {
    const { notShown } = this.#transport.call({ case: 'notShown', value: {} });
    return notShown.flatMap(({ conversation, event }) => (event ? [{ conversation: toHex(conversation), event }] : []));
  }
  #isOwn(event: Event): boolean {
    const { user, device } = this.#login();
    return event.sender === BigInt(user) && event.device === device;
  }

  // Erases the hidden messages of one conversation, or of all, from the archive and the journal.
  eraseHidden(only?: string): void {
    for (const { conversation, hidden } of this.#transport.tell({ case: 'state', value: {} })?.conversations ?? []) {
      if (hidden.length === 0) continue;
      const id = toHex(conversation);
      if (only !== undefined && id !== only) continue;
      this.#archive?.hide(id, hidden.map(Number));
      this.#hidden.set(id, hidden.map(Number));
      this.#compactAfter(id, Number(hidden.at(-1)));
      this.#transport.compact();
    }
  }

  // For each conversation whose last message is hidden, reads that message's tombstone and the last visible message.
  async readLastVisible(): Promise<Map<string, Event[]>> {
    const found = new Map<string, Event[]>();
    if (!this.#archive) return found;
    for (const { conversation, hidden = [], lastSeq = 0 } of this.#archive.conversations()) {
      if (hiddenFrom(hidden, lastSeq) === undefined) continue;
      const events: Event[] = [];
      for (let before: number | undefined = lastSeq + 1; before !== undefined;) {
        const { messages, remarks } = await this.#archive.page({ conversation, before, after: undefined, limit: 1 });
        events.push(...remarks, ...messages);
        before = hiddenFrom(hidden, Number(messages[0]?.seq ?? 0n));
      }
      found.set(conversation, events);
    }
    return found;
  }
  states(lastVisible: Map<string, Event[]>): ConversationState[] {
    return this.#transport.call({ case: 'state', value: {} }).conversations.map((one) => {
      const id = toHex(one.conversation);
      const state = stateOf(one, this.#archive?.conversation(id) ?? { title: this.#titles.get(id) });
      state.last?.push(...(lastVisible.get(id) ?? []));
      return state;
    });
  }
}
