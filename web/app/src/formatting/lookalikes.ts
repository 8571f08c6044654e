// Decides whether a display name is enough to identify a person among others. Anyone can choose any display name.
import { folded, type Person } from '@chasqui/client';

import resembling from '../data/lookalikes.json';

const latin = new Map(Object.entries(resembling).flatMap(([letter, all]) => [...all].map((one) => [one, letter])));

function toLatin(text: string): string {
  return text.replace(/./gsu, (character) => latin.get(character) ?? character);
}

function keyOf(name: string): string {
  return toLatin(folded(name))
    .replace(/[^\p{L}\p{N}]|\p{Default_Ignorable_Code_Point}/gu, '')
    .replaceAll('rn', 'm');
}

// Names that look alike share a key. There are two, because a Greek capital can resemble another letter than its lower
// case does.
function keysOf(name: string): string[] {
  return [keyOf(name), keyOf(toLatin(name))];
}

const reservedKeys = ['', 'everyone', 'all', 'here', 'channel', 'todos', 'الجميع', 'الكل'].map(keyOf);
// The table cannot be complete, so Latin letters beside those of similar alphabets are always suspect.
const similarAlphabets = /[\p{sc=Cyrillic}\p{sc=Greek}\p{sc=Armenian}\p{sc=Cherokee}\p{sc=Coptic}\p{sc=Lisu}]/u;
const directionOverrides = /[\u202a-\u202e\u2066-\u2069]/;

// Returns a test of whether a person's display name cannot be taken for @everyone, for a username, or for the name or
// username of another of `people`.
export function distinctAmong(people: Person[]): (person: Person) => boolean {
  const owners = new Map<string, string | undefined>(); // by key: the ID, or undefined if several people have it
  for (const { id, name, handle } of people)
    for (const key of [...keysOf(name), keyOf(handle)])
      owners.set(key, !owners.has(key) || owners.get(key) === id ? id : undefined);
  return ({ id, name }) => {
    const isMixed = /\p{sc=Latin}/u.test(name) && similarAlphabets.test(name);
    const isSuspect = isMixed || directionOverrides.test(name) || folded(name).includes('@');
    const isFree = (key: string): boolean =>
      !reservedKeys.includes(key) && (!owners.has(key) || owners.get(key) === id);
    return !isSuspect && keysOf(name).every(isFree);
  };
}
