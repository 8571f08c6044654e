// Stores the events that a device receives, and erases hidden messages.
//
// The journal keeps an event until the application has handled it and the archive, if there is one, has stored it.
import { forgetAccepted } from './accepted_messages.js';
import type { Archive } from '../storage/archive.js';
import { alone, idBytes, toHex } from '../base/bytes.js';
import { shownBy } from '../chat/contents.js';
import { About_Kind, type Event } from '../gen/proto/client_pb.js';
import { GroupTitles } from '../groups/group_titles.js';
import { hiddenFrom, hiddenUpTo } from '../chat/hidden.js';
import type { ConversationState, News } from './news.js';
import { stateOf } from './news_of.js';
import type { Login, Store } from '../platform.js';
import { StoredRestoreLog } from '../restore/restore_store.js';
import { ShownMarks } from './shown.js';
import type { Transport } from './transport.js';

export class Incoming {
  readonly restores: StoredRestoreLog;
  readonly #archive: Archive | undefined;
  readonly #transport: Transport;
  readonly #login: () => Login;
  readonly #tell: (news: News) => void;
  readonly #shown: ShownMarks;
  readonly #titles: GroupTitles;
  readonly #hidden = new Map<string, number[]>(); // by conversation
  // Each of these maps a conversation to a sequence number.
  readonly #lastReceived = new Map<string, number>(); // in this run
  readonly #lastUnhandled = new Map<string, number>(); // of other devices
  readonly #lastOwn = new Map<string, number>(); // of this device, whose events need no handling
  readonly #compactAt = new Map<string, number>(); // the last hidden content that the journal may still contain
  #cutoffMs = 0; // the server's last Pong.erase_before_ms

  constructor(store: Store, transport: Transport, login: () => Login, tell: (news: News) => void) {
    this.#archive = store.archive;
    this.#transport = transport;
    this.#login = login;
    this.#tell = tell;
    this.restores = new StoredRestoreLog(store);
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
    await this.restores.load();
    await this.#trimArchive();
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
    await this.restores.settled();
  }

  // Drops the events above `last`, which a restored server lacks. The journal is written last: after a crash the core
  // repeats the rewind, whereas an archive that missed it could not tell lost events from new ones.
  rewind(conversation: string, last: number, lostCount: number): void {
    const restore = this.restores.record(conversation, last, lostCount);
    this.#archive?.rewind(conversation, last);
    this.#transport.persistAfter(Promise.all([this.restores.save(), this.#archive?.settled()]));
    this.#shown.rewind(conversation, last);
    this.#hidden.set(conversation, hiddenUpTo(this.#hidden.get(conversation) ?? [], last));
    for (const positions of [this.#lastReceived, this.#lastUnhandled, this.#lastOwn, this.#compactAt])
      if ((positions.get(conversation) ?? 0) > last) positions.set(conversation, last);
    this.#tell({ kind: 'restored', restore });
  }
  // Older versions rewound only the journal, which left the archive ahead of it.
  async #trimArchive(): Promise<void> {
    if (!this.#archive) return;
    const positions = new Map(this.coreStates().map(({ conversation, taken }) => [conversation, taken]));
    for (const { conversation, lastSeq = 0 } of this.#archive.conversations()) {
      const taken = positions.get(conversation) ?? 0;
      if (lastSeq > taken) this.rewind(conversation, taken, lastSeq - taken);
    }
    await this.#archive.settled();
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
    if (event.body.case === 'change') this.#tell({ kind: 'ownChange', conversation, event });
    this.#lastOwn.set(conversation, seq);
    if (!this.#lastUnhandled.has(conversation)) this.markHandled(conversation, seq);
  }
  #store(conversation: string, event: Event): void {
    this.#archive?.add(conversation, event);
    this.#archive?.keep(conversation, { lastEventSeq: Number(event.seq) });
    if (this.#archive) forgetAccepted(this.#archive, conversation, event.seq);
    this.#lastReceived.set(conversation, Number(event.seq));
    const hidden = this.#hidden.get(conversation) ?? [];
    if (event.about?.kind === About_Kind.EDIT && hiddenFrom(hidden, Number(event.about.seq)) !== undefined)
      this.#compactAfter(conversation, Number(event.seq));
  }
  // Unlike the core's position, this omits the withheld events of a blocked user. Without an archive, it is unknown
  // until an event arrives.
  lastReceived(conversation: string): number | undefined {
    const kept = this.#archive?.conversation(conversation);
    return this.#lastReceived.get(conversation) ?? kept?.lastEventSeq ?? kept?.lastSeq;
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

  setCutoff(cutoffMs: number): void {
    this.#cutoffMs = cutoffMs;
    this.applyRetention();
  }
  // A backfill can bring messages that the server has not erased yet.
  applyRetentionTo([oldest]: Event[]): void {
    if (oldest && oldest.timeMs < this.#cutoffMs) this.applyRetention();
  }
  // Erases the messages below the server's cutoff from the archive and from memory. The core covers the journal.
  applyRetention(): void {
    if (this.#cutoffMs <= 0) return;
    this.#tell({ kind: 'retention', beforeMs: this.#cutoffMs });
    this.#archive?.eraseBefore(this.#cutoffMs);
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
  // After a restore, it reads the last message that remains.
  async readLastVisible(): Promise<Map<string, Event[]>> {
    const found = new Map<string, Event[]>();
    if (!this.#archive) return found;
    for (const { conversation, hidden = [], lastSeq = 0, last } of this.#archive.conversations()) {
      if (hiddenFrom(hidden, lastSeq) === undefined && last?.length !== 0) continue;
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
  coreStates(): ConversationState[] {
    return this.#transport.tell({ case: 'state', value: {} })?.conversations.map((one) => stateOf(one)) ?? [];
  }
  states(lastVisible: Map<string, Event[]>): ConversationState[] {
    return this.#transport.call({ case: 'state', value: {} }).conversations.map((one) => {
      const id = toHex(one.conversation);
      const state = stateOf(
        one,
        this.#archive?.conversation(id) ?? { title: this.#titles.get(id), lastSeq: this.lastReceived(id) },
      );
      state.last?.push(...(lastVisible.get(id) ?? []));
      return state;
    });
  }
}
