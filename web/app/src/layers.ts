// The stack of everything that Back closes: the open chat, search results, menus and dialogs.
//
// Each layer has one entry in the browser's history. Views only add and remove layers; this module then moves the
// history to the same depth. When the user goes back, it closes the layers above the new depth.
import { useLayoutEffect, useRef } from 'preact/hooks';

import { hasSecretLink } from './login/link.js';

interface Entry {
  depth?: number; // absent in entries of released versions, which had only the chat as a layer
  conversation?: string | undefined;
}

const traversalMsMax = 5_000; // history.go() reports nothing if the browser has dropped the target entry

const layers: { close: () => void }[] = [];
let address: { url: string; conversation?: string } = { url: '/' };
let depth = 0; // of the current history entry
let traversal: ReturnType<typeof setTimeout> | undefined; // set while our own history.go() is in flight
let navigate: ((conversation: string | undefined, hash: string) => Promise<void>) | undefined;
let navigations = 0; // calls of navigate() in flight
let dropsForwardEntries = false;

const currentEntry = (): Entry => (history.state ?? {}) as Entry;
const currentDepth = (): number => currentEntry().depth ?? (currentEntry().conversation ? 1 : 0);

function syncHistory(): void {
  if (traversal !== undefined || navigations > 0) return;
  if (depth > layers.length) {
    history.go(layers.length - depth);
    depth = layers.length;
    traversal = setTimeout(finishTraversal, traversalMsMax);
    return;
  }
  const { url, conversation } = address;
  if (dropsForwardEntries) history.pushState({ depth }, '', url);
  dropsForwardEntries = false;
  while (depth < layers.length) history.pushState({ depth: ++depth, conversation }, '', url);
  const entry = currentEntry();
  if (entry.depth !== depth || entry.conversation !== conversation || `/${location.hash}` !== url)
    history.replaceState({ depth, conversation }, '', url);
}
function finishTraversal(): void {
  clearTimeout(traversal);
  traversal = undefined;
  syncHistory();
}

function followEntry(): void {
  if (!navigate) return;
  const { conversation } = currentEntry();
  const { hash } = location;
  if (!conversation) history.replaceState({ depth }, '', '/'); // an invite link must not stay in the history
  navigations++;
  void navigate(conversation, hash).finally(() => {
    navigations--;
    syncHistory();
  });
}

addEventListener('popstate', () => {
  if (hasSecretLink()) return; // session_lifecycle.ts reloads the page
  const before = depth;
  const isNewEntry = history.state === null; // the user followed a link or edited the address
  depth = isNewEntry ? depth + 1 : currentDepth();
  if (traversal !== undefined && !isNewEntry) return finishTraversal();
  if (depth > before) return followEntry();
  for (const layer of layers.splice(depth).reverse()) layer.close();
  syncHistory();
});

// Calls `open` for the current history entry, and whenever the user goes forward or follows a link. The history does
// not change until `open` resolves. The returned function stops this and removes the chats from Back and Forward.
export function followHistory(open: NonNullable<typeof navigate>): () => void {
  navigate = open;
  depth = currentDepth();
  followEntry();
  return () => {
    navigate = undefined;
    for (const layer of layers.splice(0).reverse()) layer.close();
    dropsForwardEntries = true;
    setAddress({ url: '/' });
  };
}

// Sets the URL that the browser shows and the conversation that a reload opens.
export function setAddress(next: typeof address): void {
  address = next;
  queueMicrotask(syncHistory);
}

// Adds a layer on top; Back calls `close`. Returns a function that removes the layer without calling `close`.
export function pushLayer(close: () => void): () => void {
  const layer = { close };
  layers.push(layer);
  queueMicrotask(syncHistory);
  return () => {
    if (layers.includes(layer)) layers.splice(layers.indexOf(layer), 1);
    queueMicrotask(syncHistory);
  };
}

export function isTopLayer(close: () => void): boolean {
  return layers.at(-1)?.close === close;
}

export function useLayer(isOpen: boolean, close: () => void): void {
  const latest = useRef(close);
  latest.current = close;
  useLayoutEffect(() => (isOpen ? pushLayer(() => latest.current()) : undefined), [isOpen]);
}
