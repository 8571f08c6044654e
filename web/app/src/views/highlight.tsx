// Marks the searched words in a text. The text never becomes markup.
import { matchRanges, type Message } from '@chasqui/client';
import type { JSX } from 'preact';

import { excerpt } from '../find/excerpt.js';
import { texts } from '../i18n.js';
import { plainText } from '../plain_text.js';

const marksMax = 200;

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

// Shows the message's text. If only a username, a file name, a poll option or a link's card contains the words, it
// shows that instead.
export function messageExcerpt(message: Message, words: string): (string | JSX.Element)[] {
  const { content, files, linkPreview } = message;
  const text = plainText(message, texts.value);
  // "Photo" or "2 files" only describes a message without a caption.
  const hasText = content.kind !== 'files' || content.text !== '';
  const searched = [
    ...(hasText ? [text, plainText(message, texts.value, { keepsUsernames: true })] : []),
    ...files.map(({ name }) => name),
    ...(content.kind === 'poll' ? content.options : []),
    ...(linkPreview ? [linkPreview.title, linkPreview.description ?? ''] : []),
  ];
  const shown = searched.find((part) => matchRanges(part, words).length > 0) ?? text;
  return highlight(excerpt(shown, matchRanges(shown, words)[0]), words);
}
