// React Native, and any other engine with its globals. The app supplies the rest (native/host.ts).
import { typeName } from './base/checks.js';
import { ChasquiError } from './base/error.js';
import { instantiate as instantiateCore } from './native/core_script.mjs';
import { fromHost, hostHash } from './native/host.js';
import { fileNameOf, readHostFile } from './native/host_files.js';
import { instantiate as instantiateMetadata } from './native/metadata_script.mjs';
import { blobOfParts } from './native/parts_blob.js';
import { fetchInRanges } from './native/ranged_fetch.js';
import { openWebSocket } from './net/websocket.js';
import type { Module, Platform } from './platform.js';

const heldStores = new Set<string>();

// Returns the function that releases the store.
function claim(name: string): () => void {
  if (heldStores.has(name))
    throw new ChasquiError('FAILED_PRECONDITION', `store "${name}" is in use: close the account that has it open`);
  heldStores.add(name);
  return () => void heldStores.delete(name);
}

function checked(name: string, count: number, bytes: unknown): Uint8Array {
  if (ArrayBuffer.isView(bytes) && bytes.byteLength === count)
    return new Uint8Array(bytes.buffer, bytes.byteOffset, count);
  const expected = `${name}() must return a Uint8Array of ${String(count)} bytes`;
  throw new ChasquiError('INVALID_ARGUMENT', `useHost(): ${expected}, but its result is of type ${typeName(bytes)}`);
}

function moduleOf(instantiate: typeof instantiateCore): () => Promise<Module> {
  return () => Promise.resolve((resolve) => Promise.resolve(instantiate(resolve)));
}

export const platform: Platform = {
  name: 'app',
  random: (count) => checked('random', count, fromHost('random')(count)),
  sha256: async (text) => checked('sha256', 32, await fromHost('sha256')(new TextEncoder().encode(text))),
  module: moduleOf(instantiateCore),
  metadataModule: moduleOf(instantiateMetadata),
  files: { blobOf: blobOfParts, nameOf: fileNameOf, fetch: fetchInRanges, hash: hostHash },
  connect: openWebSocket,
  async join({ store: name }, hold) {
    const release = claim(name);
    try {
      const store = await fromHost('storage').open(name);
      const holder = await hold(store).catch(async (error: unknown) => {
        await store.close();
        throw error;
      });
      return {
        ask: (operation, args) => holder.ask(operation, args),
        listen: (hear) => holder.listen(hear),
        close: () => holder.close().finally(release),
      };
    } catch (error) {
      release();
      throw error;
    }
  },
  readFile: readHostFile,
  async forget(name) {
    const storage = fromHost('storage');
    const release = claim(name);
    await storage.forget(name).finally(release);
  },
};
