// Marks the searched words in a text. The text never becomes markup.
import { matchRanges, type Message } from '@chasqui/client';
import type { JSX } from 'preact';

import { texts } from '../i18n.js';
import { plainText } from '../plain_text.js';

const marksMax = 200;
const contextLength = 12; // UTF-16 units before the first match; the match must still fit into a narrow list
const omittedLengthMin = 4; // An ellipsis is not worth it for less.
const excerptLength = 200;

export function highlight(text: string, words: string): (string | JSX.Element)[] {
  if (words === '') return [text];
  const pieces: (string | JSX.Element)[] = [];
  let done = 0;
  for (const { start, end } of matchRanges(text, words).slice(0, marksMax)) {
    pieces.push(text.slice(done, start), <mark>{text.slice(start, end)}</mark>);
    done = end;
  }
  return [...pieces, text.slice(done)];
}

// Starts shortly before the first match, at the beginning of a word if there is one.
function excerpt(text: string, words: string): (string | JSX.Element)[] {
  const match = matchRanges(text, words)[0]?.start ?? 0;
  if (match <= contextLength + omittedLengthMin) return highlight(text.slice(0, excerptLength), words);
  const space = text.slice(match - contextLength, match).search(/\s/);
  const start = space < 0 ? match : match - contextLength + space + 1;
  return ['…', ...highlight(text.slice(start, start + excerptLength), words)];
}

// Shows the message's text. If only a file name or a poll option contains the words, it shows that instead.
export function messageExcerpt(message: Message, words: string): (string | JSX.Element)[] {
  const { content, files } = message;
  const text = plainText(message, texts.value, { keepsUsernames: true }); // The search matches usernames.
  const parts = [text, ...files.map(({ name }) => name), ...(content.kind === 'poll' ? content.options : [])];
  // "Photo" or "2 files" only describes a message without a caption.
  const searched = content.kind === 'files' && !content.text ? parts.slice(1) : parts;
  return excerpt(searched.find((part) => matchRanges(part, words).length > 0) ?? text, words);
}
