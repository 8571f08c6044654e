// A message, and what becomes of it: ticks, edits, reactions, votes.
// Over 400 lines because it is one public class, whose methods share private state.
import { create, fromBinary } from '@bufbuild/protobuf';

import { amendUnsent } from './amend.js';
import { actOf } from './actions.js';
import type { FileToSend } from '../files/attach.js';
import { outcomeOf } from '../calls/call_outcome.js';
import { guard } from '../base/checks.js';
import { contentOf, type Content } from './contents.js';
import { searchTextOf } from '../search/search_text.js';
import { Emitter } from '../base/emitter.js';
import { ChasquiError, listenerError, lostError } from '../base/error.js';
import { About_Kind, AboutSchema, PayloadSchema, type Event, type Payload } from '../gen/proto/client_pb.js';
import { changedPermissionsOf, type ChangeDetails } from '../groups/group_change.js';
import { InterruptedError, type Lifetime } from '../base/lifetime.js';
import { decodePreview, encodePreview, previewAfterEdit, type LinkPreview } from '../previews/link_preview.js';
import type { ChatChange, Sent } from '../device/news.js';
import type { Parents } from './parents.js';
import type { Person } from '../people/person.js';
import { applyEdit, Remarks } from './remarks.js';
import type { RestoreLog } from '../restore/restore_log.js';
import type { FileLinks, SharedFile } from '../files/shared_file.js';
import { matchesSearch, type MessageFilters } from '../search/message_match.js';
import { messageMethods } from '../signatures.js';

/**
 * The delivery state of your message. Another user's message is `delivered`, and `read` after `markRead()`.
 * - `sending`: It is queued on this device.
 * - `accepted` (✓): The servers have stored it durably.
 * - `delivered` (✓✓): Every recipient has it on at least one device. In a group, this can lag by about four seconds,
 *   because receipts are batched.
 * - `read`: Every recipient has read it.
 * - `failed`: It was rejected, cancelled or lost in a restore, and will not be sent. See `message.failure`.
 *
 * A receipt that is lost in a failover arrives within 10 seconds after the cluster has recovered.
 */
export type MessageState = 'sending' | 'accepted' | 'delivered' | 'read' | 'failed';

export interface SendOptions {
  /** The message to reply to, or its number. The server must have accepted it. */
  replyTo?: Message | number;
  /** The users to mention. If any of them is found, the text's `@username` and `@everyone` mention nobody. */
  mentions?: (string | Person)[];
  /** Up to 10 attachments. The text becomes their caption. */
  files?: FileToSend[];
  /**
   * Removes EXIF and location metadata from the files and their thumbnails. By default, files are uploaded unchanged.
   * If a file cannot be cleaned, nothing is sent: the message fails with `FAILED_PRECONDITION` and the `act`
   * `stripMetadata`.
   */
  stripMetadata?: boolean;
  /**
   * A preview from `account.previewLink()`. It is stored in the message, so readers do not contact the site. The text
   * must contain its `url`, and the message cannot have files. It is omitted if it and the text exceed 64 KiB.
   */
  linkPreview?: LinkPreview | undefined;
}

type Conversation = Parents['conversation'];

// The services that a message needs from its conversation. Conversation implements them.
interface MessageHost {
  readonly account: { readonly lifetime: Lifetime; readonly restores: RestoreLog; report(error: ChasquiError): void };
  onMessageChanged(message: Message): void;
  person(user: bigint): Person;
  links(number: number): FileLinks;
  send(text: string, options: SendOptions): Message;
  say(payload: Payload, amends?: number): Promise<Message>;
  cancel(message: Message): Promise<boolean>;
  hide(first: number, last: number): Promise<void>;
  hasStar(number: number): boolean;
  changeChat(change: ChatChange): Promise<void>;
  markRead(message: Message): Promise<void>;
  receiptsOf(seq: number): Promise<{ person: Person; delivered?: Date; read?: Date }[]>;
}

export interface Reach {
  /** The number of recipients who have the message. */
  delivered: number;
  /** The number of recipients who have read it, as far as the privacy settings reveal. */
  read: number;
  /** The number of recipients. In a group, bots and suspended users count only if there is nobody else. */
  of: number;
}

