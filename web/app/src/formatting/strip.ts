// Removes formatting markers, for the chat list, quotes and notifications. It also runs in the service worker.
import { parseBlocks } from './blocks.js';
import type { Inline } from './inline.js';

export function textOf(node: Inline): string {
  if (typeof node === 'string') return node;
  return node.tag === 'code' ? node.text : node.children.map(textOf).join('');
}

type Rewrite = (prose: string) => string;

function rewritten(node: Inline, rewrite: Rewrite): string {
  if (typeof node === 'string') return rewrite(node);
  if (node.tag === 'code' || node.tag === 'a') return textOf(node);
  return node.children.map((child) => rewritten(child, rewrite)).join('');
}

// List items keep a bullet or their number. A link keeps only its label, and a code block loses its language.
// `rewrite` changes the text outside code and link labels.
export function stripFormatting(text: string, rewrite?: Rewrite): string {
  return parseBlocks(text)
    .flatMap(({ tag, lines }) => {
      const strip = rewrite && tag !== 'pre' ? (node: Inline): string => rewritten(node, rewrite) : textOf;
      return lines.map(({ marker, nodes }) => (marker && `${marker} `) + nodes.map(strip).join(''));
    })
    .join('\n');
}

// For a text that the server may have cut off with an ellipsis, which can remove the closing markers.
export function stripExcerpt(text: string): string {
  if (!text.endsWith('…')) return stripFormatting(text);
  let completed = text.slice(0, -1).trimEnd();
  for (const closer of ['```', '`', ')', '**', '~~', '*', '_', '~'])
    if (stripFormatting(completed + closer).length < stripFormatting(completed).length) completed += closer;
  return `${stripFormatting(completed)}…`;
}
