// Shows the page's system notifications, keeps them current, and closes those that are outdated. alerts/follow.ts
// decides when to show one, and push/receive.ts shows those of pushes.
import type { Account, Conversation, Message } from '@chasqui/client';
import { computed } from '@preact/signals';

import { awaitsAnswer, isRingingCall, placeOf, type Subject } from './alerts/arrival.js';
import { describe } from './alerts/describe.js';
import { isChatSeen, isPageAttended, seenChat } from './alerts/screen.js';
import { incomingState, isRequesterCalling, ringsForMs } from './calls/entry.js';
import { language } from './i18n.js';
import { shownNotifications } from './local_data.js';
import { isErased } from './message_lookup.js';
import {
  appName,
  dismiss,
  display,
  generalTag,
  isAboutChat,
  isAboutMessage,
  isWebKit,
  newestWithTag,
  seqOf,
  workerChannel,
} from './push/display.js';
import { callActions, labelsIn } from './push/labels.js';
import { notifies, permission, showsPreviews } from './push/preferences.js';
import { withNotificationLock } from './push/store.js';
import { isPushWorking } from './push/subscription.js';
import { updateBadge } from './push/unread_count.js';
import { connection, session } from './session.js';

const closing: ((shown: Notification) => boolean)[] = []; // A burst of erasures reads the notifications only once.
let queue: Promise<unknown> = Promise.resolve();

// Changes run in order, so that a deletion cannot overtake the notification that it must close.
export function inTurn(change: () => Promise<unknown>): void {
  queue = queue
    .then(() => withNotificationLock(change))
    .catch((error: unknown) => console.warn('cannot update an alert', error));
}

export function closeIf(isOutdated: (shown: Notification) => boolean): void {
  if (permission.peek() !== 'granted' || closing.push(isOutdated) > 1) return;
  inTurn(async () => {
    const visible = await shownNotifications().catch(() => []);
    const conditions = closing.splice(0);
    for (const shown of visible) if (conditions.some((holds) => holds(shown))) dismiss(shown);
  });
}

// Call this within inTurn(). Without `alerts`, it only updates a notification that already shows the subject.
// It uses the service worker, because phones support no other notifications.
export async function showNotification(subject: Subject, alerts: boolean): Promise<void> {
  const visible = await shownNotifications().catch(() => []);
  const message = 'message' in subject ? subject.message : undefined;
  if ((message && isErased(message)) || session.peek().state !== 'in' || !notifies.peek()) return;
  const [tag, seq] = placeOf(subject);
  const { timeMs } = subject;
  const previous = newestWithTag(visible, tag);
  const isRinging = message !== undefined && isRingingCall(subject);
  const isRequestCall = message?.conversation.isRequest && incomingState(message) === 'ringing';
  // A caller that vanishes records no end.
  if ((isRinging && alerts) || isRequestCall)
    setTimeout(() => updateNotification(message), ringsForMs(message) + 1_000);
  const call = isRinging &&
    showsPreviews.peek() && { actions: callActions(labelsIn(language.peek())), requireInteraction: true };
  const content = describe(subject);
  // Replacing a notification with a silent one can cut its sound short.
  const isChanged = previous?.title !== content.title || previous.body !== content.body || seqOf(previous) !== seq;
  if (alerts || (previous && isChanged && (seqOf(previous) === seq || isRequestCall)))
    await display(await navigator.serviceWorker.ready, { ...content, ...call, tag, seq, timeMs, alerts }, visible);
}

// WebKit shows every push, and cannot replace a notification that the page has just shown for the same message.
export function isLeftToPush(): boolean {
  return isWebKit() && isPushWorking.peek();
}

function updateNotification(message: Message): void {
  const call = incomingState(message);
  if (call === 'handled') return closeNotification(message.conversation, message.number);
  const { conversation, time } = message;
  if (!notifies.peek() || !(message.isEdited || call === 'missed' || isRequesterCalling(conversation))) return;
  const subject: Subject = { kind: 'message', conversation, message, timeMs: time.getTime(), isBacklog: false };
  inTurn(() => showNotification(subject, false));
}

// Closes the conversation's notifications. With `number`, only the one that shows that message.
export function closeNotification({ id }: Conversation, number?: number): void {
  // The notifications of released versions have no number.
  const showsIt = (shown: Notification): boolean => isAboutMessage(shown) && (seqOf(shown) || number) === number;
  closeIf((shown) => (number === undefined ? shown.tag.startsWith(id) : shown.tag === id && showsIt(shown)));
}

function closeAnswered(conversation: Conversation): void {
  if (awaitsAnswer(conversation)) return;
  closeIf((shown) => shown.tag === conversation.id && !isAboutMessage(shown) && !awaitsAnswer(conversation));
}

export async function notifiedMessages(): Promise<{ conversation: string; number: number }[]> {
  return (await shownNotifications()).filter(isAboutChat).map((one) => ({ conversation: one.tag, number: seqOf(one) }));
}

// A push can arrive before its message, or long after the message was read or deleted.
function isOutdated(account: Account, shown: Notification): boolean {
  const conversation = account.conversations.find(({ id }) => id === shown.tag);
  if (!conversation) return shown.tag === generalTag && isPageAttended.peek();
  if (isChatSeen(conversation)) return true;
  if (!isAboutMessage(shown)) return false;
  const seq = seqOf(shown);
  const message = conversation.messages.get(seq);
  if (conversation.isBlocked || conversation.isHidden(seq) || (message && isErased(message))) return true;
  return conversation.unread === 0 && (conversation.last?.number ?? 0) >= seq;
}

// Returns the function that stops following.
export function followNotifications(account: Account): () => void {
  const closeOutdated = (): void => closeIf((shown) => isOutdated(account, shown));
  const worker = new BroadcastChannel(workerChannel);
  worker.onmessage = () => {
    closeOutdated();
    updateBadge(account);
  };
  const stops = [
    () => worker.close(),
    account.on('update', updateNotification),
    // A request alerts only once, so a later call changes its notification silently.
    account.on('message', (message) => isRequesterCalling(message.conversation) && updateNotification(message)),
    account.on('chatSettings', closeOutdated),
    account.on('chatSettings', closeAnswered),
    account.on('groupInfo', closeAnswered),
    account.on('unread', ({ unread }) => unread === 0 && closeOutdated()),
    computed(() => connection.value.isSynced).subscribe(closeOutdated),
    isPageAttended.subscribe((isOn) => isOn && closeOutdated()),
    seenChat.subscribe((seen) => seen && closeNotification(seen)),
    showsPreviews.subscribe((isOn) => isOn || closeIf(({ title }) => title !== appName)),
  ];
  return () => stops.forEach((stop) => stop());
}
