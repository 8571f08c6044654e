// A text as it was written, with its addresses and names to be followed. It never becomes markup: each part is a text of
// its own.
import { matchRanges, type Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { findSpans } from '../links.js';
import { attempt, showPerson } from '../place.js';
import { searchWords } from '../search.js';
import { highlight } from './highlight.js';

const shownAtOnce = 2_500; // characters

export function RichText({ text, message }: { text: string; message: Message }): JSX.Element {
  const words = searchWords.value;
  const [isExpanded, setWhole] = useState(text.length <= shownAtOnce * 1.2);
  const isWhole = isExpanded || (words !== '' && (matchRanges(text, words)[0]?.end ?? 0) > shownAtOnce);
  const length = isWhole ? text.length : shownAtOnce;
  const hasMentions = message.mentions.length > 0;
  // Links are found in the whole text, so that a link that is cut off still leads to its full address.
  const spans = useMemo(() => findSpans(text, hasMentions), [text, hasMentions]);
  const pieces: (string | JSX.Element)[] = [];
  let end = 0;
  for (const span of spans.filter(({ start }) => start < length)) {
    const label = highlight(text.slice(span.start, Math.min(span.end, length)), words);
    pieces.push(
      ...highlight(text.slice(end, span.start), words),
      'href' in span ? (
        <a key={span.start} href={span.href} target="_blank" rel="noopener noreferrer nofollow">
          {label}
        </a>
      ) : (
        <button key={span.start} type="button" class="mention" onClick={() => attempt(showPerson(span.handle))}>
          {label}
        </button>
      ),
    );
    end = span.end;
  }
  pieces.push(...highlight(text.slice(end, length), words));
  return (
    <p class="text" dir="auto">
      {pieces}
      {!isWhole && (
        <>
          …{' '}
          <button
            type="button"
            class="more-text"
            onClick={() => {
              setWhole(true);
            }}
          >
            {texts.value.readOn}
          </button>
        </>
      )}
    </p>
  );
}
