// Who is online and who is typing, for the chat list and the chat's header. This is the only caller of account.watch().
import type { Account, AccountEvents, Conversation, Person } from '@chasqui/client';
import { computed, signal } from '@preact/signals';

import { conversations, isRemoved } from '../chat_list.js';
import { texts } from '../i18n.js';
import { hasLeft, nameOf } from '../people.js';
import { open } from '../place.js';
import { connection, listVersion } from '../session.js';
import { chooseWatched } from './watched.js';

const typingMs = 7_000; // A client repeats its indicator every 3 s while the user types.
const typistsMax = 128; // Further indicators are ignored.
const namesMax = 3;
const chooseAgainMs = 2_000; // Subscriptions share a rate limit with the user's own typing indicators.

interface Typist {
  conversation: Conversation;
  person: Person;
  timer: ReturnType<typeof setTimeout>;
}

const typists = signal<Typist[]>([]);
const presences = signal(new Map<Person, AccountEvents['presence']>()); // of the watched users

// "typing…", with the names in a group. It is empty if nobody is typing.
export function typingLine(conversation: Conversation): string {
  const names = typists.value.filter((one) => one.conversation === conversation).map(({ person }) => nameOf(person));
  if (names.length === 0) return '';
  return conversation.isGroup ? texts.value.areWriting(names.slice(0, namesMax).join(', ')) : texts.value.isWriting;
}

export function presenceOf(person: Person): AccountEvents['presence'] | undefined {
  return presences.value.get(person);
}

function onTyping({ conversation, person, isOver }: AccountEvents['typing']): void {
  const all = typists.peek();
  const known = all.find((one) => one.conversation === conversation && one.person === person);
  const expire = (): Typist['timer'] => setTimeout(() => onTyping({ conversation, person, isOver: true }), typingMs);
  clearTimeout(known?.timer);
  if (known && isOver) typists.value = all.filter((one) => one !== known);
  else if (known) known.timer = expire();
  else if (!isOver && all.length < typistsMax) typists.value = [...all, { conversation, person, timer: expire() }];
}

function forgetAll(): void {
  for (const { timer } of typists.peek()) clearTimeout(timer);
  typists.value = [];
  presences.value = new Map();
}

// Returns the function that stops this.
export function followPresence(account: Account): () => void {
  const isOnline = computed(() => connection.value.isOnline);
  let watched: Person[] = [];
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isStopped = false;

  // All tabs share one subscription, so a tab renews it with `isForced` when the user turns to that tab.
  const subscribe = (isForced: boolean): void => {
    if (isStopped || !isOnline.peek() || account.ended) return;
    const listed = conversations('known').filter((one) => !one.settings.isArchived && !isRemoved(one) && !hasLeft(one));
    const chosen = chooseWatched(account.me, open.peek()?.conversation, listed);
    if (!isForced && chosen.every((person) => watched.includes(person))) return;
    watched = chosen;
    presences.value = new Map([...presences.peek()].filter(([person]) => chosen.includes(person)));
    // The SDK drops the first users when it has too many. After a failure, the next change subscribes again.
    if (chosen.length > 0) account.watch(...[...chosen].reverse()).catch(() => (watched = []));
  };
  const renew = (): void => queueMicrotask(() => subscribe(true));
  const subscribeSoon = (): void => {
    timer ??= setTimeout(() => {
      timer = undefined;
      if (!document.hidden) subscribe(false);
    }, chooseAgainMs);
  };
  const stops = [
    account.on('typing', onTyping),
    account.on('stream', onTyping),
    account.on('presence', (presence) => {
      if (watched.includes(presence.person)) presences.value = new Map(presences.peek()).set(presence.person, presence);
    }),
    isOnline.subscribe((is) => (is ? renew() : forgetAll())),
    open.subscribe(() => queueMicrotask(() => subscribe(false))),
    listVersion.subscribe(subscribeSoon),
    account.on('message', ({ conversation, from }) => onTyping({ conversation, person: from, isOver: true })),
  ];
  addEventListener('focus', renew);
  return () => {
    isStopped = true;
    clearTimeout(timer);
    removeEventListener('focus', renew);
    for (const stop of stops) stop();
    forgetAll();
  };
}
