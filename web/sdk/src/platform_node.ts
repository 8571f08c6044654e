// Node: a store is a folder, and one program has it open.
import { createHash, randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';

import { readBlob, writeNewFile } from './files/files_node.js';
import { holdOrClose, type Platform, type Socket, type SocketListener } from './platform.js';
import { StoreFolder } from './storage/store_folder.js';
import { openWebSocket } from './net/websocket.js';
import { compileCore, compileMetadata } from './wasm_modules.js';

type Sockets = typeof import('ws');

// Node before 22 has no WebSocket: the package `ws` brings one, and tells why a connection was refused.
let sockets: Sockets | undefined;
const loaded = import('ws').then(
  (found) => {
    sockets = found;
  },
  () => undefined,
);

function connect(url: string, listener: SocketListener): Socket {
  if (sockets === undefined) return connectAsPagesDo(url, listener);
  const socket = new sockets.WebSocket(url, 'chasqui.v1', { perMessageDeflate: false, handshakeTimeout: 10_000 });
  let isOver = false;
  const end = (why: string, comeAfterMs = 0, isUpgradeDropped = false): void => {
    if (isOver) return;
    isOver = true;
    socket.terminate();
    listener.closed(why, comeAfterMs, isUpgradeDropped);
  };
  socket.binaryType = 'nodebuffer';
  socket.on('open', () => {
    if (!isOver) listener.opened();
  });
  socket.on('message', (bytes: Buffer) => {
    if (!isOver) listener.message(bytes);
  });
  socket.on('error', (error) => {
    end(error.message);
  });
  socket.on('close', (code, reason) => {
    end(reason.toString() || `the server closed the connection (${String(code)})`);
  });
  // Too many come at once: the answer says when it is one's turn (docs/reference/protocol.md).
  socket.on('unexpected-response', (_request, response) => {
    let text = '';
    response.on('data', (part: Buffer) => {
      if (text.length < 4_096) text += part.toString();
    });
    response.on('close', () => {
      const after = /"retry_after_ms"\s*:\s*(\d+)/.exec(text)?.[1];
      const detail = /"detail"\s*:\s*"([^"]*)"/.exec(text)?.[1];
      end(
        detail ?? `the server responded with HTTP ${String(response.statusCode)}`,
        text.includes('"crowded"') ? Number(after ?? 0) : 0,
        response.statusCode === 426 && !response.headers.upgrade?.startsWith('TLS/'),
      );
    });
  });
  return {
    send: (bytes) => {
      if (!isOver) socket.send(bytes);
    },
    close: () => {
      isOver = true;
      if (socket.readyState === socket.OPEN) socket.close(1000);
      else socket.terminate();
    },
  };
}

function connectAsPagesDo(url: string, listener: SocketListener): Socket {
  if (typeof WebSocket === 'undefined') {
    throw new Error('WebSocket is not available: install the "ws" package, or use Node.js 22 or later');
  }
  return openWebSocket(url, listener);
}

export const platform: Platform = {
  name: `node ${process.versions.node}`,
  random: (bytes) => randomBytes(bytes),
  sha256: (text) => Promise.resolve(createHash('sha256').update(text).digest()),
  connect,
  module: () => compileCore(async (from) => WebAssembly.compile(await readFile(from))),
  metadataModule: compileMetadata,
  join: async ({ store: name }, hold) => {
    await loaded;
    return holdOrClose(await StoreFolder.open(name), hold);
  },
  readFile: readBlob,
  writeFile: writeNewFile,
  forget: (name) => StoreFolder.forget(name),
};
