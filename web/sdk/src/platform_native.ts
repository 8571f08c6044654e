// React Native, and any other engine with its globals. The app supplies the rest (native/host.ts).
import { ChasquiError } from './base/error.js';
import { instantiate as instantiateCore } from './native/core_script.mjs';
import { fromHost, hostHash, hostRandom, hostSha256 } from './native/host.js';
import { fileNameOf, readHostFile } from './native/host_files.js';
import { instantiate as instantiateMetadata } from './native/metadata_script.mjs';
import { blobOfParts } from './native/parts_blob.js';
import { fetchInRanges } from './native/ranged_fetch.js';
import { openWebSocket } from './net/websocket.js';
import { holdOrClose, type Module, type Platform } from './platform.js';

const heldStores = new Set<string>();

// Returns the function that releases the store.
function claim(name: string): () => void {
  if (heldStores.has(name))
    throw new ChasquiError('FAILED_PRECONDITION', `store "${name}" is in use: close the account that has it open`);
  heldStores.add(name);
  return () => void heldStores.delete(name);
}

function moduleOf(instantiate: typeof instantiateCore): () => Promise<Module> {
  return () => Promise.resolve((resolve) => Promise.resolve(instantiate(resolve)));
}

export const platform: Platform = {
  name: 'app',
  random: hostRandom,
  sha256: hostSha256,
  module: moduleOf(instantiateCore),
  metadataModule: moduleOf(instantiateMetadata),
  files: { blobOf: blobOfParts, nameOf: fileNameOf, fetch: fetchInRanges, hash: hostHash },
  connect: openWebSocket,
  async join({ store: name }, hold) {
    const release = claim(name);
    try {
      const holder = await holdOrClose(await fromHost('storage').open(name), hold);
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
