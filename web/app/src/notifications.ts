// Tells of new messages while the page is open and nobody looks at it.
import type { Conversation, Message } from '@chasqui/client';
import { signal } from '@preact/signals';

import { texts } from './i18n.js';
import { shownNotifications } from './local_data.js';
import { isErased } from './message_lookup.js';
import { nameOf, titleOf } from './people.js';
import { plainText } from './plain_text.js';
import { session } from './session.js';

const memory = 'chasqui notifications';
const ageMsMax = 60_000; // older messages are history that a new login downloads

// False in a Safari tab on iOS, where only an installed app can notify.
export const canNotify = typeof Notification !== 'undefined';
const isAllowed = (): boolean => canNotify && Notification.permission === 'granted';

export const notifies = signal(localStorage.getItem(memory) === 'on' && isAllowed());

export async function setNotifies(on: boolean): Promise<void> {
  if (on && !isAllowed()) await Notification.requestPermission();
  notifies.value = on && isAllowed();
  localStorage.setItem(memory, notifies.value ? 'on' : 'off');
  if (on && !isAllowed()) throw new Error(texts.value.browserRefusals.NotAllowedError);
}

// Each conversation has at most one notification. Its tag is the conversation's ID, and its data the message's number.
const latest = new Map<Conversation, Message>(); // waiting to be shown; a burst of messages shows only its last one
let queue: Promise<unknown> = Promise.resolve();

// Changes run in order, so that a deletion cannot overtake the notification that it must close.
function change(conversation: Conversation, apply: (shown: Notification | undefined) => unknown): void {
  if (!isAllowed()) return;
  queue = queue
    .then(() => shownNotifications().catch(() => []))
    .then((all) => apply(all.find(({ tag }) => tag === conversation.id)))
    .catch((error: unknown) => console.warn('cannot update a notification', error));
}

// Uses the service worker, because phones support no other notifications.
async function display(message: Message, alerts: boolean): Promise<void> {
  const { conversation } = message;
  const registration = await navigator.serviceWorker.ready;
  if (isErased(message) || session.peek().state !== 'in') return;
  // A closed page cannot remove a notification, so a disappearing message never puts its text into one.
  const text = message.disappears ? texts.value.disappearingMessage : plainText(message, texts.value);
  const body = `${conversation.isGroup ? `${nameOf(message.from)}: ` : ''}${text}`.slice(0, 200);
  const options = { body, tag: conversation.id, data: message.number, icon: '/icon.svg' };
  await registration.showNotification(titleOf(conversation), {
    ...options,
    ...(alerts ? { renotify: true } : { silent: true }),
  });
}

export function notify(message: Message): void {
  const { conversation, time } = message;
  if (!notifies.value || !isAllowed() || document.hasFocus()) return;
  if (conversation.isRequest || Date.now() - time.getTime() > ageMsMax) return;
  const isQueued = latest.has(conversation);
  latest.set(conversation, message);
  if (isQueued) return;
  change(conversation, async (shown) => {
    const newest = latest.get(conversation) ?? message;
    latest.delete(conversation);
    if (conversation.unread === 0 || shown?.data === newest.number) return; // another tab was faster
    // Safari and Firefox lack `renotify`, and alert again only after the previous notification is closed.
    if (!('renotify' in Notification.prototype)) shown?.close();
    await display(newest, true);
  });
}

export function updateNotification(message: Message): void {
  if (message.isEdited)
    change(message.conversation, (shown) => shown?.data === message.number && display(message, false));
}

// Closes the conversation's notification. With `number`, only if it shows that message.
export function closeNotification(conversation: Conversation, number?: number): void {
  change(conversation, (shown) => {
    // The notifications of released versions have no number.
    if (number === undefined || (shown?.data ?? number) === number) shown?.close();
  });
}

export async function notifiedMessages(): Promise<{ conversation: string; number: number }[]> {
  return (await shownNotifications()).map(({ tag, data }) => ({ conversation: tag, number: Number(data) }));
}
