// A page: a store is a database of the browser, and its tabs share it.
import { ChasquiError } from './base/error.js';
import type { Platform } from './platform.js';
import { StoreBrowser } from './storage/store_browser.js';
import { updateSubscribers } from './storage/subscribers_browser.js';
import { Tab } from './device/tabs.js';
import { openWebSocket } from './net/websocket.js';
import { compileCore, compileMetadata } from './wasm_modules.js';

export const platform: Platform = {
  name: 'browser',
  random: (bytes) => crypto.getRandomValues(new Uint8Array(bytes)),
  sha256: async (text) => new Uint8Array(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(text))),
  connect: openWebSocket,
  // By the type of the file if the server says it, else from its bytes.
  module: () =>
    compileCore(async (from, isDefault) => {
      // A page's import map need not know this name.
      const inline = isDefault ? await import('#inline_core').catch(() => undefined) : undefined;
      const bytes = await inline?.inlineCore();
      if (bytes) return WebAssembly.compile(bytes);
      const response = await fetch(from);
      if (!response.ok) throw new Error(`cannot load ${from.href}: HTTP ${String(response.status)}`);
      const isTyped = response.headers.get('Content-Type') === 'application/wasm';
      return isTyped ? WebAssembly.compileStreaming(response) : WebAssembly.compile(await response.arrayBuffer());
    }),
  metadataModule: compileMetadata,
  async join({ store, freeSpace, takesOver }, hold, isFree) {
    if (!globalThis.isSecureContext) {
      const message = 'the SDK needs a secure context: serve this page over HTTPS, or from localhost';
      throw new ChasquiError('FAILED_PRECONDITION', message);
    }
    return Tab.join(store, () => StoreBrowser.open(store, freeSpace), hold, { isFree, takesOver });
  },
  updateSubscribers,
  // Phones drop the sockets of a hidden page without closing them.
  onNetworkChange(listener, signal) {
    for (const type of ['online', 'offline', 'pageshow']) addEventListener(type, listener, { signal });
    if (typeof document === 'undefined') return; // a worker
    document.addEventListener('visibilitychange', () => document.hidden || listener(), { signal });
  },
  forget: (name) => StoreBrowser.forget(name),
};
