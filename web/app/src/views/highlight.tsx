// Marks the searched words in a text. The text never becomes markup.
import { matchRanges } from '@chasqui/client';
import type { JSX } from 'preact';

const marksMax = 200;
const contextLength = 12; // UTF-16 units before the first match; the match must still fit into a narrow list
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
export function excerpt(text: string, words: string): (string | JSX.Element)[] {
  const match = matchRanges(text, words)[0]?.start ?? 0;
  if (match <= contextLength) return highlight(text.slice(0, excerptLength), words);
  const space = text.slice(match - contextLength, match).search(/\s/);
  const start = space < 0 ? match : match - contextLength + space + 1;
  return ['…', ...highlight(text.slice(start, start + excerptLength), words)];
}
