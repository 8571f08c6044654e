// Parses a message's text into paragraphs, quotes, lists and code blocks. It takes linear time and needs no DOM.
import { codeOf, findCode, type CodeSpan } from './code_spans.js';
import { joinText, parseLine, type Budget, type CodeAt, type Inline } from './inline.js';
import { languageNames } from './languages.js';

export interface Line {
  marker: string; // of a list item: a bullet, or the number as typed
  nodes: Inline[];
}
export interface Block {
  tag: 'p' | 'blockquote' | 'ul' | 'ol' | 'pre';
  lines: Line[];
  language?: string; // of a code block, as typed
}

export const formattedElementsMax = 1_000;

const linePrefix = /^(?:(>)(?: |$)|([-*]) (?=.)|(\p{Nd}{1,3}\.) (?=.))/u;

function addLines(text: string, codeAt: CodeAt, blocks: Block[], budget: Budget): void {
  let lineStart = 0;
  for (const line of text.split('\n')) {
    const last = blocks.at(-1);
    // A bare ">" is an empty line of a quote, but does not start one.
    const isPlain = budget.elements <= 0 || (line.trimEnd() === '>' && last?.tag !== 'blockquote');
    const [prefix = '', quote, bullet, number] = (isPlain ? null : linePrefix.exec(line)) ?? [];
    const tag = quote ? 'blockquote' : bullet ? 'ul' : number ? 'ol' : 'p';
    const marker = bullet ? '•' : (number ?? '');
    budget.elements -= Number(marker !== '') + Number(tag !== last?.tag);
    const start = lineStart + prefix.length;
    const parsed = { marker, nodes: parseLine(line.slice(prefix.length), (at) => codeAt(start + at), budget) };
    lineStart += line.length + 1;
    if (tag === last?.tag) last.lines.push(parsed);
    else blocks.push({ tag, lines: [parsed] });
  }
}

// A known language directly after the opening fence is a label, unless it is all of the code.
function codeBlock(content: string): Block {
  const [firstLine = '', word = ''] = /^(\S{1,12})[ \t]*\n(?=\s*\S)/.exec(content) ?? [];
  const hasLabel = languageNames.has(word.toLowerCase());
  const text = (hasLabel ? content.slice(firstLine.length) : content.replace(/^[ \t]*\n/, '')).replace(/\n$/, '');
  return { tag: 'pre', lines: [{ marker: '', nodes: [{ tag: 'code', text }] }], ...(hasLabel && { language: word }) };
}

// After about `formattedElementsMax` elements, the rest of the text stays as typed.
export function parseBlocks(source: string): Block[] {
  const typed = source.replaceAll('\r\n', '\n');
  const text = typed.replaceAll('\r', '\n'); // A lone carriage return does not end inline code.
  const isBlock = (span: CodeSpan): boolean =>
    codeOf(text, span).includes('\n') ||
    (span.backticks === 3 && (text[span.start - 1] ?? '\n') === '\n' && (text[span.end] ?? '\n') === '\n');
  const spans = findCode(typed);
  const inline = new Map(spans.filter((span) => !isBlock(span)).map((span) => [span.start, span]));
  const blocks: Block[] = [];
  const budget = { elements: formattedElementsMax };
  let consumed = 0;
  const codeAt: CodeAt = (offset) => {
    const span = inline.get(consumed + offset);
    return span && { text: codeOf(text, span), length: span.end - span.start };
  };
  for (const span of spans.filter(isBlock)) {
    if (budget.elements <= 0) break;
    if (span.start > consumed) addLines(text.slice(consumed, span.start).replace(/\n$/, ''), codeAt, blocks, budget);
    blocks.push(codeBlock(codeOf(text, span)));
    budget.elements -= 6; // including its copy button
    consumed = text[span.end] === '\n' ? span.end + 1 : span.end;
  }
  if (consumed < text.length) addLines(text.slice(consumed), codeAt, blocks, budget);
  return blocks;
}

// Returns the nodes of all lines, with line breaks between them.
export function nodesOf({ lines }: Block): Inline[] {
  return joinText(lines.flatMap(({ nodes }, i) => (i === 0 ? nodes : ['\n', ...nodes])));
}
