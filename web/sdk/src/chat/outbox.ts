// Tracks the Message objects that are being sent, from send() until the server responds. outgoing.ts stores them.
import { toHex } from '../base/bytes.js';
import type { Conversation } from './conversation.js';
import type { ConversationHost, Draft } from './conversation_host.js';
import { asError, ChasquiError } from '../base/error.js';
import type { Message } from './message.js';
import type { Place, Sent } from '../device/news.js';
import { keyOf } from '../device/outgoing.js';

const flushPollMs = 10;

interface Observer {
  onChanged(): void; // `messages` has changed.
  // Returns the error of the stored refusal with this ID, if there is one.
  find(id: string): ChasquiError | undefined;
  onFailed(message: Message, why: ChasquiError): void;
  onReplaced(message: Message): void; // Its content may have changed.
}

export class Outbox {
  readonly #host: ConversationHost;
  readonly #observer: Observer;
  readonly #unqueued = new Map<string, Message>(); // by idempotency key, until the device has queued them
  readonly #queued = new Map<string, Message>(); // by keyOf()
  readonly #unstored = new Map<string, Message>(); // by idempotency key, until the device has them on disk
  readonly #storing = new Set<Promise<void>>();
  readonly #wakers: (() => void)[] = []; // one for each flush() that waits
  readonly #turns = new WeakMap<Conversation, Promise<unknown>>();

  constructor(host: ConversationHost, observer: Observer) {
    this.#host = host;
    this.#observer = observer;
  }

  get messages(): Message[] {
    return [...this.#queued.values(), ...this.#unqueued.values()];
  }
  get(place: Place): Message | undefined {
    return this.#queued.get(keyOf(place));
  }
  remove(place: Place): Message | undefined {
    const message = this.get(place);
    this.#queued.delete(keyOf(place));
    this.#onChanged();
    return message;
  }

  // Passes a conversation's messages to the device in the order of the calls, even if their files take a while.
  write(message: Message, { prepareFiles, ...draft }: Draft): void {
    const { conversation } = message;
    const { generation } = this.#host.restores;
    const key = toHex(this.#host.random(16));
    this.#unqueued.set(key, message);
    this.#onChanged();
    const prepared = Promise.resolve(draft.amends ? undefined : this.#turns.get(conversation)).then(prepareFiles);
    const request = prepared.then((files) =>
      this.#host.ask('send', { ...draft, files, conversation: conversation.id, key, generation }),
    );
    const storing = this.#trackStoring(message, key, request, draft.amends);
    if (!draft.amends)
      this.#turns.set(
        conversation,
        Promise.allSettled([prepared]).then(() => undefined),
      );
    this.#storing.add(storing);
    void Promise.allSettled([storing]).then(() => this.#storing.delete(storing));
  }
  // `request` resolves once the message is on disk. After a takeover, it is repeated and the new device answers.
  #trackStoring(message: Message, key: string, request: Promise<Place | undefined>, amends?: number): Promise<void> {
    this.#unstored.set(key, message);
    message.storing = request
      .finally(() => this.#unstored.delete(key))
      .then(async (place) => {
        if (amends && place?.outboxSeq === amends && this.#unqueued.delete(key)) this.#settle(message, '');
        // A tab that has closed since then queued the message. If it was stored, it is in the outbox or has been sent.
        if (this.#unqueued.has(key)) await this.#host.refresh();
        if (!this.#unqueued.delete(key)) return;
        if (!place) throw new ChasquiError('CANCELLED', 'another tab was closed before it had stored this message');
        this.#settle(message, keyOf(place));
      })
      .catch((error: unknown) => {
        this.#unqueued.delete(key);
        this.remove({ conversation: message.conversation.id, outboxSeq: message.outboxSeq ?? 0 });
        this.#observer.onFailed(message, asError(error));
        throw error;
      });
    return message.storing;
  }

  // Records that the device has queued `sent`. Returns a new Message if it comes from another tab or an earlier run.
  onQueued(conversation: Conversation, sent: Sent): Message | undefined {
    if (this.get(sent)) return undefined;
    const message = this.#unqueued.get(sent.key) ?? conversation.left(sent);
    this.#queued.set(keyOf(sent), message);
    if (sent.isUnstored && !this.#unstored.has(sent.key)) {
      // The request fails if the account has ended or an older tab has taken over. Neither shows that the write failed.
      const request = this.#host.ask('storedPlace', sent.key).catch(() => sent);
      this.#trackStoring(message, sent.key, request).catch(() => undefined); // The observer gets the error.
    }
    if (sent.amends) this.get({ ...sent, outboxSeq: sent.amends })?.onAmendment(message);
    this.#onChanged();
    if (!this.#unqueued.delete(sent.key)) return message;
    message.outboxSeq = sent.outboxSeq;
    message.adopt(sent.payload);
    message.changed();
    return undefined;
  }
  // Shows the content that the device will send for a queued message.
  onReplaced(queued: Place & Pick<Sent, 'payload'>): void {
    const message = this.get(queued);
    if (!message) return;
    message.adopt(queued.payload);
    message.changed();
    this.#observer.onReplaced(message);
  }
  // Call it as soon as another device has taken over. Returns the messages that the previous one may have sent.
  onMoved(): Set<Message> {
    // The previous device may never have stored these, and the new one may then give their numbers to other messages.
    const places = new Map([...this.#queued].map(([place, message]) => [message, place]));
    for (const [key, message] of this.#unstored) {
      if (!this.#queued.delete(places.get(message) ?? '') && !this.#unqueued.delete(key)) continue;
      message.outboxSeq = undefined;
      this.#unqueued.set(key, message);
    }
    return new Set(this.#queued.values());
  }
  // `stillQueued` can omit a message that was written after the takeover, so it only speaks for the inherited ones.
  settleSent(inherited: Set<Message>, stillQueued: Sent[]): void {
    const stored = new Map(stillQueued.map((sent) => [keyOf(sent), sent]));
    for (const [key, message] of this.#queued) {
      if (!inherited.has(message)) continue;
      const sent = stored.get(key);
      if (sent) {
        this.onReplaced(sent); // The previous device may have announced an edit without storing it.
      } else {
        this.#queued.delete(key);
        this.#settle(message, key);
      }
    }
  }
  // Another tab has received the response to this message.
  #settle(message: Message, id: string): void {
    this.#onChanged();
    const refusal = this.#observer.find(id);
    if (refusal) this.#observer.onFailed(message, refusal);
    else message.reach('accepted');
  }

  // Resolves once each message that was written before this call is on disk or has failed.
  async stored(): Promise<void> {
    await Promise.allSettled(this.#storing);
  }
  // Resolves once the outbox is empty and `isBusy` is false, the account has ended, or `timeoutMs` has passed.
  async flush(timeoutMs: number, isBusy: () => boolean): Promise<void> {
    const deadlineMs = performance.now() + timeoutMs;
    const isPending = (): boolean => this.#queued.size + this.#unqueued.size > 0 || isBusy();
    // Android stops all timers in the background, so the timer alone would miss the last acceptance.
    while (isPending() && !this.#host.lifetime.isOver && performance.now() < deadlineMs)
      await new Promise<void>((resolve) => {
        const timer = setTimeout(() => this.#wake(), flushPollMs);
        this.#wakers.push(() => resolve(clearTimeout(timer)));
      });
  }
  #onChanged(): void {
    this.#observer.onChanged();
    this.#wake();
  }
  #wake(): void {
    for (const wake of this.#wakers.splice(0)) wake();
  }
}
