// The open timelines and chat lists of an account. Conversations and messages report their changes here.
import type { Message } from './message.js';
import type { Parents } from './parents.js';

type Conversation = Parents['conversation'];

export interface View {
  readonly conversation: Conversation | undefined; // undefined if it shows all conversations
  // The conversation has a new Message object, or one has got its number.
  onMessage(message: Message): void;
  // Without a message, the conversation's state or something about all conversations has changed.
  onChange(message?: Message): void;
  onSynced(): void;
  // The device has skipped a backlog up to this number. The messages above it follow.
  onSkipped(last: number): void;
  // Whether it displays the message with this number, which must then stay loaded.
  holds(number: number): boolean;
}

export class Views {
  readonly #open = new Set<View>();
  readonly #onOpened: () => void;

  constructor(onOpened: () => void) {
    this.#onOpened = onOpened;
  }

  // Returns a function that removes the view.
  add(view: View): () => void {
    this.#open.add(view);
    this.#onOpened();
    return () => void this.#open.delete(view);
  }
  // Returns the views that show the conversation, or all views.
  of(conversation?: Conversation): View[] {
    return [...this.#open].filter((view) => !conversation || (view.conversation ?? conversation) === conversation);
  }
  changed(conversation?: Conversation, message?: Message): void {
    for (const view of this.of(conversation)) view.onChange(message);
  }
}
