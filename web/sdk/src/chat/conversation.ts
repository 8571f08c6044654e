// A conversation with somebody, or a group (group.ts).
// Over 400 lines because it is one public class, whose methods share the loaded messages and their remarks.
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';

import { attach } from '../files/attach.js';
import { isGroup, otherOf } from '../base/bytes.js';
import { ChatControls } from './chat_controls.js';
import type { Call } from '../calls/call.js';
import { guard } from '../base/checks.js';
import { contactContent, placeContent, pollContent, timerContent } from './contents.js';
import type { Contact, PayloadContent, Place, Poll } from './contents.js';
import type { ConversationHost, Draft } from './conversation_host.js';
import { ChasquiError } from '../base/error.js';
import { About_Kind, AboutSchema, Gate, PayloadSchema, type Event, type Payload } from '../gen/proto/client_pb.js';
import { completeAbove, withoutRange, type Gap } from './gaps.js';
import { clearedUpTo, hiddenUpTo } from './hidden.js';
import { findFirstUnread, findUnread, loadPage, numberIn, type HistoryOptions, type ReadPage } from './history.js';
import { encodePreview } from '../previews/link_preview.js';
import { Message, type SendOptions } from './message.js';
import type { ConversationState, News, Sent } from '../device/news.js';
import type { Parents } from './parents.js';
import type { Person } from '../people/person.js';
import { ReceiptTracker } from './receipt_tracker.js';
import { isCallStep, isRemark, Remarks } from './remarks.js';
import type { FileLinks } from '../files/shared_file.js';
import { conversationMethods } from '../signatures.js';
import { stripFiles } from '../files/strip_files.js';
import { Timeline, type TimelineOptions } from './timeline.js';

declare module './parents.js' {
  interface Parents {
    conversation: Conversation;
  }
}

const messagesMax = 5_000; // kept; older ones are asked for again
const unreadCountedMax = 100; // Beyond this, firstUnread() starts from the read watermark.

/** A direct conversation, or the base of a `Group`. Get one from `account.conversation()`. */
export class Conversation extends ChatControls {
  readonly account: Parents['account'];
  // Internal: what the account tells.
  readonly messages = new Map<number, Message>();
  readonly receipts = new ReceiptTracker(
    (number) => this.othersAt(number),
    (message) => this.host.ticked(message),
  );
  readonly #remarks = new Map<number, Remarks>();
  #otherId: bigint | undefined; // once it was asked for, which is often
  #last: Message | undefined; // that has a number
  #lastSent: Message | undefined;
  #readElsewhere = 0;
  #lastArrived = 0; // the number of a message that may still wait for its sender's name

  constructor(account: Parents['account'], state: ConversationState) {
    super(state);
    this.account = account;
  }