const order: MessageState[] = ['sending', 'accepted', 'delivered', 'read'];

/**
 * A sent or received message. It emits `change` when its state or content changes, and `progress` while its files are
 * uploaded. You can pass it to `JSON.stringify()` or `console.log()`.
 *
 * Edits, deletions, reactions, pins and votes resolve once the server has accepted them, and reject if it refuses.
 */
export class Message extends Emitter<{ change: Message; progress: { doneBytes: number; ofBytes: number } }> {
  readonly conversation: Conversation;
  /** The sender. */
  readonly from: Person;
  /** True if you have sent it, from any device. */
  readonly isMine: boolean;
  #payload: Payload;
  #remarks = new Remarks();
  #state: MessageState;
  #number: number | undefined;
  #time = new Date();
  #hasServerTime = false; // The response to a retried send may lack it.
  #generation = 0; // of the restore log, when the message got its number
  #isLost = false;
  #failure: ChasquiError | undefined;
  #reach: Reach = { delivered: 0, read: 0, of: 0 };
  #isErased = false;
  #hasExpired = false;
  #recipientIsSuspended = false;
  #changeFacts: (ChangeDetails & { withdrawsInvitation?: true }) | undefined; // known only from the event
  #mentionsEveryone = false;
  #repliedUser = 0n;
  #expires: Date | undefined;
  outboxSeq: number | undefined; // internal
  storing: Promise<void> | undefined; // internal: settles when a new message has been written to the store
  #deletion: Message | undefined; // queued before this message was accepted
  #isAwaited = false;

  private constructor(
    conversation: Conversation,
    from: Person,
    isMine: boolean,
    payload: Payload,
    state: MessageState,
  ) {
    super(['change', 'progress']);
    this.conversation = conversation;
    this.from = from;
    this.isMine = isMine;
    this.#payload = payload;
    this.#state = state;
  }

