// The base class of Conversation: the user's private settings of a chat, and its hidden messages.
//
// A change applies immediately, and its promise resolves once it is in this device's store. The core sends it when
// there is a connection. If the server refuses a setting, the change is undone and the account emits `error`.
import { guard } from '../base/checks.js';
import type { ConversationHost } from './conversation_host.js';
import { ChasquiError } from '../base/error.js';
import { hiddenFrom } from './hidden.js';
import type { Message } from './message.js';
import type { ChatChange, ConversationState } from '../device/news.js';
import { chatControlMethods } from '../signatures.js';

export interface ChatSettings {
  isMuted: boolean;
  mutedUntil: Date | undefined; // undefined unless the chat is muted for a limited time
  allowsMentions: boolean; // Mentions of the user notify even while the chat is muted.
  isArchived: boolean;
  isPinned: boolean;
  isMarkedUnread: boolean;
  isDeleted: boolean; // The user deleted the chat, and it has had no message since.
  starred: number[]; // message numbers, ascending
}

// Without `until` and `seconds`, the chat is muted indefinitely.
export interface MuteOptions {
  until?: Date;
  seconds?: number;
  exceptMentions?: boolean;
}

const indefinitelyMs = 253_402_300_799_000; // see ChatSettings in client.proto

export abstract class ChatControls {
  readonly id: string; // 32 hexadecimal digits
  protected state: ConversationState;

  constructor(state: ConversationState) {
    this.id = state.conversation;
    this.state = state;
  }

  abstract get last(): Message | undefined;
  protected abstract get lastIncludingHidden(): Message | undefined;
  protected abstract get host(): ConversationHost;

  // A snapshot, which includes changes that the server has not confirmed yet.
  get settings(): ChatSettings {
    const stored = this.state.settings;
    const untilMs = this.mutedUntilMs;
    const isMuted = untilMs > this.host.serverTimeMs;
    return {
      isMuted,
      mutedUntil: isMuted && untilMs < indefinitelyMs ? new Date(untilMs) : undefined,
      allowsMentions: stored?.allowsMentions ?? false,
      isArchived: stored?.isArchived ?? false,
      isPinned: stored?.isPinned ?? false,
      isMarkedUnread: stored?.isMarkedUnread ?? false,
      isDeleted: this.#isDeleted,
      starred: stored?.starred.filter((number) => !this.isHidden(number)) ?? [],
    };
  }
  // The server time at which the last mute ends or has ended; 0 if there is none.
  get mutedUntilMs(): number {
    return this.state.settings?.mutedUntilMs ?? 0;
  }
  get #isDeleted(): boolean {
    const { settings, isInvitation, lastSeq = 0 } = this.state;
    if (!settings?.deletedSeq || isInvitation) return false;
    const newest = Math.max(lastSeq, this.lastIncludingHidden?.number ?? 0);
    return newest <= settings.deletedSeq && this.last?.state !== 'sending';
  }

  muteNotifications({ until, seconds, exceptMentions = false }: MuteOptions = {}): Promise<void> {
    if (until && seconds !== undefined)
      throw new ChasquiError('INVALID_ARGUMENT', 'muteNotifications(): pass either "until" or "seconds", not both');
    if (until && until.getTime() <= this.host.serverTimeMs)
      throw new ChasquiError(
        'INVALID_ARGUMENT',
        `muteNotifications(): options.until must be a Date in the future, but is ${String(until)}`,
      );
    const untilMs = until?.getTime() ?? this.host.serverTimeMs + Math.round((seconds ?? Infinity) * 1000);
    return this.changeChat({ mutedUntilMs: BigInt(Math.min(untilMs, indefinitelyMs)), allowsMentions: exceptMentions });
  }
  unmuteNotifications(): Promise<void> {
    return this.changeChat({ mutedUntilMs: 0n, allowsMentions: false });
  }
  // Also unpins the chat. New messages do not unarchive it.
  archive(): Promise<void> {
    return this.changeChat({ isArchived: true });
  }
  unarchive(): Promise<void> {
    return this.changeChat({ isArchived: false });
  }
  // Also unarchives the chat.
  pinChat(): Promise<void> {
    return this.changeChat({ isPinned: true });
  }
  unpinChat(): Promise<void> {
    return this.changeChat({ isPinned: false });
  }
  // Sets or removes a reminder, which affects neither `unread` nor read receipts. markRead() also removes it.
  markUnread(isUnread = true): Promise<void> {
    return this.changeChat({ isMarkedUnread: isUnread });
  }

  // Hides all messages that this device has received, and marks them as read.
  clearChat(): Promise<void> {
    return this.#clear(false);
  }
  // Clears the chat, and sets `isDeleted` until its next message. It neither unmutes the chat nor leaves a group.
  deleteChat(): Promise<void> {
    return this.#clear(true);
  }
  async #clear(deletes: boolean): Promise<void> {
    const { generation } = this.host.restores;
    const seq = this.lastIncludingHidden?.number ?? 0;
    await this.host.ask('clearChat', { conversation: this.id, seq, generation, deletes });
    await this.host.refresh();
  }
  // Deletes a range of messages for this user only, on all devices.
  async hide(first: number, last: number): Promise<void> {
    await this.host.ask('hide', { conversation: this.id, first, last, generation: this.host.restores.generation });
    await this.host.refresh();
  }
  isHidden(number: number): boolean {
    return hiddenFrom(this.state.hidden, number) !== undefined;
  }

  /** @internal */
  hasStar(number: number): boolean {
    return (this.state.settings?.starred.includes(number) ?? false) && !this.isHidden(number);
  }
  /** @internal */
  changeChat(change: ChatChange): Promise<void> {
    return this.host.ask('changeChat', { conversation: this.id, change, generation: this.host.restores.generation });
  }
}

guard(ChatControls.prototype, chatControlMethods);
