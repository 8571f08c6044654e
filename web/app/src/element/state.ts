// What the views of one element share.
import type { Account, Conversation, Message, Person } from '@chasqui/client';
import { computed, signal } from '@preact/signals';

import type { ListHost } from '../chat_view/message_list.js';
import { labelRule, nameOf } from '../contacts/labels.js';
import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { isRefusal, reasonOf } from '../reason.js';

const typingMs = 7_000; // A client repeats its indicator every 3 s while the user types.
const typistsMax = 32;

// An application chooses its guests' names, and their usernames mean nothing to anybody.
const namesVersion = signal(0);
labelRule.value = computed(() => {
  void namesVersion.value;
  return ({ name, handle }: Person) => ({ name: name || (handle.startsWith('#') ? '…' : handle) });
});

export function titleOf(conversation: Conversation): string {
  void namesVersion.value;
  return conversation.other ? nameOf(conversation.other) : conversation.name || texts.value.group;
}

interface Typist {
  conversation: Conversation;
  person: Person;
  timer: ReturnType<typeof setTimeout>;
}

export class ChatState implements ListHost {
  readonly version = signal(0); // raised when the connection, a group, an unread count or an action has changed
  readonly isVisible = signal(false);
  readonly notice = signal('');
  readonly announcement = signal(''); // for screen readers
  readonly selected = signal<Message | undefined>(undefined); // whose actions are shown
  readonly changes = [this.version, this.isVisible];
  readonly #typists = signal<Typist[]>([]);
  readonly #stops: (() => void)[];

  constructor(
    readonly account: Account,
    element: HTMLElement,
  ) {
    const raise = (): void => void this.version.value++;
    const rename = (): void => void namesVersion.value++;
    let isOnScreen = false;
    const look = (): void => void (this.isVisible.value = isOnScreen && !document.hidden);
    const observer = new IntersectionObserver((entries) => {
      isOnScreen = entries.at(-1)?.isIntersecting ?? false;
      look();
    });
    observer.observe(element);
    document.addEventListener('visibilitychange', look);
    this.#stops = [
      () => observer.disconnect(),
      () => document.removeEventListener('visibilitychange', look),
      ...(['connection', 'groupInfo', 'unread', 'pending', 'refusals', 'chatSettings'] as const).map((name) =>
        account.on(name, raise),
      ),
      ...(['fact', 'groupInfo'] as const).map((name) => account.on(name, rename)),
      account.on('typing', ({ conversation, person, isOver }) => this.#onTyping(conversation, person, isOver)),
      account.on('stream', ({ conversation, person, isOver }) => this.#onTyping(conversation, person, isOver)),
      account.on('message', ({ conversation, from }) => this.#onTyping(conversation, from, true)),
    ];
  }
  close(): void {
    for (const stop of this.#stops) stop();
    for (const { timer } of this.#typists.peek()) clearTimeout(timer);
  }

  readonly isSeen = (): boolean => this.isVisible.peek();
  readonly attempt = (action: Promise<unknown>): void => {
    action.catch((error: unknown) => {
      if (this.account.ended) return;
      this.notice.value = reasonOf(error);
      if (isRefusal(error) && error.refusalId) inBackground(this.account.dismissRefusal(error.refusalId));
    });
  };

  // It is empty if nobody is typing.
  typingLine(conversation: Conversation): string {
    const names = this.#typists.value
      .filter((one) => one.conversation === conversation)
      .map(({ person }) => nameOf(person));
    return names.length > 0 ? texts.value.areWriting(names.slice(0, 3).join(', ')) : '';
  }
  #onTyping(conversation: Conversation, person: Person, isOver: boolean): void {
    const known = this.#typists.peek().find((one) => one.conversation === conversation && one.person === person);
    if (!known && isOver) return;
    clearTimeout(known?.timer);
    const others = this.#typists.peek().filter((one) => one !== known);
    const isAdded = !isOver && others.length < typistsMax;
    const expire = (): void => this.#onTyping(conversation, person, true);
    this.#typists.value = isAdded ? [...others, { conversation, person, timer: setTimeout(expire, typingMs) }] : others;
  }
}
