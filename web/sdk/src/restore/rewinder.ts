// Applies a server restore to the objects of one Account, and emits `restored`. incoming.ts applies it to the store.
import type { AccountEvents } from '../account_events.js';
import type { ChatTracker } from '../chat/chat_tracker.js';
import type { Conversation } from '../chat/conversation.js';
import type { ConversationHost } from '../chat/conversation_host.js';
import { asError } from '../base/error.js';
import { Group } from '../groups/group.js';
import { loadWithRemarks } from '../chat/history.js';
import type { Inbox } from '../chat/inbox.js';
import type { ConversationState, Restore } from '../device/news.js';
import { emptyState } from '../device/news_of.js';
import type { Outbox } from '../chat/outbox.js';
import { detachFromLost } from './restore_log.js';

interface Parts {
  chats: ChatTracker;
  inbox: Inbox;
  outbox: Outbox;
  conversation(id: string): Conversation;
  hasListener(): boolean;
  emit<Name extends keyof AccountEvents>(name: Name, value: AccountEvents[Name]): Promise<void>;
}

export class Rewinder {
  readonly #host: ConversationHost;
  readonly #parts: Parts;
  #reloading = Promise.resolve(); // Conversations are reloaded one at a time.

  constructor(host: ConversationHost, parts: Parts) {
    this.#host = host;
    this.#parts = parts;
  }

  // This is synchronous, because the next event may already reuse a number.
  apply(restore: Restore): void {
    if (restore.generation <= this.#host.restores.generation) return;
    this.#host.restores.add({ ...restore, isHandled: false });
    const { lastNumber } = restore;
    const conversation = this.#parts.conversation(restore.conversation);
    this.#parts.inbox.rewind(conversation, lastNumber);
    const modified = conversation.rewind(lastNumber);
    for (const message of this.#parts.outbox.messages) {
      const wasEdit = message.isRemark;
      if (message.conversation !== conversation || !detachFromLost(message.payload, lastNumber)) continue;
      message.changed();
      if (wasEdit) void this.#parts.emit('sent', message);
    }
    this.#reloading = this.#reloading
      .then(() => this.#reload(conversation, modified, lastNumber))
      .catch((error: unknown) => this.#report(error));
    this.emitUnhandled();
  }

  // After a restore, the core resets unread counts, blocks and invitations silently, even where no event was lost.
  onSynced(conversations: Conversation[], states: ConversationState[]): void {
    const byId = new Map(states.map((state) => [state.conversation, state]));
    for (const conversation of conversations) {
      const { unread, mentions, gate, isInvitation, settings } =
        byId.get(conversation.id) ?? emptyState(conversation.id);
      const hasChanged = unread !== conversation.unread || mentions !== conversation.unreadMentions;
      this.#parts.chats.update(conversation, { unread, mentions, gate, isInvitation, settings });
      if (hasChanged) void this.#parts.emit('unread', conversation);
    }
  }

  // Includes the restores of earlier runs for which no listener has finished.
  emitUnhandled(): void {
    for (const restore of this.#host.restores.entries) {
      if (restore.isHandled || !this.#parts.hasListener()) continue;
      restore.isHandled = true;
      const { conversation, lastNumber, lostCount, generation } = restore;
      this.#parts
        .emit('restored', { conversation: this.#parts.conversation(conversation), lastNumber, lostCount })
        .then(() => (this.#host.lifetime.isOver ? undefined : this.#host.ask('confirmRestore', generation)))
        .catch((error: unknown) => this.#report(error));
    }
  }

  // A lost edit, reaction or vote may have replaced an earlier one, which applies again.
  async #reload(conversation: Conversation, modified: number[], lastNumber: number): Promise<void> {
    await loadWithRemarks(this.#host, conversation, modified, lastNumber);
    for (const message of modified.flatMap((number) => conversation.messages.get(number) ?? [])) {
      message.changed();
      void this.#parts.emit('update', message);
    }
    await conversation.history({ limit: 1, changes: true }); // sets `last`
    if (conversation instanceof Group) await conversation.describe();
  }
  #report(thrown: unknown): void {
    const error = asError(thrown);
    // The restored server may lack the group, or this user's membership.
    if (!this.#host.lifetime.isOver && !['NOT_FOUND', 'PERMISSION_DENIED'].includes(error.code))
      this.#host.report(error);
  }
}
