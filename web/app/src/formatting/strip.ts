// Removes formatting markers, for the chat list, quotes and notifications. It also runs in the service worker.
import { parseBlocks } from './blocks.js';
import type { Inline } from './inline.js';

function textOf(node: Inline): string {
  if (typeof node === 'string') return node;
  return node.tag === 'code' ? node.text : node.children.map(textOf).join('');
}

// List items keep a bullet or their number.
export function stripFormatting(text: string): string {
  return parseBlocks(text)
    .flatMap(({ lines }) => lines)
    .map(({ marker, nodes }) => (marker && `${marker} `) + nodes.map(textOf).join(''))
    .join('\n');
}
