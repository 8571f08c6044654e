// Advances the user's own messages in one conversation to `delivered` and `read` as receipts arrive.
import type { Message, MessageState } from './message.js';

export class ReceiptTracker {
  readonly unread = new Set<Message>(); // own messages that some recipient has not read
  readonly #marks = new Map<bigint, { delivered: number; read: number }>(); // by recipient
  #passive = new Set<bigint>(); // the members of a group who are not expected to read
  readonly #recipientsAt: (number: number) => bigint[];
  readonly #onChange: (message: Message) => void;

  constructor(recipientsAt: (number: number) => bigint[], onChange: (message: Message) => void) {
    this.#recipientsAt = recipientsAt;
    this.#onChange = onChange;
  }

  add(message: Message): void {
    this.unread.add(message);
    this.#update(message);
  }
  onMarks(user: bigint, deliveredSeq: number, readSeq: number): void {
    const before = this.#marks.get(user) ?? { delivered: 0, read: 0 };
    this.#marks.set(user, {
      delivered: Math.max(before.delivered, deliveredSeq),
      read: Math.max(before.read, readSeq),
    });
    this.updateAll();
  }
  setPassive(users: bigint[]): void {
    this.#passive = new Set(users);
    this.updateAll();
  }
  onCounts(number: number, delivered: number, read: number, of: number): void {
    for (const message of this.unread) {
      if ((message.number ?? Infinity) <= number) this.#reach(message, delivered, read, of);
    }
  }
  // Receipts for lost messages must not apply to the messages that reuse their numbers.
  rewind(last: number): void {
    for (const [user, { delivered, read }] of this.#marks)
      this.#marks.set(user, { delivered: Math.min(delivered, last), read: Math.min(read, last) });
  }
  onLost(message: Message): void {
    this.unread.delete(message);
    message.markLost();
    if (message.isMine && !message.isRemark) this.#onChange(message);
  }
  updateAll(): void {
    for (const message of this.unread) this.#update(message);
  }
  #update(message: Message): void {
    const { number } = message;
    if (number === undefined) return;
    const others = this.#recipientsAt(number);
    const awaited = others.filter((user) => !this.#passive.has(user));
    // If there are only passive members, they count as one reader.
    const [counted, of] = awaited.length > 0 ? [awaited, awaited.length] : [others, 1];
    const count = (kind: 'delivered' | 'read'): number =>
      Math.min(of, counted.filter((user) => (this.#marks.get(user)?.[kind] ?? 0) >= number).length);
    this.#reach(message, count('delivered'), count('read'), of);
  }
  #reach(message: Message, delivered: number, read: number, of: number): void {
    if (delivered === 0) return;
    const state: MessageState = read >= of ? 'read' : delivered >= of ? 'delivered' : 'accepted';
    if (message.reach(state, { delivered, read, of })) this.#onChange(message);
    if (state === 'read') this.unread.delete(message);
  }
}
