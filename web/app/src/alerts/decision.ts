// The one decision whether a message or an invitation alerts on this page, and how. All times are the server's.
//
// What may alert at all follows the push rules (core/api/push_news.cc). core/node/api/alert_cases.txt tests both.
import { isQuietAt, type QuietSettings } from '@chasqui/client';

export interface Arrival {
  // 'silent' is anything else: a timer, a change of a group, a reaction, an edit, a vote, or an erased message.
  kind: 'message' | 'invitation' | 'silent';
  timeMs: number;
  isMine: boolean;
  isRead: boolean;
  isSenderBlocked: boolean;
  mentionsMe: boolean;
  disappears: boolean;
  request: 'none' | 'first' | 'later'; // whether it is a message request, and the first message of that
}
export interface Preferences {
  mutedUntilMs: number; // of the chat
  allowsMentions: boolean;
  quiet: QuietSettings;
  notifies: boolean; // This device may show system notifications.
  showsPreviews: boolean;
}
export interface Screen {
  isFocused: boolean; // The page is visible and has the focus.
  showsChat: boolean; // The chat of the arrival is on the screen.
  idleMs: number; // since the user's last key, click, touch or movement
}
// A banner appears in the page, and has a sound.
export type Alert = { kind: 'none' } | { kind: 'banner' | 'notification'; showsText: boolean };

export const idleMsMax = 120_000;
export const ageMsMax = 60_000; // Anything older is history that the device is catching up on.

export function isAttended({ isFocused, idleMs }: Omit<Screen, 'showsChat'>): boolean {
  return isFocused && idleMs < idleMsMax;
}

// Only a chat that is seen may be marked as read.
export function isSeen(screen: Screen): boolean {
  return screen.showsChat && isAttended(screen);
}

// A mute or a quiet time also covers what arrived during it, so its end announces nothing.
function isSilenced(arrival: Arrival, { mutedUntilMs, allowsMentions, quiet }: Preferences, nowMs: number): boolean {
  const isMuted = Math.min(arrival.timeMs, nowMs) < mutedUntilMs;
  if (isMuted && !(allowsMentions && arrival.mentionsMe)) return true;
  return isQuietAt(quiet, nowMs) || isQuietAt(quiet, arrival.timeMs);
}

export function decideAlert(arrival: Arrival, preferences: Preferences, screen: Screen, nowMs: number): Alert {
  const { kind, timeMs, isMine, isRead, isSenderBlocked, disappears, request } = arrival;
  const isNews = kind !== 'silent' && !isMine && !isRead && !isSenderBlocked && request !== 'later';
  if (!isNews || nowMs - timeMs > ageMsMax || isSeen(screen) || isSilenced(arrival, preferences, nowMs))
    return { kind: 'none' };
  const showsText = preferences.showsPreviews && kind === 'message' && request === 'none' && !disappears;
  if (preferences.notifies && !isAttended(screen)) return { kind: 'notification', showsText };
  return screen.isFocused ? { kind: 'banner', showsText } : { kind: 'none' };
}
