// A message's text in the web client, where a mention opens its person, and a search marks its words.
import type { Message } from '@chasqui/client';
import type { JSX } from 'preact';

import { FormattedText } from '../chat_view/formatted_text.js';
import { CodeBlock } from '../formatting/code_block.js';
import { Mention, useMentioned } from '../formatting/mention.js';
import { highlightedWords } from '../search.js';
import { watch } from '../watch.js';

const parts = { Mention, CodeBlock };

export function RichText({ text, message }: { text: string; message?: Message }): JSX.Element {
  if (message) watch(message); // An own message gets its mentions when it is accepted.
  const mentioned = useMentioned(message);
  // A copy, so that it renders again when a mention has changed in place.
  return (
    <FormattedText
      text={text}
      message={message}
      mentioned={[...mentioned]}
      words={highlightedWords.value}
      parts={parts}
    />
  );
}
