// A text as it was written, with its addresses and names to be followed. It never becomes markup: each part is a text of
// its own.
import type { Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { attempt, showPerson } from '../place.js';

const shownAtOnce = 2_500; // characters
// An address ends with no sign of the sentence around it; a bracket that it has opened itself is its own.
const parts =
  /(https?:\/\/[^\s<>"]+(?:[^\s<>".,;:!?)\]}'»”]|\)(?<=\([^\s()/]*\))))|(?<![\w.@])(@[a-z0-9_.]*[a-z0-9_])/gi;

export function RichText({ text, message }: { text: string; message: Message }): JSX.Element {
  const [isWhole, setWhole] = useState(text.length <= shownAtOnce * 1.2);
  const shown = isWhole ? text : text.slice(0, shownAtOnce);
  const pieces: (string | JSX.Element)[] = [];
  let end = 0;
  for (const match of shown.matchAll(parts)) {
    const [whole, address, name] = match;
    const handle = name?.slice(1).toLowerCase() ?? '';
    if (name && (handle.length < 3 || handle.length > 32 || message.mentions.length === 0)) continue;
    pieces.push(shown.slice(end, match.index));
    end = match.index + whole.length;
    pieces.push(
      address ? (
        <a key={match.index} href={address} target="_blank" rel="noopener noreferrer nofollow">
          {address}
        </a>
      ) : (
        <button
          key={match.index}
          type="button"
          class="mention"
          onClick={() => {
            attempt(showPerson(handle));
          }}
        >
          {name}
        </button>
      ),
    );
  }
  pieces.push(shown.slice(end));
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
