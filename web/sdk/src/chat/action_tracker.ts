// Tracks an Account's pending and refused actions, and emits `pending` and `refusals`. actions.ts describes them.
import type { AccountEvents } from '../account_events.js';
import {
  actionOf,
  choiceOf,
  directActionOf,
  isRefused,
  unstoredActions,
  type PendingAction,
  type Refusal,
} from './actions.js';
import { toHex } from '../base/bytes.js';
import type { Conversation } from './conversation.js';
import type { ConversationHost } from './conversation_host.js';
import { asError, errorFrom, type ChasquiError } from '../base/error.js';
import { Group } from '../groups/group.js';
import { isReached } from '../groups/group_intent.js';
import type { Message } from './message.js';
import type { StoredRefusal } from '../device/news.js';

type ActionEvent = 'pending' | 'refusals';

interface Parts {
  queued(): Message[]; // the outbox's messages
  conversation(id: string): Conversation;
  hasListener(name: ActionEvent): boolean;
  emit<Name extends ActionEvent>(name: Name, value: AccountEvents[Name]): Promise<void>;
}

export class ActionTracker {
  readonly #host: ConversationHost;
  readonly #parts: Parts;
  readonly #unstored = new Set<{ action: string; conversation?: string }>(); // this tab's actions in flight
  #refusals: StoredRefusal[] = [];
  #isPendingChanged = false;

  constructor(host: ConversationHost, parts: Parts) {
    this.#host = host;
    this.#parts = parts;
  }

  get pending(): PendingAction[] {
    const queued = this.#parts.queued().map(({ conversation, payload }) => ({
      conversation,
      ...actionOf(payload),
      ...choiceOf(payload),
      survivesRestart: true,
    }));
    const unstored = [...this.#unstored].map(({ action, conversation }) => ({
      action,
      conversation: conversation === undefined ? undefined : this.#parts.conversation(conversation),
      number: undefined,
      survivesRestart: false,
    }));
    return [...queued, ...unstored];
  }
  get refusals(): Refusal[] {
    return this.#refusals.map(({ id, action, conversation: chat, number, change, timeMs, error }) => {
      const conversation = chat === undefined ? undefined : this.#parts.conversation(chat);
      return {
        id,
        action,
        conversation,
        number,
        ...(change && { change }),
        time: new Date(timeMs),
        error: Object.assign(errorFrom(error).during(action), { refusalId: id }),
        get isRedundant() {
          return change !== undefined && conversation instanceof Group && isReached(conversation, change);
        },
      };
    });
  }

  // Returns the result of the device's operation `name`, and rejects only with a ChasquiError. If the operation is a
  // user's action, its refusal is stored first.
  track(name: string, args: unknown, result: Promise<unknown>): Promise<unknown> {
    const action = directActionOf(name, args);
    if (action && unstoredActions.includes(name)) {
      const finish = (): void => {
        this.#unstored.delete(action);
        this.onPendingChanged();
      };
      this.#unstored.add(action);
      this.onPendingChanged();
      result.then(finish, finish);
    }
    return result.catch(async (thrown: unknown) => {
      const error = asError(thrown).during(name);
      if (action) await this.#addRefusal(error, action);
      throw error;
    });
  }
  // Emits one event for all changes of the current task.
  onPendingChanged(): void {
    if (this.#isPendingChanged || !this.#parts.hasListener('pending')) return;
    this.#isPendingChanged = true;
    queueMicrotask(() => {
      this.#isPendingChanged = false;
      void this.#parts.emit('pending', this.pending);
    });
  }
  onMessageFailed(message: Message, why: ChasquiError): void {
    void this.#addRefusal(why, { conversation: message.conversation.id, ...actionOf(message.payload) });
  }
  // Replaces the list with the one that the device has stored.
  replaceRefusals(refusals: StoredRefusal[]): void {
    const isSame = JSON.stringify(refusals) === JSON.stringify(this.#refusals);
    this.#refusals = refusals;
    if (!isSame && this.#parts.hasListener('refusals')) void this.#parts.emit('refusals', this.refusals);
  }

  // Stores a failure that the device has not stored itself. The end of the account is not a refusal of one action.
  async #addRefusal(why: ChasquiError, action: Omit<StoredRefusal, 'id' | 'timeMs' | 'error'>): Promise<void> {
    if (this.#host.lifetime.isOver || why.refusalId !== undefined || !isRefused(action.action, why.code)) return;
    const { code, message, reason } = why;
    const id = (why.refusalId = toHex(this.#host.random(16)));
    const refusal = { ...action, id, timeMs: Date.now(), error: { code, message, reason } };
    // If the store fails too, the caller still gets the original error.
    await this.#host.ask('addRefusal', refusal).catch(() => undefined);
  }
}
