// The account's do-not-disturb and quiet hours, for the views that show and change them.
import { isQuietAt, type Account, type QuietSettings } from '@chasqui/client';
import { useLayoutEffect, useState } from 'preact/hooks';

import { isRefusal, OfflineError } from '../reason.js';
import { account } from '../session.js';
import { clock, fullTime, isSameDay } from '../times.js';
import { alertTexts } from './texts.js';

const minuteMs = 60_000;

export interface Pause {
  quiet: QuietSettings;
  nowMs: number; // the server's time
  reason: 'doNotDisturb' | 'quietHours' | undefined; // why alerts are paused now
}

// Renders the calling view again when a pause begins or ends, which no event reports.
export function usePause(): Pause {
  const current = account();
  const { quiet, serverTimeMs: nowMs } = current;
  const [, setVersion] = useState(0);
  const update = (): void => setVersion((version) => version + 1);
  const isDoNotDisturb = nowMs < quiet.untilMs;
  useLayoutEffect(() => {
    const stops = [current.on('quiet', update), current.on('connection', update)]; // A connection corrects the time.
    document.addEventListener('visibilitychange', update);
    return () => {
      stops.forEach((stop) => stop());
      document.removeEventListener('visibilitychange', update);
    };
  }, [current]);
  useLayoutEffect(() => {
    if (!isDoNotDisturb && quiet.periods.length === 0) return undefined;
    // Quiet hours begin and end on a full minute. A short timer also recovers from the device's sleep.
    const waitMs = Math.min(minuteMs - (nowMs % minuteMs), isDoNotDisturb ? quiet.untilMs - nowMs : Infinity);
    const timer = setTimeout(update, waitMs);
    return () => clearTimeout(timer);
  });
  return { quiet, nowMs, reason: isDoNotDisturb ? 'doNotDisturb' : isQuietAt(quiet, nowMs) ? 'quietHours' : undefined };
}

export function nextDay(time: Date): Date {
  const next = new Date(time);
  next.setDate(next.getDate() + 1);
  return next;
}

export function untilText(untilMs: number, nowMs: number): string {
  const t = alertTexts();
  if (untilMs === Infinity) return t.untilTurnedOff;
  const [end, now] = [new Date(untilMs), new Date(nowMs)];
  if (isSameDay(end, now)) return t.untilToday(clock(end));
  return isSameDay(end, nextDay(now)) ? t.untilTomorrow(clock(end)) : t.untilDate(fullTime(end));
}

// Runs a change of these settings. It needs a connection: offline, the stored quiet hours may be outdated, and saving
// them could undo another device's change.
export async function changePause(change: (current: Account) => Promise<void>): Promise<void> {
  if (!account().isOnline) throw new OfflineError(alertTexts().needsConnection);
  try {
    await change(account());
  } catch (error) {
    const isUnsupported = isRefusal(error) && ['NOT_FOUND', 'UNIMPLEMENTED'].includes(error.code);
    throw isUnsupported ? new Error(alertTexts().unsupported) : error;
  }
}

export function endDoNotDisturb(): Promise<void> {
  return changePause((current) => current.endDoNotDisturb());
}
