// Renders a message's text with its formatting, links and mentions. The text only ever becomes text nodes.
import { matchRanges, type Message } from '@chasqui/client';
import type { ComponentChild, JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';

import { nodesOf, parseBlocks, type Block } from '../formatting/blocks.js';
import type { Inline } from '../formatting/inline.js';
import { texts } from '../i18n.js';
import { findSpans, type Span } from '../links.js';
import { attempt, showPerson } from '../place.js';
import { highlightedWords } from '../search.js';
import { streamed } from '../streamed.js';
import { watch } from '../watch.js';
import { highlight } from './highlight.js';

const shownAtOnce = 2_500; // characters
const linksMax = 1_000; // per message, including mentions
const marksMax = 200; // highlighting stops after the run of text that reaches this number

// Renders one message, up to a number of characters.
class Renderer {
  isTruncated = false;
  #links = 0;
  #marks = 0;

  constructor(
    private charactersLeft: number,
    private readonly words: string,
    private readonly hasMentions: boolean,
    private readonly mentionsEveryone: boolean,
  ) {}

  blocks(blocks: Block[]): ComponentChild[] {
    return this.#each(blocks, (block) => {
      const { tag: Tag, lines } = block;
      const content =
        Tag === 'ul' || Tag === 'ol'
          ? this.#each(lines, ({ marker, nodes }) => <li data-marker={marker}>{this.inline(nodes)}</li>)
          : this.inline(nodesOf(block));
      return <Tag dir="auto">{content}</Tag>;
    });
  }
  inline(nodes: Inline[]): ComponentChild[] {
    return this.#each(nodes, (node) => {
      if (typeof node === 'string') return this.#linked(node);
      if (node.tag === 'code') return <code dir="auto">{this.#text(node.text)}</code>;
      return <node.tag>{this.inline(node.children)}</node.tag>;
    });
  }

  #each<Item>(items: Item[], render: (item: Item) => ComponentChild): ComponentChild[] {
    return items.flatMap((item) => (this.#hasRoom() ? render(item) : []));
  }
  // Call this only when more content follows.
  #hasRoom(): boolean {
    this.isTruncated ||= this.charactersLeft <= 0;
    return !this.isTruncated;
  }
  // Links are found before truncation, so that a link that is cut off still leads to its full address.
  #linked(text: string): ComponentChild[] {
    const spans = findSpans(text, this.hasMentions || this.mentionsEveryone)
      .filter((span) => 'href' in span || this.hasMentions || span.handle === 'everyone')
      .slice(0, linksMax - this.#links);
    this.#links += spans.length;
    let end = 0;
    const pieces = this.#each(spans, (span) => {
      const before = this.#text(text.slice(end, span.start));
      end = span.end;
      return [...before, this.#hasRoom() && this.#link(span, this.#text(text.slice(span.start, end)))];
    });
    return [...pieces, ...this.#text(text.slice(end))];
  }
  #link(span: Span, label: ComponentChild[]): JSX.Element {
    const isEveryone = this.mentionsEveryone && 'handle' in span && span.handle === 'everyone';
    return isEveryone ? <strong>{label}</strong> : link(span, label);
  }
  #text(text: string): ComponentChild[] {
    if (text === '' || !this.#hasRoom()) return [];
    this.isTruncated = text.length > this.charactersLeft;
    const shown = this.isTruncated ? `${text.slice(0, this.charactersLeft).replace(/[\ud800-\udbff]$/, '')}…` : text;
    this.charactersLeft -= text.length;
    const pieces = highlight(shown, this.#marks < marksMax ? this.words : '');
    this.#marks += pieces.filter((piece) => typeof piece !== 'string').length;
    return pieces;
  }
}

function link(span: Span, label: ComponentChild[]): JSX.Element {
  return 'href' in span ? (
    <a href={span.href} target="_blank" rel="noopener noreferrer nofollow">
      {label}
    </a>
  ) : (
    <button type="button" class="mention" onClick={() => attempt(showPerson(span.handle))}>
      {label}
    </button>
  );
}

// The partial text of a streamed answer has no message, and is never truncated.
export function RichText({ text, message }: { text: string; message?: Message }): JSX.Element {
  const words = highlightedWords.value;
  const [isExpanded, setExpanded] = useState(!message || streamed.has(message) || text.length <= shownAtOnce * 1.2);
  if (message) watch(message); // An own message gets its mentions when it is accepted.
  const hasMentions = message !== undefined && message.mentions.length > 0;
  const mentionsEveryone = message?.mentionsEveryone ?? false;
  const { content, isParagraph, isTruncated } = useMemo(() => {
    const isWhole = isExpanded || (words !== '' && (matchRanges(text, words)[0]?.end ?? 0) > shownAtOnce);
    const renderer = new Renderer(isWhole ? Infinity : shownAtOnce, words, hasMentions, mentionsEveryone);
    const blocks = parseBlocks(text);
    const isParagraph = blocks.every(({ tag }) => tag === 'p');
    const content = isParagraph ? renderer.inline(blocks.flatMap(nodesOf)) : renderer.blocks(blocks);
    return { content, isParagraph, isTruncated: renderer.isTruncated };
  }, [text, words, isExpanded, hasMentions, mentionsEveryone]);
  const more = isTruncated && (
    <button type="button" class="more-text" onClick={() => setExpanded(true)}>
      {texts.value.readOn}
    </button>
  );
  return isParagraph ? (
    <p class="text" dir="auto">
      {content}
      {more && <> {more}</>}
    </p>
  ) : (
    <div class="text has-blocks">
      {content}
      {more && <p>{more}</p>}
    </div>
  );
}
