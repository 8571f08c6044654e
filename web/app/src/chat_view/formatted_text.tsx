// Renders a message's text with its formatting, links and mentions. The text only ever becomes text nodes.
import { matchRanges, type Conversation, type Message, type Person } from '@chasqui/client';
import type { ComponentChild, ComponentChildren, ComponentType, JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';

import { nodesOf, parseBlocks, type Block } from '../formatting/blocks.js';
import type { Inline } from '../formatting/inline.js';
import { textOf } from '../formatting/strip.js';
import { texts } from '../i18n.js';
import { findSpans, type Span } from '../links.js';
import { streamed } from '../streamed.js';
import { highlight } from '../views/highlight.js';

const shownAtOnce = 2_500; // characters
const linksMax = 1_000; // per message, including mentions
const marksMax = 200; // highlighting stops after the run of text that reaches this number
const colouredMax = { blocks: 10, characters: 20_000 }; // per message; further code stays plain
// A line can break on both sides of a button, so a mention shares a box with the punctuation that touches it.
const opening = /[\p{Ps}\p{Pi}"'¿¡]+$/u;
const closing = /^[\p{Pe}\p{Pf}"'.,;:!?،؛؟]+/u;

export interface MentionProps {
  person: Person;
  conversation: Conversation;
  children: ComponentChildren; // the username as it was typed
}
export interface CodeBlockProps {
  code: string; // the whole code, even if only a part is visible
  language: string | undefined;
  children: ComponentChildren; // the visible code without colours
  toHighlight: string | undefined; // the text of `children`, if it may be replaced by colours
}
// The parts of a text with which the user can interact.
export interface TextParts {
  Mention: ComponentType<MentionProps>;
  CodeBlock: ComponentType<CodeBlockProps>;
}

// Renders one message, up to a number of characters.
class Renderer {
  isTruncated = false;
  #links = 0;
  #marks = 0;
  readonly #coloured = { blocks: 0, characters: 0 };

  constructor(
    private charactersLeft: number,
    private readonly words: string,
    private readonly message: Message | undefined,
    private readonly mentioned: Person[],
    private readonly parts: TextParts,
  ) {}

  blocks(blocks: Block[]): ComponentChild[] {
    return this.#each(blocks, (block) => {
      const { tag: Tag, lines } = block;
      if (Tag === 'pre') return this.#codeBlock(nodesOf(block).map(textOf).join(''), block.language);
      const content =
        Tag === 'ul' || Tag === 'ol'
          ? this.#each(lines, ({ marker, nodes }) => <li data-marker={marker}>{this.inline(nodes)}</li>)
          : this.inline(nodesOf(block));
      return <Tag dir="auto">{content}</Tag>;
    });
  }
  inline(nodes: Inline[], isLabel = false): ComponentChild[] {
    return this.#each(nodes, (node) => {
      if (typeof node === 'string') return isLabel ? this.#text(node) : this.#linked(node);
      if (node.tag === 'code') return <code dir="auto">{this.#text(node.text)}</code>;
      if (node.tag === 'a') return labelledLink(node.href, textOf(node), this.inline(node.children, true));
      return <node.tag>{this.inline(node.children, isLabel)}</node.tag>;
    });
  }

  // The marks of a search take precedence over colours.
  #codeBlock(code: string, language: string | undefined): JSX.Element {
    const pieces = this.#text(code);
    const shown = pieces.every((piece) => typeof piece === 'string') ? pieces.join('') : undefined;
    const isColoured =
      language !== undefined &&
      shown !== undefined &&
      ++this.#coloured.blocks <= colouredMax.blocks &&
      (this.#coloured.characters += shown.length) <= colouredMax.characters;
    return (
      <this.parts.CodeBlock code={code} language={language} toHighlight={isColoured ? shown : undefined}>
        {pieces}
      </this.parts.CodeBlock>
    );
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
    const handles = this.mentioned.map(({ handle }) => handle);
    if (this.message?.mentionsEveryone) handles.push('everyone');
    const spans = findSpans(text, handles).slice(0, linksMax - this.#links);
    this.#links += spans.length;
    let end = 0;
    const pieces = this.#each(spans, (span) => {
      const isMention = 'handle' in span;
      const lead = (isMention && opening.exec(text.slice(Math.max(end, span.start - 3), span.start))?.[0]) || '';
      const trail = (isMention && closing.exec(text.slice(span.end, span.end + 3))?.[0]) || '';
      const before = this.#text(text.slice(end, span.start - lead.length));
      end = span.end + trail.length;
      if (!this.#hasRoom()) return before;
      const element = this.#link(span, this.#text(text.slice(span.start, span.end)));
      if (!lead && !trail) return [...before, element];
      return [...before, <span class="punctuated">{[lead, element, ...this.#text(trail)]}</span>];
    });
    return [...pieces, ...this.#text(text.slice(end))];
  }
  #link(span: Span, label: ComponentChild[]): JSX.Element {
    if ('href' in span) return link(span.href, label);
    const person = this.mentioned.find(({ handle }) => handle === span.handle);
    if (!person || !this.message)
      return (
        <strong class="mention is-me" dir="ltr">
          {label}
        </strong>
      );
    return (
      <this.parts.Mention person={person} conversation={this.message.conversation}>
        {label}
      </this.parts.Mention>
    );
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

function link(href: string, label: ComponentChild): JSX.Element {
  return (
    <a href={href} target="_blank" rel="noopener noreferrer nofollow">
      {label}
    </a>
  );
}

// The sender chooses the label, so the host follows it. URL.host spells look-alike letters in Punycode.
function labelledLink(target: string, text: string, label: ComponentChild[]): JSX.Element {
  const { host, href, origin } = new URL(target);
  if ([host, href, origin].includes(text)) return link(href, label);
  return link(href, [
    <bdi>{label}</bdi>,
    ' ',
    <span class="link-host" dir="ltr">
      {host}
    </span>,
  ]);
}

interface Props {
  text: string;
  message: Message | undefined; // The partial text of a streamed answer has none, and is never truncated.
  mentioned: Person[];
  words?: string; // of a search, which are marked
  parts: TextParts;
}

export function FormattedText({ text, message, mentioned, words = '', parts }: Props): JSX.Element {
  const [isExpanded, setExpanded] = useState(!message || streamed.has(message) || text.length <= shownAtOnce * 1.2);
  const { content, isParagraph, isTruncated } = useMemo(() => {
    const isWhole = isExpanded || (words !== '' && (matchRanges(text, words)[0]?.end ?? 0) > shownAtOnce);
    const renderer = new Renderer(isWhole ? Infinity : shownAtOnce, words, message, mentioned, parts);
    const blocks = parseBlocks(text);
    const isParagraph = blocks.every(({ tag }) => tag === 'p');
    const content = isParagraph ? renderer.inline(blocks.flatMap(nodesOf)) : renderer.blocks(blocks);
    return { content, isParagraph, isTruncated: renderer.isTruncated };
  }, [text, words, isExpanded, mentioned.map(({ handle }) => handle).join(), message?.mentionsEveryone]);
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
