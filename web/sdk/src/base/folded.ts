// Text matching that does not depend on how a word was typed.
import { string } from './checks.js';

// The search index stores folded text. Raise this number if folded() or its records change, so that it is rebuilt.
export const foldingVersion = 3;

// Characters that Unicode normalization does not decompose, and that keyboards lack or substitute for each other.
const variants = {
  ss: 'ß',
  ae: 'æ',
  oe: 'œ',
  th: 'þ',
  o: 'ø',
  l: 'ł',
  d: 'đð',
  h: 'ħ',
  i: 'ı',
  σ: 'ς',
  "'": '‘’‚‛‹›ʼʻʹ′׳',
  '"': '“”„‟«»״',
  '-': '‐‒–—―−־',
  '?': '؟',
  ',': '،',
  ';': '؛',
  '\u0627': '\u0671', // alef wasla
  '\u064a': '\u0649\u06cc', // alef maksura and Persian yeh
  '\u0643': '\u06a9', // Persian kaf
  '\u0647': '\u0629\u06c1\u06d5', // teh marbuta, and the Urdu and Persian forms of heh
  '': '\u0640', // tatweel, which only stretches a word
};
const replacements = new Map(
  Object.entries(variants).flatMap(([plain, all]) => [...all].map((variant) => [variant, plain] as const)),
);
for (const zero of [0x660, 0x6f0])
  // Arabic and Persian digits
  for (let digit = 0; digit < 10; digit++) replacements.set(String.fromCharCode(zero + digit), String(digit));

// Invisible characters, and the marks that writers often omit: accents, Arabic and Hebrew points, and the Hindi nukta.
// The marks of other scripts are vowels, tones or voicing, and distinguish words.
const optional = /\p{Cf}|\u093c|(?=\p{M})[\p{sc=Zinh}\p{sc=Cyrl}\p{sc=Arab}\p{sc=Hebr}\p{sc=Syrc}]/gu;

/**
 * Returns the text as search compares it: without case, accents, invisible characters, or Arabic and Hebrew points, and
 * with one form for variants of quotes, dashes, digits and letters. Marks that distinguish words stay, such as Hindi
 * and Thai vowels and Japanese voicing.
 */
export function folded(text: string): string {
  string(text, 'folded(): text');
  if (!/[^\t-_a-~]/.test(text)) return text.toLowerCase();
  return text
    .replace(/[`´｀]/g, "'") // These accents are typed as apostrophes.
    .replace(/″/g, '"')
    .normalize('NFKD')
    .replace(/.[\u3099\u309a]/g, (kana) => kana.normalize('NFC')) // A voiced kana must not contain the unvoiced one.
    .replace(optional, '')
    .toLowerCase()
    .replace(/[^ -~]/g, (character) => replacements.get(character) ?? character);
}

// Ignores the quotes around a word or phrase, including a double quote that the user has not closed yet.
export function searchTerms(words: string): string[] {
  const unquoted = folded(words).replace(/(?<!\S)(?:"([^"]+)(?:"|$)|'((?:[^']|'\b)+?)')(?!\S)/g, '$1$2');
  return [...new Set(unquoted.split(/\s+/))].filter(Boolean);
}

/** Offsets for `text.slice(start, end)`. */
export interface MatchRange {
  start: number;
  end: number;
}

/**
 * Finds each of `words` in `text`, as search compares them. Pass `message.searchText` to highlight a result. The ranges
 * are sorted and do not touch or overlap.
 */
export function matchRanges(text: string, words: string): MatchRange[] {
  string(text, 'matchRanges(): text');
  string(words, 'matchRanges(): words');
  let plain = '';
  const sources: MatchRange[] = []; // for each code unit of `plain`
  for (const { 0: character, index } of text.matchAll(/.[\p{M}\p{Cf}\uff9e\uff9f]*/gsu)) {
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
