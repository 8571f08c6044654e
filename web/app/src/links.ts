// Finds the links and mentions in a message's text.
import { find } from 'linkifyjs';

export type Span = { start: number; end: number } & ({ href: string } | { handle: string });

const mention = /(?<![\w.@])@([a-z0-9_.]*[a-z0-9_])/gi;
// Chinese, Japanese and Arabic punctuation and typographic quotes end a link, even without a space.
const separators = /[。，、！？；：،؛؟«»“”]/g;

// Returns the spans in order and without overlaps. Only web and email addresses become links.
export function findSpans(text: string, hasMentions: boolean): Span[] {
  const links = find(text.replace(separators, ' '), { defaultProtocol: 'https' })
    .filter(({ href, start }) => /^(https?:\/\/|mailto:)/i.test(href) && text[start - 1] !== '@')
    .map(({ start, end, href }) => ({ start, end, href }));
  const mentions = (hasMentions ? [...text.matchAll(mention)] : [])
    .map(({ index, 0: whole }) => ({ start: index, end: index + whole.length, handle: whole.slice(1).toLowerCase() }))
    .filter(({ handle }) => handle.length >= 3 && handle.length <= 32)
    .filter(({ start, end }) => !links.some((link) => link.start < end && start < link.end));
  return [...links, ...mentions].sort((a, b) => a.start - b.start);
}
