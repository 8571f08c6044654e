// Decides whether a display name is enough to identify a person among others. Anyone can choose any display name.
import { folded, type Person } from '@chasqui/client';

// Characters that resemble a Latin letter, in either letter case.
const resembling = {
  a: 'аαɑ', b: 'вьβ', c: 'с', d: 'ԁ', e: 'еε', g: 'ɡ', h: 'нһ', j: 'ј', k: 'кκ', l: 'i1|іӏιǀ', m: 'мμ', n: 'η',
  o: '0оο', p: 'рρ', q: 'ԛ', s: 'ѕ', t: 'тτ', w: 'ԝ', x: 'хχ', y: 'уυ', z: 'ζ', v: 'ν',
}; // prettier-ignore
const latin = new Map(Object.entries(resembling).flatMap(([letter, all]) => [...all].map((one) => [one, letter])));

// Names that look alike have the same key.
function keyOf(name: string): string {
  return folded(name)
    .replace(/./gsu, (character) => latin.get(character) ?? character)
    .replace(/[^\p{L}\p{N}]|\p{Default_Ignorable_Code_Point}/gu, '')
    .replaceAll('rn', 'm');
}

const reservedKeys = ['', 'everyone', 'all', 'here', 'channel', 'todos', 'الجميع', 'الكل'].map(keyOf);
// The table above cannot be complete, so Latin letters beside those of similar alphabets are always suspect.
const similarAlphabets = /[\p{sc=Cyrillic}\p{sc=Greek}\p{sc=Armenian}\p{sc=Cherokee}\p{sc=Coptic}\p{sc=Lisu}]/u;
const directionOverrides = /[\u202a-\u202e\u2066-\u2069]/;

// Returns a test of whether a person's display name cannot be taken for @everyone, for a username, or for the name or
// username of another of `people`.
export function distinctAmong(people: Person[]): (person: Person) => boolean {
  const owners = new Map<string, string | undefined>(); // by key: the ID, or undefined if several people have it
  for (const { id, name, handle } of people)
    for (const key of [keyOf(name), keyOf(handle)])
      owners.set(key, !owners.has(key) || owners.get(key) === id ? id : undefined);
  return ({ id, name }) => {
    const key = keyOf(name);
    const isMixed = /\p{sc=Latin}/u.test(name) && similarAlphabets.test(name);
    const isSuspect = isMixed || directionOverrides.test(name) || folded(name).includes('@');
    return !isSuspect && !reservedKeys.includes(key) && (!owners.has(key) || owners.get(key) === id);
  };
}
