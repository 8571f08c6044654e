// Shows notifications and the app badge, in the same way for the page and the service worker.
//
// Each conversation has at most one notification. Its tag is the conversation's ID, and its data is the message's seq.
import type { PushMessage } from './message.js';

export const appName = 'Chasqui';
export const generalTag = 'more'; // of a notification about no single conversation; the server uses the same tags
export const testTag = 'test';

// The worker reports these events to open pages.
export const workerChannel = 'chasqui push';
export type WorkerEvent = 'pushed' | 'subscriptionChanged';

export interface NotificationContent {
  title: string;
  body: string;
  tag: string;
  seq?: number;
  timeMs?: number;
  alerts: boolean;
}

export function isAboutChat({ tag }: { tag: string }): boolean {
  return /^[0-9a-f]{32}$/.test(tag);
}

// Returns 0 if it is unknown. If Safari has shown a push without the worker, the data is the whole message.
export function seqOf(notification: Notification): number {
  const data = notification.data as number | PushMessage | null;
  return typeof data === 'number' ? data : (data?.chats[0]?.seq ?? 0);
}

// The URL fragment that a click opens, which place.ts parses.
export function hashOf(tag: string, seq = 0): string {
  return isAboutChat({ tag }) ? `#chat=${tag}/${String(seq)}` : '';
}

// `previous` is the visible notification with the same tag. `navigate` is a URL that opens without a click event.
export function display(
  registration: ServiceWorkerRegistration,
  { title, body, tag, seq, timeMs, alerts }: NotificationContent,
  previous: Notification | undefined,
  navigate?: string,
): Promise<void> {
  // Safari and Firefox lack `renotify`, and alert again only after the previous notification is closed.
  if (!('renotify' in Notification.prototype)) previous?.close();
  const options = { body, tag, data: seq, timestamp: timeMs, navigate, icon: '/icon-192.png', badge: '/badge.png' };
  return registration.showNotification(title, { ...options, ...(alerts ? { renotify: true } : { silent: true }) });
}

// Does nothing unless the app is installed and the system has badges.
export async function setBadge(unread: number): Promise<void> {
  await navigator.setAppBadge?.(unread).catch(() => undefined);
}