  get #host(): MessageHost {
    return this.conversation;
  }
  protected lifetimeOf(): Lifetime {
    return this.#host.account.lifetime;
  }
  protected onListenerError(error: unknown, name: string): void {
    this.#host.account.report(listenerError(error, name));
  }

  // Internal, down to progress().
  // True if the application would notice a failure of this message.
  get isObserved(): boolean {
    return this.#isAwaited || this.hasListener('change');
  }
  get payload(): Payload {
    return this.#payload;
  }
  // With its last edit.
  get payloadNow(): Payload {
    return applyEdit(this.#payload, this.#remarks.edit?.payload);
  }
  // An edit, a reaction, a change of a group, ...: it stands by no place of its own.
  get isRemark(): boolean {
    const kind = this.#payload.about?.kind ?? About_Kind.NOTHING;
    return this.#payload.content.case === 'change' || (kind !== About_Kind.NOTHING && kind !== About_Kind.REPLY);
  }
  static sending(conversation: Conversation, from: Person, payload: Payload): Message {
    return new Message(conversation, from, true, payload, 'sending');
  }
  static left(conversation: Conversation, from: Person, sent: Sent): Message {
    const message = new Message(conversation, from, true, fromBinary(PayloadSchema, sent.payload), 'sending');
    message.outboxSeq = sent.outboxSeq;
    return message;
  }
  static of(conversation: Conversation, from: Person, isMine: boolean, event: Event, remarks: Remarks): Message {
    const { body } = event;
    const payload =
      body.case === 'payload'
        ? fromBinary(PayloadSchema, body.value)
        : create(PayloadSchema, body.case === 'change' ? { content: body } : {});
    const message = new Message(conversation, from, isMine, payload, isMine ? 'accepted' : 'delivered');
    message.place(Number(event.seq), Number(event.timeMs), remarks);
    message.#isErased = event.erasedBy !== 0n;
    message.#hasExpired = event.expired;
    message.#takeChange(event);
    message.#mentionsEveryone = event.mentionsEveryone;
    message.#repliedUser = event.repliedUser;
    if (event.expiresMs !== 0n) message.#expires = new Date(Number(event.expiresMs));
    return message;
  }
  // As it is sent: with its files, and whom it names.
  adopt(payload: Uint8Array): void {
    this.#payload = fromBinary(PayloadSchema, payload);
  }
  // Takes what a later copy of the message's event adds: its time, its erasure, or the hashes of its files.
  complete(event: Event): void {
    const { body, erasedBy, expired, timeMs, mentionsEveryone } = event;
    if (!this.#hasServerTime) this.#setTime(Number(timeMs));
    this.#isErased ||= erasedBy !== 0n;
    this.#hasExpired ||= expired;
    if (this.#takeChange(event)) this.changed();
    if (mentionsEveryone && !this.#mentionsEveryone) {
      this.#mentionsEveryone = true;
      this.changed();
    }
    if (this.#payload.content.case !== 'files' || body.case !== 'payload') return;
    if (this.#payload.content.value.attachments.some(({ hash }) => hash.length === 0))
      this.#payload = fromBinary(PayloadSchema, body.value);
  }
  // The server adds to a change of a group, for example who was invited. Returns false if there is nothing to take.
  #takeChange({ body, withdrawsInvitation, changedPermissions }: Event): boolean {
    if (body.case !== 'change' || this.#changeFacts) return false;
    this.#payload = create(PayloadSchema, { content: body });
    this.#changeFacts = {
      ...(withdrawsInvitation && { withdrawsInvitation }),
      ...(changedPermissions && { changedPermissions: changedPermissionsOf(changedPermissions) }),
    };
    return true;
  }
  place(number: number, timeMs: number, remarks: Remarks): void {
    this.#number = number;
    this.#remarks = remarks;
    this.#generation = this.#host.account.restores.generation;
    this.#setTime(timeMs);
  }
  #setTime(timeMs: number): void {
    this.#hasServerTime = timeMs !== 0;
    if (timeMs !== 0) this.#time = new Date(timeMs);
  }
  // True if a restored server has given this message's number to `event`.
  isReplacedBy({ timeMs }: Event): boolean {
    return this.#hasServerTime && timeMs > this.#time.getTime();
  }
  markLost(): void {
    const { code, message } = lostError(this.#number);
    this.#isLost = true;
    this.fail(new InterruptedError(code, message));
  }
  expireAt(timeMs: number): void {
    this.#expires = new Date(timeMs);
    this.changed();
  }
  // Returns whether the retention period has just erased it.
  eraseIfBefore(cutoffMs: number): boolean {
    const isDue = this.#hasServerTime && this.#time.getTime() < cutoffMs && !this.isRemark && !this.#hasExpired;
    this.#hasExpired ||= isDue;
    return isDue;
  }
  /** @internal */
  onAmendment(change: Message): void {
    if (change.payload.about?.kind !== About_Kind.DELETION) return;
    this.#deletion = change;
    change.on('change', () => this.changed());
    this.changed();
  }
  markRecipientSuspended(): void {
    this.#recipientIsSuspended = true;
  }
  // False: it is that far already.
  reach(state: MessageState, reach?: Reach): boolean {
    const isNews = order.indexOf(state) > order.indexOf(this.#state);
    const counts = reach && (reach.delivered !== this.#reach.delivered || reach.read !== this.#reach.read);
    if (this.#state === 'failed' || !(isNews || counts)) return false;
    if (isNews) this.#state = state;
    if (reach) this.#reach = reach;
    this.changed();
    return true;
  }
  fail(why: ChasquiError): void {
    this.#state = 'failed';
    this.#failure = why.during(actOf(this.#payload));
    this.changed();
  }
  changed(): void {
    this.#host.onMessageChanged(this);
    void this.emit('change', this);
  }
  progress(doneBytes: number, ofBytes: number): void {
    void this.emit('progress', { doneBytes, ofBytes });
  }

  /**
   * An opaque ID that is unique across conversations and server restores, and the same on every device. It is undefined
   * until the message is accepted. After a retried send, it can stay undefined until the SDK has fetched the message's
   * time, which emits `change`.
   */
  get id(): string | undefined {
    return this.#hasServerTime ? [this.conversation.id, this.#number, this.#time.getTime()].join(':') : undefined;
  }
  /**
   * True if the server was restored from a backup that lacks this message. It keeps its text, but another message may
   * now have its number. Calls that use the number, and pending `until()` calls, fail with `DATA_LOSS`.
   */
  get isLost(): boolean {
    const { restores } = this.#host.account;
    return this.#isLost || (this.#number ?? 0) > restores.lastValid(this.conversation.id, this.#generation);
  }
  /** The position in the conversation, from 1. It is undefined until the message is accepted. */
  get number(): number | undefined {
    return this.#number;
  }
  /** When the server accepted the message, or until then, when it was written. */
  get time(): Date {
    return this.#time;
  }
  /** How far the message has been delivered. See {@link MessageState}. */
  get state(): MessageState {
    return this.#state;
  }
  /** The text of `failure`, or `''`. */
  get reason(): string {
    return this.#failure?.message ?? '';
  }
  /**
   * The error, if the state is `failed`. A message to a deleted user has `NOT_FOUND` with the `reason`
   * `ACCOUNT_DELETED`.
   */
  get failure(): ChasquiError | undefined {
    return this.#failure;
  }
  /** How many recipients have received and read your own message. */
  get reached(): Readonly<Reach> {
    return this.#reach;
  }
  /** True if the other user was suspended when the server accepted this message. Only the sending run knows it. */
  get recipientIsSuspended(): boolean {
    return this.#recipientIsSuspended;
  }
  /** When a disappearing message expires. */
  get disappears(): Date | undefined {
    return this.#expires;
  }

  /** The current content, after any edit, deletion or expiry. */
  get content(): Content {
    if (this.#remarks.byModerator) return { kind: 'deleted', byModerator: true };
    if (this.#isErased || this.#remarks.erasedBy !== 0) return { kind: 'deleted' };
    const isDue = this.#expires && this.#expires.getTime() <= this.conversation.account.serverTimeMs;
    if (this.#hasExpired || isDue) return { kind: 'expired' };
    const content = contentOf(this.payloadNow, this.#host.links(this.#number ?? 0), (user) => this.#host.person(user));
    if (content.kind === 'call') return { ...content, ...this.#callSummary() };
    return content.kind === 'change' ? { ...content, ...this.#changeFacts } : content;
  }
  #callSummary(): Partial<Extract<Content, { kind: 'call' }>> {
    const events = [...this.#remarks.callEvents].sort(([a], [b]) => a - b).map(([, event]) => event);
    const summary = this.conversation.account.core.ask({ case: 'call', value: { events } });
    const [code = 0, isAnswered, durationSeconds = 0] = summary.split(' ').map(Number);
    const outcome = outcomeOf(code);
    return { isAnswered: isAnswered === 1, ...(outcome && { outcome, durationSeconds }) };
  }
  /** The current text or caption, or `''` for other content. */
  get text(): string {
    const { content } = this;
    return content.kind === 'text' || content.kind === 'files' ? content.text : '';
  }
  /** The attachments, or an empty array. */
  get files(): SharedFile[] {
    const { content } = this;
    return content.kind === 'files' ? content.files : [];
  }
  /** The text that `Account.search()` matches, which includes file names, poll options and a link's title. */
  get searchText(): string {
    return ['deleted', 'expired'].includes(this.content.kind) ? '' : searchTextOf(this.payloadNow);
  }
  /**
   * The preview, if the text contains its link. The sender controls its content. It is forwarded and erased with the
   * message.
   */
  get linkPreview(): LinkPreview | undefined {
    return decodePreview(this.payloadNow, this.text);
  }
  /** True if `account.search()` would find the message now. Use it to keep results current as messages change. */
  matches(words: string, filters: MessageFilters = {}): boolean {
    const people = this.payloadNow.mentions.map((user) => this.#host.person(user));
    return matchesSearch(this, people, words, filters);
  }
  /** True if you have starred the message, and it still exists. */
  get isStarred(): boolean {
    return this.#host.hasStar(this.#number ?? 0) && !this.isLost && !['deleted', 'expired'].includes(this.content.kind);
  }
  /** The server's time of the latest edit, if there is one and its time is known. */
  get editTime(): Date | undefined {
    const timeMs = this.#remarks.edit?.timeMs;
    return timeMs ? new Date(timeMs) : undefined;
  }
  get isEdited(): boolean {
    return this.#remarks.edit !== undefined;
  }
  /** How often the message was forwarded on its way to this conversation. */
  get forwards(): number {
    return this.#payload.forwards;
  }
  /** The number of the message that this one answers. */
  get replyTo(): number | undefined {
    const { about } = this.#payload;
    return about?.kind === About_Kind.REPLY ? Number(about.seq) : undefined;
  }
  /** The IDs of the users whom the message names. See also `mentionsMe`. */
  get mentions(): string[] {
    return this.payloadNow.mentions.map(String);
  }
  /** True if the server has counted it as a mention of all members of the group. */
  get mentionsEveryone(): boolean {
    return this.#mentionsEveryone;
  }
  /** True if the message names you, mentions everyone, or replies to you. An edit does not change that. */
  get mentionsMe(): boolean {
    const me = this.conversation.account.userId;
    return !this.isMine && (this.#mentionsEveryone || this.#repliedUser === me || this.#payload.mentions.includes(me));
  }
  /** Each user's current reaction. */
  get reactions(): { from: Person; text: string }[] {
    return this.#remarks.reactions.map(([user, text]) => ({ from: this.#host.person(user), text }));
  }
  /** The last event with which each person has set a reaction or, with an empty text, has taken it back. */
  get reactionEvents(): { from: Person; text: string; number: number; timeMs: number }[] {
    return this.#remarks.reactionEvents.map(([user, { seq, ...rest }]) => ({
      from: this.#host.person(user),
      number: seq,
      ...rest,
    }));
  }
  /** The options that each user has chosen in a poll, numbered from 0. */
  get votes(): { from: Person; options: number[] }[] {
    return this.#remarks.votes.map(([user, options]) => ({ from: this.#host.person(user), options }));
  }

  /** True if the message is accepted, and `conversation.forward()` supports its content. */
  get isForwardable(): boolean {
    const kinds: Content['kind'][] = ['text', 'files', 'place', 'contact', 'poll'];
    return this.#number !== undefined && !this.isLost && kinds.includes(this.content.kind);
  }

  toJSON(): object {
    const { id, number, time, from, isMine, state, text, content, replyTo, isEdited, reactions, votes, failure } = this;
    const files = this.files.map(({ id, name, type, sizeBytes }) => ({ id, name, type, sizeBytes }));
    const envelope = { id, conversation: this.conversation.id, number, time, from, isMine, state };
    return { ...envelope, ...content, text, files, replyTo, isEdited, reactions, votes, failure };
  }
  /** @internal */
  [Symbol.for('nodejs.util.inspect.custom')](): object {
    return this.toJSON();
  }

  /**
   * Resolves once the message has reached `state`. Rejects if it fails, or if the account is closed or ends first.
   * 'stored' means that the message and its files are in this device's store, so that they survive a crash.
   */
  async until(state: 'stored' | 'accepted' | 'delivered' | 'read'): Promise<this> {
    if (state === 'stored') {
      this.#isAwaited = true;
      await Promise.resolve(this.storing).finally(() => (this.#isAwaited = false));
      return this;
    }
    const isSettled = (): boolean => this.#state === 'failed' || order.indexOf(this.#state) >= order.indexOf(state);
    if (!isSettled()) await this.once('change', isSettled);
    if (this.#failure) throw this.#failure;
    return this;
  }

  /** Sends a reply, like `conversation.send()` with `replyTo`. */
  reply(text: string, options: Omit<SendOptions, 'replyTo'> = {}): Message {
    return this.#host.send(text, { ...options, replyTo: this });
  }
  /**
   * Replaces the text or caption, and keeps the attachments. By default, the link preview stays as long as its link
   * does. Pass another `linkPreview` to replace it, or `null` to remove it.
   */
  async edit(text: string, options: { linkPreview?: LinkPreview | null | undefined } = {}): Promise<void> {
    if (this.#number === undefined) await this.until('accepted'); // The edit repeats the hashes of the attachments.
    const edit = create(PayloadSchema, { content: { case: 'text', value: text } });
    const { linkPreview: preview = previewAfterEdit(this.linkPreview, text) } = options;
    const linkPreview = encodePreview(preview, text, this.files.length > 0);
    await this.#say(About_Kind.EDIT, { content: applyEdit(this.payloadNow, edit).content, linkPreview });
  }
  /** Deletes the message for everyone. */
  delete(): Promise<void> {
    return this.#say(About_Kind.DELETION);
  }
  /** Sets your reaction. An empty string removes it. */
  react(emoji: string): Promise<void> {
    return this.#say(About_Kind.REACTION, emoji === '' ? {} : { content: { case: 'text', value: emoji } });
  }
  /** Pins the message for everyone. A conversation can have 3 pins. */
  pin(): Promise<void> {
    return this.#say(About_Kind.PIN);
  }
  /** Unpins the message. */
  unpin(): Promise<void> {
    return this.#say(About_Kind.UNPIN);
  }
  /** Votes in a poll, whose options are numbered from 0. Without an argument, it withdraws your vote. */
  vote(...options: number[]): Promise<void> {
    return this.#say(About_Kind.VOTE, { votes: [...new Set(options)].sort((a, b) => a - b) });
  }
  /** Deletes the message only for you, on all your devices. */
  hide(): Promise<void> {
    const number = this.#placed();
    return this.#host.hide(number, number);
  }
  /** Stars the message. Stars are private and sync like other chat settings. A chat can have 1,000. */
  star(): Promise<void> {
    return this.#host.changeChat({ star: [BigInt(this.#placed())] });
  }
  /** Removes the star. */
  unstar(): Promise<void> {
    return this.#host.changeChat({ unstar: [BigInt(this.#placed())] });
  }
  /** Marks the conversation as read up to this message. */
  markRead(): Promise<void> {
    return this.#host.markRead(this);
  }
  /** Fetches the delivery and read receipts of each recipient. */
  receipts(): Promise<{ person: Person; delivered?: Date; read?: Date }[]> {
    return this.#host.receiptsOf(this.#placed());
  }
  /** Cancels a message that is still uploading. Returns false if it is too late, or if the message has no files. */
  cancel(): Promise<boolean> {
    return this.#host.cancel(this);
  }

  /**
   * Like `delete()`, but a message that has not left this device is never sent, and fails with `CANCELLED`. That works
   * offline. Otherwise the deletion is stored, follows the message, and resolves once the server has accepted it.
   */
  async withdraw(): Promise<'withdrawn' | 'deleted'> {
    // A repeated call shares the result of the first.
    if (this.isBeingWithdrawn) await Promise.allSettled([this.#deletion?.until('accepted')]);
    if (this.#deletion?.state === 'accepted') return 'deleted';
    const result = await amendUnsent(this, this.#host, About_Kind.DELETION, {});
    if (
      result === 'local' ||
      (this.#failure?.code && this.#number === undefined && !(this.#failure instanceof InterruptedError))
    )
      return 'withdrawn';
    if (result === 'settled') await this.delete();
    return 'deleted';
  }
  /** True while the deletion that `withdraw()` has queued waits for the server. */
  get isBeingWithdrawn(): boolean {
    return this.#deletion?.state === 'sending';
  }
  /** Like `edit()`, but the old text of a message that has not left this device is never sent. See `withdraw()`. */
  async revise(text: string, options: Parameters<Message['edit']>[1] = {}): Promise<'replaced' | 'edited'> {
    const { linkPreview: preview = previewAfterEdit(this.linkPreview, text) } = options;
    const linkPreview = encodePreview(preview, text, this.files.length > 0);
    const result = await amendUnsent(this, this.#host, About_Kind.EDIT, {
      content: { case: 'text', value: text },
      linkPreview,
    });
    if (result === 'settled') await this.edit(text, options);
    return result === 'local' ? 'replaced' : 'edited';
  }

  #placed(): number {
    if (this.isLost) throw lostError(this.#number);
    if (this.#number === undefined)
      throw new ChasquiError(
        'FAILED_PRECONDITION',
        'the server has not accepted this message: await message.until("accepted") first',
      );
    return this.#number;
  }
  async #say(kind: About_Kind, said: Partial<Pick<Payload, 'content' | 'votes' | 'linkPreview'>> = {}): Promise<void> {
    if (this.#number === undefined) await this.until('accepted');
    const about = create(AboutSchema, { kind, seq: BigInt(this.#placed()) });
    await this.#host.say(create(PayloadSchema, { ...said, about }));
  }
}

guard(Message.prototype, messageMethods);
