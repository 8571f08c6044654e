// The colour and the letters that stand for a person or a group.
import type { Person } from '@chasqui/client';

const hues = 8; // style/avatar.css has a colour for each

export function hueOf(id: string): number {
  let sum = 0;
  for (const letter of id) sum = (sum * 31 + letter.charCodeAt(0)) % 9_973;
  return sum % hues;
}
// The class that gives a person's name the hue of their avatar.
export function senderClass({ id }: Person): string {
  return `sender-${String(hueOf(id))}`;
}
export function initials(name: string): string {
  const words = name.split(/[\s@_.()[\]"“«]+/).filter(Boolean);
  const letters = words.length > 1 ? [words[0], words.at(-1)] : [words[0]];
  return letters.map((word) => [...(word ?? '')][0]?.toLocaleUpperCase() ?? '').join('');
}
