// Text matching that does not depend on how a word was typed.
import { string } from './checks.js';

// Letters that Unicode normalization does not decompose, and punctuation that phone keyboards substitute.
const variants = {
  ss: 'ß',
  ae: 'æ',
  oe: 'œ',
  o: 'ø',
  l: 'ł',
  d: 'đ',
  i: 'ı',
  σ: 'ς',
  "'": '‘’‚ʼ',
  '"': '“”„«»',
  '-': '‐‒–—−',
};
const replacements = new Map(
  Object.entries(variants).flatMap(([plain, all]) => [...all].map((variant) => [variant, plain] as const)),
);

// Removes letter case, accents and invisible characters, and replaces typographic quotes and dashes.
export function folded(text: string): string {
  string(text, 'folded(): text');
  return text
    .normalize('NFKD')
    .replace(/[\p{M}\p{Cf}]+/gu, '')
    .toLowerCase()
    .replace(/[^ -~]/g, (character) => replacements.get(character) ?? character);
}

export function searchTerms(words: string): string[] {
  return [...new Set(folded(words).split(/\s+/))].filter(Boolean);
}

// Offsets for `text.slice(start, end)`.
export interface MatchRange {
  start: number;
  end: number;
}

// Finds each of `words` in `text`, as search compares them. The ranges are sorted and do not touch or overlap.
export function matchRanges(text: string, words: string): MatchRange[] {
  string(text, 'matchRanges(): text');
  string(words, 'matchRanges(): words');
  let plain = '';
  const sources: MatchRange[] = []; // for each code unit of `plain`
  for (const { 0: character, index } of text.matchAll(/.[\p{M}\p{Cf}]*/gsu)) {
    plain += folded(character);
    while (sources.length < plain.length) sources.push({ start: index, end: index + character.length });
  }
  const isMatch = new Uint8Array(plain.length);
  for (const term of searchTerms(words)) {
    for (let at = plain.indexOf(term); at >= 0; at = plain.indexOf(term, at + term.length))
      isMatch.fill(1, at, at + term.length);
  }
  const ranges: MatchRange[] = [];
  for (const source of sources.filter((_, i) => isMatch[i])) {
    const last = ranges.at(-1);
    if (last && source.start <= last.end) last.end = source.end;
    else ranges.push(source);
  }
  return ranges;
}
