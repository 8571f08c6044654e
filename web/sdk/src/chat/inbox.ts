// Delivers the events of each conversation to the application's listeners, in order and at least once.
//
// An event is acknowledged, and then leaves the journal, only when all of these hold:
//   - Its listeners have finished. An event that has no listener yet is parked.
//   - The messages that those listeners sent are on disk.
//   - The same is true of every earlier event of its conversation.
// The queues hold only events that the core keeps in memory anyway, so they have no limit of their own.
import { idBytes } from '../base/bytes.js';
import type { Conversation } from './conversation.js';
import type { ConversationHost } from './conversation_host.js';
import { asError } from '../base/error.js';
import { Gate, type Event } from '../gen/proto/client_pb.js';
import { Group } from '../groups/group.js';
import { loadWithRemarks, peopleIn } from './history.js';
import type { Message } from './message.js';
import { isRemark } from './remarks.js';
import { within } from '../base/within.js';

export type InboxEvent = 'message' | 'sent' | 'update' | 'group';

const lookupMs = 2_000; // how long a request to the server may delay the later events of a conversation
const indexLagMsMax = 60_000; // The index lists an older message, so the conversation's gate is known.

export interface Listeners {
  has(name: InboxEvent, options?: { countsOnce: boolean }): boolean;
  emit(name: InboxEvent, message: Message): Promise<void>;
  repliesStored(): Promise<void>;
  afterMessage(message: Message): void; // for each message of another user, even if it has no listener
}

interface Queue {
  conversation: Conversation;
  parked: Event[]; // older than all of `arrived`
  arrived: Event[];
  unfinished: Set<Event>; // oldest first
  lastSeq: number;
  isRunning: boolean;
  loading: Promise<unknown>; // Earlier messages are loaded one at a time.
}

export class Inbox {
  readonly #host: ConversationHost;
  readonly #listeners: Listeners;
  readonly #queues = new Map<Conversation, Queue>();
  readonly #toAcknowledge = new Set<Queue>();
  #acknowledging = Promise.resolve();
  #hadMessageListener = false;
  #isStopped = false;
  #historyEndMs: number | undefined; // Earlier events are skipped. Undefined until it is known.

  constructor(host: ConversationHost, listeners: Listeners) {
    this.#host = host;
    this.#listeners = listeners;
  }

  // Nothing is delivered before this call.
  start(historyEndMs: number): void {
    this.#historyEndMs = historyEndMs;
    this.onListenerAdded();
  }
  stop(): void {
    this.#isStopped = true;
  }

