// Removes formatting markers, for the chat list, quotes and notifications. It also runs in the service worker.
import { parseBlocks } from './blocks.js';
import type { Inline } from './inline.js';

export function textOf(node: Inline): string {
  if (typeof node === 'string') return node;
  return node.tag === 'code' ? node.text : node.children.map(textOf).join('');
}

// List items keep a bullet or their number. A link keeps only its label, and a code block loses its language.
export function stripFormatting(text: string): string {
  return parseBlocks(text)
    .flatMap(({ lines }) => lines)
    .map(({ marker, nodes }) => (marker && `${marker} `) + nodes.map(textOf).join(''))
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
