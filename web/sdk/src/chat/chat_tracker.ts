// Applies the chat settings that the device reports to an Account's conversations, and emits `chatSettings`.
import type { Conversation } from './conversation.js';
import type { ConversationHost } from './conversation_host.js';
import { ChasquiError } from '../base/error.js';
import type { ConversationState, News } from '../device/news.js';

export class ChatTracker {
  readonly #host: ConversationHost;
  readonly #emit: (conversation: Conversation) => void;
  readonly #unconfirmed = new Set<Conversation>();

  constructor(host: ConversationHost, emit: (conversation: Conversation) => void) {
    this.#host = host;
    this.#emit = emit;
  }

  // True while the server has not responded to a change that was made since the account was opened.
  get hasUnconfirmed(): boolean {
    return this.#unconfirmed.size > 0;
  }

  // Updates the conversation, and notifies listeners if that changes its settings, its stars or its block.
  update(conversation: Conversation, state: Partial<ConversationState>): void {
    const { settings: before, isBlocked: wasBlocked, isInvitation } = conversation;
    conversation.update(state);
    const wasInvitation = isInvitation && !conversation.isInvitation;
    if (wasInvitation) conversation.update({ wasInvitation });
    const after = conversation.settings;
    const isSame = JSON.stringify(before) === JSON.stringify(after) && wasBlocked === conversation.isBlocked;
    if (isSame && !wasInvitation) return;
    const toggled = new Set(before.starred);
    for (const number of after.starred) if (!toggled.delete(number)) toggled.add(number);
    for (const number of toggled) conversation.messages.get(number)?.changed();
    this.#emit(conversation);
  }

  onChanged(conversation: Conversation, { settings, isConfirmed, refusal }: Extract<News, { kind: 'chat' }>): void {
    if (isConfirmed) this.#unconfirmed.delete(conversation);
    else this.#unconfirmed.add(conversation);
    this.update(conversation, { settings });
    if (!refusal) return;
    const isHide = refusal.action === 'hide';
    const failure = isHide ? 'cannot hide messages in' : 'cannot change the settings of';
    const error = new ChasquiError(refusal.code, `${failure} chat ${conversation.id}: ${refusal.reason}`);
    if (refusal.id) error.refusalId = refusal.id;
    this.#host.report(error.during(isHide ? 'hide' : 'changeChat'));
  }
}
