// Finds the links and mentions in a message's text.
import { find } from 'linkifyjs';

import { nodesOf, parseBlocks } from './formatting/blocks.js';
import type { Inline } from './formatting/inline.js';

export type Span = { start: number; end: number } & ({ href: string } | { handle: string });

// As in core/client/mentions.cc, a mention may have capitals and full-width characters.
const mention = /(?<![\p{Script=Latin}\d])[@＠﹫]([\w.０-９Ａ-Ｚａ-ｚ＿．]{3,})/gu;
// Chinese, Japanese and Arabic punctuation and typographic quotes end a link, even without a space.
const separators = /[。，、！？；：،؛؟«»“”]/g;
// linkifyjs takes quadratic time in the length of a word, so a simpler rule applies to long words.
const longWord = /(?<!\S)\S{200,}/g;
const longLink = /(?:https?:\/\/|(?<![\w.@-])www\.)[^<>"]*[\p{L}\p{N}/=_-]/giu;

// Returns the end of the link from `start` to `end`, extended over the brackets that it leaves open and what follows
// them. linkifyjs does not count nested brackets.
function balancedEnd(text: string, start: number, end: number): number {
  let depth = 0;
  let balanced = end;
  for (let at = start; at < text.length; at++) {
    const character = text.charAt(at);
    const isCloser = ')]}'.includes(character);
    if (at === end && depth === 0) break;
    if (at >= end && (/[\s<>"]/.test(character) || (isCloser && depth === 0))) break;
    depth = Math.max(0, depth + Number('([{'.includes(character)) - Number(isCloser));
    if (at >= end && depth === 0 && (isCloser || /[\p{L}\p{N}/=_-]/u.test(character))) balanced = at + 1;
  }
  return balanced;
}

function findLinks(text: string): Span[] {
  if (!/[.:]\S/.test(text)) return [];
  const links: Span[] = [];
  const words = text.replace(separators, ' ');
  const shortWords = words.replace(longWord, (word, offset: number) => {
    for (const { 0: found, index } of word.matchAll(longLink)) {
      const link = word.slice(index, balancedEnd(word, index, index + found.length));
      const start = offset + index;
      links.push({ start, end: start + link.length, href: link.replace(/^(?=www)/i, 'https://') });
    }
    return ' '.repeat(word.length);
  });
  let linkEnd = 0;
  for (const { start, end, href } of find(shortWords, { defaultProtocol: 'https' })) {
    if (start < linkEnd || !/^(https?:\/\/|mailto:)/i.test(href) || text[start - 1] === '@') continue;
    linkEnd = balancedEnd(words, start, end);
    links.push({ start, end: linkEnd, href: href + text.slice(end, linkEnd) });
  }
  return links;
}

// A sentence can continue after a username with characters that a username can have, so the longest one wins.
function findMentions(text: string, handles: readonly string[]): Span[] {
  return [...text.matchAll(mention)].flatMap(({ index: start, 1: typed = '' }) => {
    const run = typed.normalize('NFKC').toLowerCase();
    const [handle] = handles
      .filter((one) => run.startsWith(one) && /^_*(\.|$)/.test(run.slice(one.length)))
      .sort((a, b) => b.length - a.length);
    return handle ? [{ start, end: start + 1 + handle.length, handle }] : [];
  });
}

// Returns the spans in order and without overlaps. Only web and email addresses become links, and only `handles`
// become mentions.
export function findSpans(text: string, handles: readonly string[] = []): Span[] {
  const links = findLinks(text);
  const isLinked = new Uint8Array(handles.length > 0 ? text.length : 0);
  for (const { start, end } of links) isLinked.fill(1, start, end);
  const mentions = (handles.length > 0 ? findMentions(text, handles) : []).filter(
    ({ start, end }) => !isLinked.subarray(start, end).includes(1),
  );
  return [...links, ...mentions].sort((a, b) => a.start - b.start);
}

function textOutsideCode(node: Inline): string[] {
  if (typeof node === 'string') return [node];
  if (node.tag === 'a') return [node.href];
  return node.tag === 'code' ? [] : node.children.flatMap(textOutsideCode);
}

// Returns the http and https links of a formatted text, in order. An address inside code is not a link.
// With `needsScheme`, an address such as example.org is omitted.
export function webLinks(text: string, { needsScheme = false } = {}): string[] {
  const prose = parseBlocks(text).flatMap(nodesOf).flatMap(textOutsideCode).join(' ');
  return findSpans(prose).flatMap((span) =>
    'href' in span && /^http/i.test(span.href) && (!needsScheme || prose.startsWith(span.href, span.start))
      ? [span.href]
      : [],
  );
}