  // Ignores an event that was added before. `isBacklog` means that it comes from an earlier run.
  add(conversation: Conversation, event: Event, { isBacklog = false } = {}): void {
    const queue: Queue = this.#queues.get(conversation) ?? {
      conversation,
      parked: [],
      arrived: [],
      unfinished: new Set(),
      lastSeq: 0,
      isRunning: false,
      loading: Promise.resolve(),
    };
    this.#queues.set(conversation, queue);
    if (event.seq <= queue.lastSeq) return;
    queue.lastSeq = Number(event.seq);
    queue.unfinished.add(event);
    (isBacklog ? queue.parked : queue.arrived).push(event);
    void this.#run(queue);
  }
  // Forgets the events above `last`, so that those which reuse their numbers are delivered.
  rewind(conversation: Conversation, last: number): void {
    const queue = this.#queues.get(conversation);
    if (!queue) return;
    const remains = ({ seq }: Event): boolean => seq <= last;
    queue.parked = queue.parked.filter(remains);
    queue.arrived = queue.arrived.filter(remains);
    queue.unfinished = new Set([...queue.unfinished].filter(remains));
    queue.lastSeq = Math.min(queue.lastSeq, last);
    this.#acknowledgeSoon(queue);
  }
  onListenerAdded(): void {
    this.#hadMessageListener ||= this.#listeners.has('message');
    for (const queue of this.#queues.values()) if (queue.unfinished.size > 0) void this.#run(queue);
  }

  async #run(queue: Queue): Promise<void> {
    if (queue.isRunning) return;
    queue.isRunning = true;
    await Promise.resolve(); // The application may be about to add more listeners.
    for (let event = this.#next(queue); event; event = this.#next(queue)) {
      const isParked = event === queue.parked[0];
      const isWanted = this.#isWanted(queue, event, isParked);
      if (isWanted) await this.#loadNames(queue.conversation, event);
      if (isWanted && event.seq === 1n) await this.#awaitGate(queue.conversation, event);
      // The listeners may have changed meanwhile. Nothing is awaited between this check and the emission of a message.
      if (event !== this.#next(queue) || isWanted !== this.#isWanted(queue, event, isParked)) continue;
      (isParked ? queue.parked : queue.arrived).shift();
      const message = this.#apply(queue.conversation, event);
      if (!isWanted) queue.parked.push(event);
      else if (isRemark(event)) await this.#deliverUpdate(queue, event);
      else void this.#deliver(queue, event, message); // A slow listener does not delay later messages.
      if (message && this.#nameOf(event) === 'message') this.#listeners.afterMessage(message);
    }
    queue.isRunning = false;
  }
  #next(queue: Queue): Event | undefined {
    const { parked, arrived } = queue;
    if (this.#isStopped || this.#historyEndMs === undefined) return undefined;
    return parked[0] && this.#isWanted(queue, parked[0], true) ? parked[0] : arrived[0];
  }
  #nameOf(event: Event): InboxEvent {
    if (event.body.case === 'change') return 'group';
    if (isRemark(event)) return 'update';
    return event.sender === this.#host.userId ? 'sent' : 'message';
  }
  #isSkipped(event: Event): boolean {
    return event.timeMs < (this.#historyEndMs ?? 0);
  }
  // Once the application takes messages, other events must not hold them up. once() waits for a future event of those
  // other kinds, so it does not release a parked one.
  #isWanted({ conversation }: Queue, event: Event, isParked: boolean): boolean {
    const name = this.#nameOf(event);
    if (this.#isSkipped(event) || this.#host.views.of(conversation).length > 0) return true;
    if (name === 'message') return this.#listeners.has(name);
    return this.#hadMessageListener || this.#listeners.has(name, { countsOnce: !isParked });
  }

  async #loadNames(conversation: Conversation, event: Event): Promise<void> {
    await this.#host.learn(peopleIn(event));
    const lacksTitle = conversation instanceof Group && conversation.name === '' && this.#nameOf(event) === 'message';
    // After a skip, the group store fetches the titles of all groups in their order.
    if (lacksTitle && this.#host.isOnline && !conversation.hasGaps)
      await within(lookupMs, Promise.allSettled([conversation.describe()]));
  }
  // A first message overtakes the index entry that makes its conversation a request. The conversation's shard already
  // knows, so the message waits while that shard reports a request and the index does not.
  async #awaitGate(conversation: Conversation, event: Event): Promise<void> {
    const isRecent = this.#host.serverTimeMs - Number(event.timeMs) < indexLagMsMax;
    if (!isRecent || conversation.isGroup || this.#nameOf(event) !== 'message' || this.#isSkipped(event)) return;
    const value = { conversation: idBytes(conversation.id), afterSeq: 1n, limit: 1, newest: true, withGate: true };
    const isOpen = (): boolean => !conversation.isRequest && !conversation.isBlocked;
    for (let waitMs = 50; waitMs < 5_000 && isOpen() && this.#host.isOnline; waitMs *= 2) {
      const asked = this.#host.ask('request', { case: 'history', value }).catch(() => undefined);
      const response = await within(lookupMs, asked);
      if (response?.case !== 'history' || response.value.gate !== Gate.REQUEST) return;
      if (isOpen()) await new Promise((resolve) => setTimeout(resolve, waitMs));
    }
  }
  #apply(conversation: Conversation, event: Event): Message | undefined {
    try {
      const message = conversation.take(event);
      if (message && conversation instanceof Group) conversation.applyChange(message);
      if (isRemark(event)) conversation.messages.get(Number(event.about?.seq))?.changed();
      return message;
    } catch (error) {
      this.#host.report(asError(error).during('receive'));
      return undefined;
    }
  }

  // The modified message may be from an earlier run, in which case it is loaded first.
  async #deliverUpdate(queue: Queue, event: Event): Promise<void> {
    const { conversation } = queue;
    const target = Number(event.about?.seq);
    const deliver = (): void => void this.#deliver(queue, event, conversation.messages.get(target));
    if (conversation.messages.has(target) || this.#isSkipped(event) || !this.#listeners.has('update')) return deliver();
    const load = async (): Promise<void> => {
      if (conversation.messages.has(target)) return;
      await loadWithRemarks(this.#host, conversation, [target], Number(event.seq));
    };
    const report = (error: unknown): void => {
      if (!this.#isStopped) this.#host.report(asError(error));
    };
    queue.loading = queue.loading.then(load).catch(report).then(deliver);
    await within(lookupMs, queue.loading);
  }
  async #deliver(queue: Queue, event: Event, message: Message | undefined): Promise<void> {
    if (this.#isStopped || !queue.unfinished.has(event)) return;
    if (message && !this.#isSkipped(event) && !queue.conversation.isHidden(message.number ?? 0))
      await this.#listeners.emit(this.#nameOf(event), message);
    queue.unfinished.delete(event);
    this.#acknowledgeSoon(queue);
  }
  #acknowledgeSoon(queue: Queue): void {
    // The timer lets the code after `await once('message')` send its reply first.
    if (this.#toAcknowledge.size === 0) setTimeout(() => void this.acknowledge());
    this.#toAcknowledge.add(queue);
  }

  // Resolves once the device knows about all events whose listeners have finished.
  acknowledge(): Promise<void> {
    const { generation } = this.#host.restores;
    const marks = [...this.#toAcknowledge].map(({ conversation, unfinished, lastSeq }) => {
      const [first] = unfinished;
      return { conversation: conversation.id, seq: first ? Number(first.seq) - 1 : lastSeq, generation };
    });
    this.#toAcknowledge.clear();
    this.#acknowledging = Promise.all([this.#acknowledging, this.#listeners.repliesStored()]).then(async () => {
      // An event that is not acknowledged is emitted again in the next run.
      if (!this.#host.lifetime.isOver) await Promise.allSettled(marks.map((mark) => this.#host.ask('shown', mark)));
    });
    return this.#acknowledging;
  }
}
