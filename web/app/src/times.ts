// Times as people say them.
import { signal } from '@preact/signals';

import { region, texts } from './i18n.js';

const dayMs = 86_400_000;

function dayOf(time: Date): number {
  return new Date(time.getFullYear(), time.getMonth(), time.getDate()).getTime();
}

// Timers stop while a laptop sleeps, so the date is polled instead of waiting for midnight.
const dayCheckMs = 15_000;
const checkedDay = signal(dayOf(new Date()));
const checkDay = (): void => void (checkedDay.value = dayOf(new Date()));
setInterval(checkDay, dayCheckMs);
document.addEventListener('visibilitychange', checkDay);

// Also renders the calling view again when the date changes.
function today(): number {
  void checkedDay.value;
  return dayOf(new Date());
}

// Browsers take long to make one, and each message shows three.
const formats = new Map<string, Intl.DateTimeFormat>();
function format(time: Date, how: Intl.DateTimeFormatOptions): string {
  const key = `${region.value} ${JSON.stringify(how)}`;
  const known = formats.get(key) ?? new Intl.DateTimeFormat(region.value, how);
  formats.set(key, known);
  return known.format(time);
}

export function isSameDay(a: Date, b: Date): boolean {
  return dayOf(a) === dayOf(b);
}
export function clock(time: Date): string {
  return format(time, { hour: '2-digit', minute: '2-digit' });
}
// A heading between messages.
export function dayName(time: Date): string {
  const days = Math.round((today() - dayOf(time)) / dayMs);
  if (days === 0) return texts.value.today;
  if (days === 1) return texts.value.yesterday;
  if (days > 1 && days < 7) return format(time, { weekday: 'long' });
  const isThisYear = time.getFullYear() === new Date().getFullYear();
  return format(time, { day: 'numeric', month: 'long', ...(isThisYear ? {} : { year: 'numeric' }) });
}
// In a list: as short as it is clear.
export function shortTime(time: Date): string {
  const days = Math.round((today() - dayOf(time)) / dayMs);
  if (days === 0) return clock(time);
  if (days === 1) return texts.value.yesterday;
  if (days < 7) return format(time, { weekday: 'short' });
  return format(time, { day: 'numeric', month: 'numeric', year: '2-digit' });
}
export function monthName(time: Date): string {
  return format(time, { month: 'long', year: 'numeric' });
}
export function fullTime(time: Date): string {
  return format(time, { dateStyle: 'medium', timeStyle: 'short' });
}
export function duration(ms: number): string {
  const seconds = Math.round(ms / 1_000);
  return `${String(Math.floor(seconds / 60))}:${String(seconds % 60).padStart(2, '0')}`;
}
export function size(bytes: number): string {
  const [value, unit] =
    bytes < 1e6 ? [Math.max(Math.sign(bytes), Math.round(bytes / 1e3)), 'kilobyte'] : [bytes / 1e6, 'megabyte'];
  return new Intl.NumberFormat(region.value, { style: 'unit', unit, maximumFractionDigits: 1 }).format(value);
}
