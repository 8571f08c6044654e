// Finds the links and mentions in a message's text.
import { find } from 'linkifyjs';

import { nodesOf, parseBlocks } from './formatting/blocks.js';
import type { Inline } from './formatting/inline.js';

export type Span = { start: number; end: number } & ({ href: string } | { handle: string });

const mention = /(?<![\w.@])@([a-z0-9_.]*[a-z0-9_])/gi;
// Chinese, Japanese and Arabic punctuation and typographic quotes end a link, even without a space.
const separators = /[。，、！？；：،؛؟«»“”]/g;
// linkifyjs takes quadratic time in the length of a word, so a simpler rule applies to long words.
const longWord = /(?<!\S)\S{200,}/g;
const longLink = /(?:https?:\/\/|(?<![\w.@-])www\.)[^<>"]*[\p{L}\p{N}/=_-]/giu;

function findLinks(text: string): Span[] {
  if (!/[.:]\S/.test(text)) return [];
  const links: Span[] = [];
  const shortWords = text.replace(separators, ' ').replace(longWord, (word, offset: number) => {
    for (const { 0: found, index } of word.matchAll(longLink)) {
      const closesBracket = word[index + found.length] === ')' && found.lastIndexOf('(') > found.lastIndexOf(')');
      const link = closesBracket ? `${found})` : found;
      const start = offset + index;
      links.push({ start, end: start + link.length, href: link.replace(/^(?=www)/i, 'https://') });
    }
    return ' '.repeat(word.length);
  });
  for (const { start, end, href } of find(shortWords, { defaultProtocol: 'https' }))
    if (/^(https?:\/\/|mailto:)/i.test(href) && text[start - 1] !== '@') links.push({ start, end, href });
  return links;
}

// Returns the spans in order and without overlaps. Only web and email addresses become links.
export function findSpans(text: string, hasMentions: boolean): Span[] {
  const links = findLinks(text);
  const isLinked = new Uint8Array(hasMentions ? text.length : 0);
  for (const { start, end } of links) isLinked.fill(1, start, end);
  const mentions = (hasMentions ? [...text.matchAll(mention)] : [])
    .map(({ index, 0: whole }) => ({ start: index, end: index + whole.length, handle: whole.slice(1).toLowerCase() }))
    .filter(({ handle }) => handle.length >= 3 && handle.length <= 32)
    .filter(({ start, end }) => !isLinked.subarray(start, end).includes(1));
  return [...links, ...mentions].sort((a, b) => a.start - b.start);
}

function textOutsideCode(node: Inline): string[] {
  if (typeof node === 'string') return [node];
  return node.tag === 'code' ? [] : node.children.flatMap(textOutsideCode);
}

// Returns the http and https links of a formatted text, in order. An address inside code is not a link.
// With `needsScheme`, an address such as example.org is omitted.
export function webLinks(text: string, { needsScheme = false } = {}): string[] {
  const prose = parseBlocks(text).flatMap(nodesOf).flatMap(textOutsideCode).join(' ');
  return findSpans(prose, false).flatMap((span) =>
    'href' in span && /^http/i.test(span.href) && (!needsScheme || prose.startsWith(span.href, span.start))
      ? [span.href]
      : [],
  );
}
