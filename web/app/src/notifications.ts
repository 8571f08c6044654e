// Notifies of new messages while the page is open in the background, and closes notifications that are outdated.
// push/receive.ts does the same for pushes. Whichever of the two gets a message first makes the sound.
import type { Account, Conversation, Message } from '@chasqui/client';
import { computed } from '@preact/signals';

import { language, texts } from './i18n.js';
import { shownNotifications } from './local_data.js';
import { isErased } from './message_lookup.js';
import { nameOf, titleOf } from './people.js';
import { open } from './place.js';
import { plainText } from './plain_text.js';
import { isPageActive } from './push/attention.js';
import {
  appName,
  dismiss,
  display,
  generalTag,
  isAboutChat,
  isWebKit,
  newestWithTag,
  seqOf,
  workerChannel,
} from './push/display.js';
import { labelsIn } from './push/labels.js';
import { notifies, permission, showsPreviews } from './push/preferences.js';
import { claimAlert, withNotificationLock } from './push/store.js';
import { isPushWorking } from './push/subscription.js';
import { updateBadge } from './push/unread_count.js';
import { connection, session } from './session.js';

const ageMsMax = 60_000; // older messages are history that a new login downloads

const latest = new Map<Conversation, Message>(); // waiting to be shown; a burst of messages shows only its last one
const closing: ((shown: Notification) => boolean)[] = []; // A burst of erasures reads the notifications only once.
let queue: Promise<unknown> = Promise.resolve();

// Changes run in order, so that a deletion cannot overtake the notification that it must close.
function change(apply: (visible: Notification[]) => unknown): void {
  queue = queue
    .then(() => withNotificationLock(async () => apply(await shownNotifications().catch(() => []))))
    .catch((error: unknown) => console.warn('cannot update a notification', error));
}

function closeIf(isOutdated: (shown: Notification) => boolean): void {
  if (permission.peek() !== 'granted' || closing.push(isOutdated) > 1) return;
  change((visible) => {
    const conditions = closing.splice(0);
    for (const shown of visible) if (conditions.some((holds) => holds(shown))) dismiss(shown);
  });
}

function describe(message: Message): { title: string; body: string } {
  if (!showsPreviews.peek()) return { title: appName, body: labelsIn(language.peek()).message };
  const { conversation } = message;
  // A closed page cannot remove a notification, so a disappearing message never puts its text into one.
  const text = message.disappears ? texts.value.disappearingMessage : plainText(message, texts.value);
  const body = `${conversation.isGroup ? `${nameOf(message.from)}: ` : ''}${text}`.slice(0, 200);
  return { title: titleOf(conversation), body };
}

// Uses the service worker, because phones support no other notifications.
async function show(message: Message, alerts: boolean, visible: Notification[]): Promise<void> {
  if (isErased(message) || session.peek().state !== 'in' || !notifies.peek()) return;
  const [tag, seq, timeMs] = [message.conversation.id, message.number ?? 0, message.time.getTime()];
  const previous = newestWithTag(visible, tag);
  if (alerts ? await claimAlert(tag, seq, timeMs) : previous && seqOf(previous) === seq)
    await display(await navigator.serviceWorker.ready, { ...describe(message), tag, seq, timeMs, alerts }, visible);
}

function isSilenced({ conversation, from, mentions, mentionsEveryone }: Message): boolean {
  const { account, settings } = conversation;
  const isMentioned = mentionsEveryone || mentions.includes(account.me.id);
  if (settings.isMuted && !(settings.allowsMentions && isMentioned)) return true;
  return conversation.isRequest || account.conversations.some((one) => one.isBlocked && one.other?.id === from.id);
}

// WebKit shows every push, and cannot replace a notification that the page has just shown for the same message.
function isLeftToPush(): boolean {
  return isWebKit() && isPushWorking.peek();
}

function notify(message: Message): void {
  if (isLeftToPush()) return;
  const { conversation, time } = message;
  if (!notifies.peek() || isPageActive() || Date.now() - time.getTime() > ageMsMax || isSilenced(message)) return;
  const isQueued = latest.has(conversation);
  latest.set(conversation, message);
  if (isQueued) return;
  void navigator.serviceWorker.ready.then(() =>
    change((visible) => {
      const newest = latest.get(conversation) ?? message;
      latest.delete(conversation);
      return conversation.unread > 0 && show(newest, true, visible);
    }),
  );
}

function updateNotification(message: Message): void {
  if (notifies.peek() && message.isEdited) change((visible) => show(message, false, visible));
}

// Closes the conversation's notification. With `number`, only if it shows that message.
export function closeNotification({ id }: Conversation, number?: number): void {
  // The notifications of released versions have no number.
  closeIf((shown) => shown.tag === id && (number === undefined || (seqOf(shown) || number) === number));
}

export async function notifiedMessages(): Promise<{ conversation: string; number: number }[]> {
  return (await shownNotifications()).filter(isAboutChat).map((one) => ({ conversation: one.tag, number: seqOf(one) }));
}

// A push can arrive before its message, or long after the message was read or deleted.
function isOutdated(account: Account, shown: Notification): boolean {
  const conversation = account.conversations.find(({ id }) => id === shown.tag);
  if (!conversation) return shown.tag === generalTag && isPageActive();
  const seq = seqOf(shown);
  const message = conversation.messages.get(seq);
  if (conversation.isBlocked || conversation.isHidden(seq) || (message && isErased(message))) return true;
  return conversation.unread === 0 && (conversation.last?.number ?? 0) >= seq;
}

// Returns the function that stops notifying.
export function followNotifications(account: Account): () => void {
  const closeOutdated = (): void => closeIf((shown) => isOutdated(account, shown));
  const worker = new BroadcastChannel(workerChannel);
  worker.onmessage = () => {
    closeOutdated();
    updateBadge(account);
  };
  addEventListener('focus', closeOutdated);
  const stops = [
    () => worker.close(),
    () => removeEventListener('focus', closeOutdated),
    account.on('message', notify),
    account.on('update', updateNotification),
    account.on('chatSettings', closeOutdated),
    account.on('unread', ({ unread }) => unread === 0 && closeOutdated()),
    computed(() => connection.value.isSynced).subscribe(closeOutdated),
    open.subscribe((opened) => opened && isPageActive() && closeNotification(opened.conversation)),
    showsPreviews.subscribe((isOn) => isOn || closeIf(({ title }) => title !== appName)),
  ];
  return () => stops.forEach((stop) => stop());
}
