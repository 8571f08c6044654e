// Parses a message's text into paragraphs, quotes, lists and code blocks. It takes linear time and needs no DOM.
import { joinText, parseLine, type Budget, type Inline } from './inline.js';

export interface Line {
  marker: string; // of a list item: a bullet, or the number as typed
  nodes: Inline[];
}
export interface Block {
  tag: 'p' | 'blockquote' | 'ul' | 'ol' | 'pre';
  lines: Line[];
}

export const formattedElementsMax = 1_000;

const linePrefix = /^(?:(>)(?: |$)|([-*]) (?=.)|(\p{Nd}{1,3}\.) (?=.))/u;

function addLines(text: string, blocks: Block[], budget: Budget): void {
  for (const line of text.split('\n')) {
    const last = blocks.at(-1);
    // A bare ">" is an empty line of a quote, but does not start one.
    const isPlain = budget.elements <= 0 || (line.trimEnd() === '>' && last?.tag !== 'blockquote');
    const [prefix = '', quote, bullet, number] = (isPlain ? null : linePrefix.exec(line)) ?? [];
    const tag = quote ? 'blockquote' : bullet ? 'ul' : number ? 'ol' : 'p';
    const marker = bullet ? '•' : (number ?? '');
    budget.elements -= Number(marker !== '') + Number(tag !== last?.tag);
    const parsed = { marker, nodes: parseLine(line.slice(prefix.length), budget) };
    if (tag === last?.tag) last.lines.push(parsed);
    else blocks.push({ tag, lines: [parsed] });
  }
}

// After about `formattedElementsMax` elements, the rest of the text stays as typed.
export function parseBlocks(source: string): Block[] {
  const text = source.replace(/\r\n?/g, '\n');
  const blocks: Block[] = [];
  const budget = { elements: formattedElementsMax };
  let consumed = 0;
  for (const { 0: whole, 1: code = '', index } of text.matchAll(/```(.+?)```/gs)) {
    if (budget.elements <= 0) break;
    const end = index + whole.length;
    const fillsLine = (text[index - 1] ?? '\n') === '\n' && (text[end] ?? '\n') === '\n';
    if (!code.trim() || !(fillsLine || code.includes('\n'))) continue;
    if (index > consumed) addLines(text.slice(consumed, index).replace(/\n$/, ''), blocks, budget);
    blocks.push({ tag: 'pre', lines: [{ marker: '', nodes: [{ tag: 'code', text: code.replace(/^\n|\n$/g, '') }] }] });
    budget.elements -= 2;
    consumed = text[end] === '\n' ? end + 1 : end;
  }
  if (consumed < text.length) addLines(text.slice(consumed), blocks, budget);
  return blocks;
}

// Returns the nodes of all lines, with line breaks between them.
export function nodesOf({ lines }: Block): Inline[] {
  return joinText(lines.flatMap(({ nodes }, i) => (i === 0 ? nodes : ['\n', ...nodes])));
}