  protected get host(): ConversationHost {
    return this.account;
  }
  get isGroup(): boolean {
    return isGroup(this.id);
  }
  /** The other user, or undefined in a group. */
  get other(): Person | undefined {
    return this.isGroup ? undefined : this.host.person(this.#otherUser);
  }
  get #otherUser(): bigint {
    return (this.#otherId ??= otherOf(this.id, this.host.userId));
  }
  /** The other user's username, or the group's title. */
  get name(): string {
    return this.host.person(this.#otherUser).handle;
  }
  /**
   * The latest message or group change that is loaded and not hidden. Node.js stores no history, so call `history()`
   * first after a restart.
   */
  get last(): Message | undefined {
    if (this.#lastSent?.state === 'sending') return this.#lastSent;
    if (!this.isHidden(this.#last?.number ?? 0)) return this.#last;
    return this.messages.get(Math.max(...[...this.messages.keys()].filter((number) => !this.isHidden(number))));
  }
  /** The time of `last`, or of the last hidden message if all are hidden. */
  get lastActivity(): Date | undefined {
    return (this.last ?? this.#last)?.time;
  }
  protected get lastIncludingHidden(): Message | undefined {
    return this.#last;
  }
  /** @internal */
  get lacksLastMessage(): boolean {
    // Only reactions may follow a gap.
    if (this.hasGaps && Math.max(this.#last?.number ?? 0, this.#lastArrived) <= completeAbove(this.state.gaps))
      return true;
    return !this.#last && this.#lastArrived === 0 && (this.state.lastSeq ?? 0) > clearedUpTo(this.state.hidden);
  }
  /**
   * With `recentFirst`, the time since which this device has all messages. Older ones need a server. It is undefined
   * if the device has the whole conversation.
   */
  get storedSince(): Date | undefined {
    const gap = this.state.gaps?.at(-1);
    return gap && gap.last > clearedUpTo(this.state.hidden) ? new Date(gap.nextMs) : undefined;
  }
  /** The number of unread messages. */
  get unread(): number {
    return this.state.unread;
  }
  /** The number of unread messages that mention you. */
  get unreadMentions(): number {
    return this.state.mentions;
  }
  /** The highest number that another device of this user is known to have read. It can precede the message itself. */
  get readElsewhere(): number {
    return this.#readElsewhere;
  }
  /**
   * True if a stranger has written, and you have neither replied nor accepted. The SDK delays the first `message` event
   * until this is known, but an older server reports it later.
   */
  get isRequest(): boolean {
    return !this.isGroup && this.state.gate === Gate.REQUEST;
  }
  /** True if you have blocked the other user. */
  get isBlocked(): boolean {
    return this.state.gate === Gate.BLOCKED;
  }
  /** True if you are invited to this group. Accept with `account.join(group.id)`. */
  get isInvitation(): boolean {
    return this.state.isInvitation;
  }
  toJSON(): object {
    const { id, name, isGroup, other, unread, isRequest, isBlocked, isInvitation } = this;
    return { id, name, isGroup, other, unread, isRequest, isBlocked, isInvitation };
  }
  /** @internal */
  [Symbol.for('nodejs.util.inspect.custom')](): object {
    return this.toJSON();
  }

  // ---------------------------------------------------------------------------------------------------------- writing

  /**
   * Returns a message in the state `sending` immediately. The SDK stores it, and sends it when a server is reachable,
   * even after a restart. A conversation's messages are sent in the order of the calls.
   */
  send(text: string, options: SendOptions = {}): Message {
    const { replyTo, mentions = [], files = [], stripMetadata = false } = options;
    const seq = numberIn(this.id, replyTo);
    if (replyTo !== undefined && seq === undefined) {
      throw new ChasquiError(
        'FAILED_PRECONDITION',
        'cannot reply to a message that the server has not accepted: await message.until("accepted") first',
      );
    }
    const payload = create(PayloadSchema, {
      content: { case: 'text', value: text },
      linkPreview: encodePreview(options.linkPreview, text, files.length > 0),
      ...(seq === undefined ? {} : { about: create(AboutSchema, { kind: About_Kind.REPLY, seq: BigInt(seq) }) }),
    });
    const handles = mentions.map((who) => (typeof who === 'string' ? who : who.handle));
    const attached = files.map(attach);
    return this.#send(payload, { handles, prepareFiles: () => (stripMetadata ? stripFiles(attached) : attached) });
  }
  /** Sends a location, which arrives with `content.kind === 'place'`. */
  sendLocation(location: Place): Message {
    return this.#sendContent(placeContent(location));
  }
  /** An alias of `sendLocation()`, kept for existing applications. */
  sendPlace(place: Place): Message {
    return this.sendLocation(place);
  }
  /** Sends a contact card. */
  sendContact(contact: Contact): Message {
    return this.#sendContent(contactContent(contact));
  }
  /** Sends a poll. Vote in it with `message.vote()`. */
  sendPoll(poll: Poll): Message {
    return this.#sendContent(pollContent(poll));
  }
  /** Forwards a message's current content to this conversation. Its files are not uploaded again. */
  forward(message: Message): Message {
    const { content } = message.payloadNow;
    const number = numberIn(message.conversation.id, message);
    if (!message.isForwardable || number === undefined)
      throw new ChasquiError('FAILED_PRECONDITION', 'cannot forward an unsent, deleted, expired or system message');
    const linkPreview = encodePreview(message.linkPreview, message.text);
    const payload = create(PayloadSchema, { content, linkPreview, forwards: message.payload.forwards + 1 });
    const original = { conversation: message.conversation.id, seq: number };
    return this.#send(payload, content.case === 'files' ? { original } : {});
  }
  /** Makes later messages disappear for everyone this long after they are sent. 0 turns that off. */
  setTimer(seconds: number): Message {
    return this.#sendContent(timerContent(seconds));
  }
  #sendContent(content: PayloadContent): Message {
    return this.#send(create(PayloadSchema, { content }));
  }
  #send(payload: Payload, extras: Partial<Draft> = {}): Message {
    const message = Message.sending(this, this.host.me, payload);
    if (!message.isRemark) this.#lastSent = message;
    this.host.write(message, {
      payload: toBinary(PayloadSchema, payload),
      handles: [],
      prepareFiles: () => [],
      ...extras,
    });
    this.#announce(message);
    return message;
  }
  // Internal: what is no message of its own. Resolves once it is accepted.
  async say(payload: Payload, amends?: number): Promise<Message> {
    return this.#send(payload, amends ? { amends } : {}).until('accepted');
  }

  /**
   * Rings the other user's devices. Fails with `UNAVAILABLE` while offline, and with `FAILED_PRECONDITION` during
   * another call of this device.
   */
  call({ video = false }: { video?: boolean } = {}): Promise<Call> {
    return this.host.startCall(this, video);
  }
  /** Sends a typing indicator, or ends it. */
  typing(isOver = false): Promise<void> {
    return this.host.ask('type', { conversation: this.id, isOver });
  }
  async cancel(message: Message): Promise<boolean> {
    if (numberIn(this.id, message) !== undefined) return false;
    if (message.outboxSeq === undefined) await Promise.allSettled([message.storing]);
    if (message.outboxSeq === undefined) return false;
    return this.host.ask('giveUp', { conversation: this.id, outboxSeq: message.outboxSeq });
  }

  // ---------------------------------------------------------------------------------------------------------- reading

  /**
   * Returns a window of this conversation that follows new, unsent and changed messages, and pages in both directions.
   * Call its `close()` when you are done.
   */
  timeline(options: TimelineOptions = {}): Timeline {
    return new Timeline(this.host, this, options);
  }
  /**
   * Returns a page of messages, oldest first. By default, these are the latest messages. Only the last page has fewer
   * than `limit`.
   *
   * A browser reads its store, even offline. With `recentFirst`, it reads the rest from the server, and while it is
   * offline the page ends at `storedSince`. In Node.js, reactions, votes and edits come from the events that have been
   * loaded, unless you pass `reactions: true`.
   */
  async history(options: HistoryOptions = {}): Promise<Message[]> {
    return (await this.readHistory(options)).messages;
  }
  /** @internal */
  async readHistory(options: HistoryOptions): Promise<ReadPage> {
    const { before, after, limit = 50, changes = false, reactions } = options;
    let isPartial = false;
    const isUpwards = after !== undefined;
    let at = numberIn(this.id, isUpwards ? after : before);
    if (isUpwards) at = Math.max(at ?? 0, clearedUpTo(this.state.hidden));
    const [low, high] = isUpwards ? [at ?? 0, Infinity] : [0, at ?? Infinity];
    const found: Message[] = [];
    while (found.length < limit) {
      const page = await loadPage(this.host, this.id, isUpwards, at, limit, reactions);
      isPartial = page.isPartial ?? false;
      const messages = page.events
        .map((event) => this.take(event))
        .filter((message) => message !== undefined)
        .filter((message) => !this.isHidden(message.number ?? 0) && (changes || message.content.kind !== 'change'));
      if (!page.isKept) await Promise.all(messages.slice(-limit).map((message) => this.#fetchEdit(message)));
      if (isUpwards) found.push(...messages);
      else found.unshift(...messages);
      at = page.next;
      if (page.isLast || (!isUpwards && at <= clearedUpTo(this.state.hidden))) break;
    }
    if (found.some(({ isLost }) => isLost)) return this.readHistory(options);
    if (!(isPartial && isUpwards))
      found.push(...this.#ownBetween(found.at(-1)?.number ?? low, high || Infinity, changes));
    if (found.some((message) => this.receipts.unread.has(message))) void this.#askMarks();
    const messages = isUpwards ? found.slice(0, limit) : found.slice(-limit);
    return { messages, isPartial: isPartial && found.length < limit && this.storedSince !== undefined };
  }
  // A browser stores an own message only when its event arrives, which is after the message has been accepted.
  #ownBetween(after: number, before: number, changes: boolean): Message[] {
    return [...this.messages]
      .filter(([number, { isMine }]) => isMine && number > after && number < before && !this.isHidden(number))
      .sort(([a], [b]) => a - b)
      .map(([, message]) => message)
      .filter((message) => changes || message.content.kind !== 'change');
  }
  // Of what another device has sent nobody tells how far it is, unless it is asked for.
  async #askMarks(): Promise<void> {
    const page = await this.host.ask('marks', this.id).catch(() => undefined);
    for (const { user, deliveredSeq, readSeq } of page?.receipts ?? [])
      this.onMarks(user, Number(deliveredSeq), Number(readSeq));
  }
  // An edit that came later than what was loaded.
  async #fetchEdit(message: Message): Promise<void> {
    const seq = this.#editedBy.get(message);
    this.#editedBy.delete(message);
    if (seq !== undefined && !message.isEdited) await this.#fetchEvent(seq);
  }
  async #fetchEvent(seq: number): Promise<void> {
    const page = await this.host.ask('history', { conversation: this.id, afterSeq: seq - 1, limit: 1, newest: false });
    for (const event of page.events) this.take(event);
  }
  readonly #editedBy = new WeakMap<Message, number>();

  /**
   * Fetches the pinned messages and the disappearing-message timer, which is 0 if it is off. To display them, use
   * `account.facts.chat()`.
   */
  async standing(): Promise<{ pinned: Message[]; timerSeconds: number }> {
    const asked = { conversation: this.id, afterSeq: 0, limit: 1, newest: true };
    const { pins, timerS } = await this.host.ask('history', asked);
    const pinned = await Promise.all(
      pins.map((seq) => this.history({ before: Number(seq) + 1, limit: 1, reactions: false })),
    );
    return {
      pinned: pinned.flatMap((found, i) => found.filter(({ number }) => number === Number(pins[i]))),
      timerSeconds: timerS,
    };
  }

  /** The oldest unread message that is not hidden. Offline, it fails with `UNAVAILABLE` if the device lacks it. */
  async firstUnread(): Promise<Message | undefined> {
    const found = this.unread > unreadCountedMax ? await findFirstUnread(this.host, this) : undefined;
    if (found) return found.message;
    const numbers = await findUnread(this.host, this.id, this.unread);
    const first = numbers.findLast((number) => !this.isHidden(number));
    return first === undefined ? undefined : (await this.history({ before: first + 1, limit: 1, reactions: false }))[0];
  }
  /**
   * Marks the conversation as read, up to the optional message or number, and undoes `markUnread()`. It does not wait
   * for the server, and works offline.
   */
  async markRead(message?: Message | number): Promise<void> {
    const seq = message === undefined ? this.state.taken : (numberIn(this.id, message) ?? 0);
    await Promise.all([
      this.host.ask('markRead', { conversation: this.id, seq, generation: this.host.restores.generation }),
      this.state.settings?.isMarkedUnread && this.markUnread(false),
    ]);
  }

  // ---------------------------------------------------------------------------------------------------- who may write

  /** Accepts a message request. Sending a message accepts it too. */
  accept(): Promise<void> {
    return this.#setGate(Gate.OPEN);
  }
  /** Blocks the other user, who is not notified. A group cannot be blocked. */
  block(): Promise<void> {
    return this.#setGate(Gate.BLOCKED);
  }
  /** Unblocks the other user. */
  unblock(): Promise<void> {
    return this.#setGate(Gate.REQUEST);
  }
  async #setGate(gate: Gate): Promise<void> {
    if (this.isGroup) throw new ChasquiError('INVALID_ARGUMENT', 'a group cannot be blocked: call group.leave()');
    // Unblocking a user to whom one has written results in OPEN, not in REQUEST.
    const result = await this.host.ask('setGate', { conversation: this.id, user: this.#otherUser, gate });
    this.update({ gate: result ?? gate });
  }

  // --------------------------------------------------------------------------------------- internal: for the account

  person(user: bigint): Person {
    return this.host.person(user);
  }
  links(number: number): FileLinks {
    return {
      link: (hash, direct = false, failedUrl) =>
        this.host.ask('link', { conversation: this.id, seq: number, hash, direct, failedUrl }),
      core: () => this.host.core,
      line: this.host.line,
    };
  }
  async receiptsOf(seq: number): Promise<{ person: Person; delivered?: Date; read?: Date }[]> {
    const { members } = await this.host.ask('receipts', { conversation: this.id, seq });
    await this.host.learn(members.map(({ user }) => user));
    // A receipt can be lost in a failover, and the message's state must not contradict this result.
    for (const { user, delivered, read } of members) {
      if (delivered && user !== this.host.userId) this.onMarks(user, seq, read ? seq : 0);
    }
    return members.map(({ user, delivered, deliveredMs, read, readMs }) => ({
      person: this.person(user),
      ...(delivered ? { delivered: new Date(Number(deliveredMs)) } : {}),
      ...(read ? { read: new Date(Number(readMs)) } : {}),
    }));
  }
  update({ last = [], marks = [], ...change }: Partial<ConversationState>): void {
    this.state = { ...this.state, ...change };
    for (const event of last) this.take(event);
    for (const { user, deliveredSeq, readSeq } of marks) this.onMarks(user, deliveredSeq, readSeq);
    // Each event changes `taken`, which no view shows.
    if (Object.keys(change).some((name) => name !== 'taken')) this.host.views.changed(this);
  }
  /** @internal */
  onArrived(event: Event): void {
    this.update({ taken: Number(event.seq) });
    if (!isRemark(event)) this.#lastArrived = Number(event.seq);
  }
  /** @internal */
  onSkipped(gaps: Gap[]): void {
    this.update({ gaps });
    for (const view of this.host.views.of(this)) view.onSkipped(completeAbove(gaps));
  }
  /** @internal */
  onBackfilled({ gaps, remarks, last }: Extract<News, { kind: 'backfilled' }>): void {
    this.state = { ...this.state, gaps }; // Most pages change nothing that a view shows.
    if (last) this.take(last);
    for (const remark of remarks) {
      const target = this.messages.get(Number(remark.about?.seq));
      if (target) this.take(remark);
      target?.changed();
    }
    if (gaps.length === 0) this.host.views.changed(this);
  }
  /** @internal */
  get hasGaps(): boolean {
    return completeAbove(this.state.gaps) > 0;
  }
  onMessageChanged(message: Message): void {
    this.host.views.changed(this, message);
  }
  #announce(message: Message): void {
    for (const view of this.host.views.of(this)) view.onMessage(message);
  }

  // Of an event of any kind: the message or change that it is; undefined if it is about one.
  take(event: Event): Message | undefined {
    const seq = Number(event.seq);
    if (event.withheld) return undefined;
    const kind = event.about?.kind ?? About_Kind.NOTHING;
    // The archive copies this flag from the deletion to the deleted message.
    if (event.byModerator)
      this.#remarksOf(kind === About_Kind.DELETION ? Number(event.about?.seq) : seq).byModerator = true;
    if (isCallStep(kind)) this.#remarksOf(Number(event.about?.seq)).callEvents.set(seq, event);
    if (event.body.case !== 'change' && kind !== About_Kind.NOTHING && kind !== About_Kind.REPLY) {
      const payload = event.body.case === 'payload' ? fromBinary(PayloadSchema, event.body.value) : undefined;
      this.#remarksOf(Number(event.about?.seq ?? 0n)).take(seq, event.sender, payload, kind, Number(event.timeMs));
      const target = this.messages.get(Number(event.about?.seq));
      if (target) this.onMessageChanged(target);
      return undefined;
    }
    // The core reports no rewind for a lost message that it had not received yet.
    if (this.messages.get(seq)?.isReplacedBy(event)) this.#dropLost([seq]);
    const known = this.messages.get(seq);
    known?.complete(event);
    if (known?.payload.content.case === 'call') this.#remarksOf(seq).callEvents.set(seq, event);
    if (known) return known;
    const isMine = event.sender === this.host.userId;
    const message = Message.of(this, this.person(event.sender), isMine, event, this.#remarksOf(seq));
    if (message.payload.content.case === 'call') this.#remarksOf(seq).callEvents.set(seq, event);
    if (event.editedBy !== 0n) this.#editedBy.set(message, Number(event.editedBy));
    this.#keep(seq, message);
    return message;
  }
  #remarksOf(seq: number): Remarks {
    const remarks = this.#remarks.get(seq) ?? new Remarks();
    this.#remarks.set(seq, remarks);
    return remarks;
  }
  #keep(seq: number, message: Message): void {
    this.messages.set(seq, message);
    if (seq >= (this.#last?.number ?? 0)) this.#last = message;
    if (message.isMine && message.state !== 'read' && !message.isRemark) this.receipts.add(message);
    this.#announce(message);
    for (const [oldest, old] of this.messages) {
      if (this.messages.size <= messagesMax) break;
      if (this.host.views.of(this).some((view) => view.holds(oldest))) continue;
      this.messages.delete(oldest);
      this.#remarks.delete(oldest);
      this.receipts.unread.delete(old);
    }
  }

  // Drops the events above `last`. Returns the numbers of the remaining messages that those events had modified.
  rewind(last: number): number[] {
    const { taken, lastSeq = 0, hidden, gaps = [] } = this.state;
    this.state = { ...this.state, gaps: withoutRange(gaps, last + 1, Infinity, this.host.serverTimeMs) };
    this.update({ taken: Math.min(taken, last), lastSeq: Math.min(lastSeq, last), hidden: hiddenUpTo(hidden, last) });
    this.receipts.rewind(last);
    this.#lastArrived = 0;
    this.#readElsewhere = Math.min(this.#readElsewhere, last);
    this.#dropLost([...this.#remarks.keys()].filter((seq) => seq > last));
    return [...this.#remarks].flatMap(([seq, remarks]) => (remarks.rewind(last) && this.messages.has(seq) ? seq : []));
  }
  #dropLost(numbers: number[]): void {
    const lost = numbers.flatMap((seq) => this.messages.get(seq) ?? []);
    for (const seq of numbers) {
      this.messages.delete(seq);
      this.#remarks.delete(seq);
    }
    this.#last = this.messages.get(Math.max(...this.messages.keys()));
    for (const message of lost) this.receipts.onLost(message);
  }

  accepted(message: Message, seq: number, timeMs: number): void {
    const { about, content } = message.payload;
    if (content.case === 'call' || isCallStep(about?.kind)) {
      const by = { sender: this.host.userId, device: this.host.deviceNumber };
      this.#remarksOf(Number(about?.seq ?? seq)).takeOwnCallEvent(
        seq,
        timeMs || this.host.serverTimeMs,
        by,
        message.payload,
      );
    }
    if (message.isRemark && content.case !== 'change') {
      if (about) this.#remarksOf(Number(about.seq)).take(seq, this.host.userId, message.payload, about.kind, timeMs);
      message.reach('accepted');
      return;
    }
    message.place(seq, timeMs, this.#remarksOf(seq));
    // Only the event says whether the server has granted a mention of everyone.
    if (timeMs === 0 || message.payload.mentionsEveryone)
      void Promise.allSettled([this.#fetchEvent(seq)]).then(() => message.changed());
    message.reach('accepted');
    this.#keep(seq, message);
  }
  left(sent: Sent): Message {
    const message = Message.left(this, this.host.me, sent);
    if (!message.isRemark) this.#lastSent = message;
    this.#announce(message);
    return message;
  }

  // How many others are to have a message of that number.
  protected othersAt(_number: number): bigint[] {
    return [this.#otherUser];
  }
  onMarks(user: bigint, deliveredSeq: number, readSeq: number): void {
    if (user === this.host.userId) {
      const before = this.#readElsewhere;
      this.#readElsewhere = Math.max(before, readSeq);
      for (const [number, message] of this.messages) {
        if (!message.isMine && number <= readSeq) message.reach('read');
        if (message.isMine && readSeq > before && message.reactionEvents.some((one) => one.number > before))
          message.changed();
      }
      return;
    }
    this.receipts.onMarks(user, deliveredSeq, readSeq);
  }
}

guard(Conversation.prototype, conversationMethods);
