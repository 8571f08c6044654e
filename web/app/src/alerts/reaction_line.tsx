// A reaction's line in the chat list or a banner. The quotation may run against the sentence's direction, so it is
// truncated by itself.
import type { JSX } from 'preact';

// `text` comes from reactionText(), which puts the quotation between Unicode isolates.
export function ReactionLine({ text }: { text: string }): JSX.Element {
  const [, before, quote, after] = /^(.*?\u2068)(.*)(\u2069.*)$/s.exec(text) ?? [];
  if (!quote) return <bdi>{text}</bdi>;
  return (
    <>
      <bdi>{before}</bdi>
      <bdi class="row-quote">{quote}</bdi>
      <span>{after}</span>
    </>
  );
}
