// Formats numbers, times and errors. The console is in English, with the conventions of the browser's region.
import type { Issuer } from './types.js';

export const dayS = 86_400;

const preferred = typeof document === 'undefined' ? [] : navigator.languages; // Tests also load this in Node.js.
const locale = preferred.find((tag) => /^en-[A-Z]{2}$/.test(tag)) ?? 'en';
const numbers = new Intl.NumberFormat(locale, { maximumFractionDigits: 1 });
const minutes = new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeStyle: 'short' });
const seconds = new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeStyle: 'medium' });

export const number = (value: number): string => numbers.format(value);
export const dateTime = (ms: number): string => minutes.format(ms);
export const exactTime = (ms: number): string => seconds.format(ms);

export function count(value: number, noun: string): string {
  return `${number(value)} ${noun}${value === 1 ? '' : 's'}`;
}

export function milliseconds(value: number): string {
  return value < 0.1 ? `<${number(0.1)} ms` : `${number(value < 100 ? value : Math.round(value))} ms`;
}

export function bytes(value: number): string {
  const units = ['B', 'kB', 'MB', 'GB', 'TB'];
  const power = Math.min(Math.floor(Math.log10(Math.max(value, 1)) / 3), units.length - 1);
  return `${number(value / 1000 ** power)} ${units[power]}`;
}

const timeUnits = Object.entries({ day: dayS, hour: 3600, minute: 60 });

// Rounds down, in the largest unit that fits twice.
export function age(ms: number): string {
  const [unit, unitS] = timeUnits.find(([, lengthS]) => ms >= 2000 * lengthS) ?? ['second', 1];
  return count(Math.floor(ms / 1000 / unitS), unit);
}

// Uses the largest unit that needs no rounding.
export function period(periodS: number): string {
  const [unit, unitS] = timeUnits.find(([, lengthS]) => periodS % lengthS === 0) ?? ['second', 1];
  return count(periodS / unitS, unit);
}

export function actorName(handle: string | undefined): string {
  return handle ? `@${handle}` : 'local admin socket';
}

export function issuerName(issuer: Issuer | undefined): string {
  if (!issuer) return 'Issuer unknown';
  const { credential, handle, device, is_kept, kept_by } = issuer;
  const credentials: Record<string, string> = {
    password: 'password',
    identity: 'single sign-on',
    device: `device ${device}`,
  };
  const name = handle || credential === 'admin_socket' ? actorName(handle) : 'Issuer unknown';
  const how = credentials[credential];
  return `${name}${how ? ` (${how})` : ''}${is_kept ? `, kept by ${actorName(kept_by)}` : ''}`;
}

export function errorText(error: unknown): string {
  return `Error: ${error instanceof Error ? error.message : String(error)}`;
}
