// Preloaded by native_test.ts: sets up the platform of React Native in Node.js, with SQLite.
import { createHash, randomBytes } from 'node:crypto';
import { open, stat } from 'node:fs/promises';

import { sqliteStorage, useHost, type Host } from '@chasqui/client/native';
import { WebSocket } from 'ws';

import { SqliteProcess } from './sqlite_process.js';

// Like React Native's, it sends the server's URL as its origin.
export class AppWebSocket extends WebSocket {
  static origin: string | undefined;

  constructor(url: string, protocol: string) {
    super(url, protocol, { origin: AppWebSocket.origin ?? new URL(url.replace('ws', 'http')).origin });
    this.on('error', () => undefined); // A close event follows.
  }
}
Object.assign(globalThis, { WebSocket: AppWebSocket });

export const host: Host = {
  storage: sqliteStorage((name) => Promise.resolve(new SqliteProcess(`${name}.db`))),
  random: randomBytes,
  sha256: (bytes) => Promise.resolve(createHash('sha256').update(bytes).digest()),
  files: {
    size: async (path) => (await stat(path)).size,
    async read(path, offset, length) {
      const file = await open(path);
      const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, offset);
      await file.close();
      return buffer.subarray(0, bytesRead);
    },
  },
};
useHost(host);
