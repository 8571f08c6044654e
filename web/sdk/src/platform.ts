// What the SDK needs from its environment. platform_node.ts, platform_web.ts and platform_native.ts implement it, and
// "imports" in package.json selects one of them as "#platform".

import type { Archive } from './storage/archive.js';

// Who this device is.
export interface Login {
  servers: string[];
  handle: string;
  user: string; // decimal
  device: number;
  secret: string; // hexadecimal
  skipsHistory?: boolean; // Events from before the login are not emitted.
  timeMs?: number; // of the login, by the server's clock
  replacedDevice?: number; // The store's previous device, which is revoked at the next connection.
  guestMode?: 'open' | 'confined'; // of an embedded account's application, as of the login
  // The rest is only for an embedded account, from version 0.4.0 on.
  application?: string; // the ID of its bot
  expiresMs?: number; // by the server's clock
  name?: string; // the display name as of the login, until the device has stored it as a fact
  push?: object; // the body of the last PUT /v1/me/push, which each new login repeats
}

// A guest's login that has subscribed to push notifications (identity/subscribers.ts).
export interface Subscriber extends Pick<Login, 'servers' | 'user' | 'application'> {
  authorization: string;
  isLoggedOut?: boolean; // The server has yet to learn that.
}

// What was sent under a key, so that a tab which repeats it sends nothing twice.
export interface Said {
  key: string;
  conversation: string;
  outboxSeq: number;
}

// Bytes that can be read again, in parts.
export interface FileSource {
  readonly sizeBytes: number;
  readonly blob?: Blob; // the same bytes, if they are available in this form
  readonly id?: string; // identifies bytes that never change, in all runs
  read(from: number, to: number): Promise<Uint8Array>;
  close(): Promise<void>;
}

export function sourceOf(file: Blob): FileSource {
  return {
    sizeBytes: file.size,
    blob: file,
    read: async (from, to) => new Uint8Array(await file.slice(from, to).arrayBuffer()),
    close: () => Promise.resolve(),
  };
}

export function totalBytes(records: Uint8Array[]): number {
  return records.reduce((sum, { length }) => sum + length, 0);
}

// A device's own place: its login, its journal, and files that are still to be brought. Held by one at a time.
export interface Store {
  readonly records: Uint8Array[]; // of the journal, as of opening
  readonly said: Said[];
  // On disk when it resolves; all of it or, after a crash, its beginning.
  append(records: Uint8Array[], said: Said[]): Promise<void>;
  // In place of all there is; a crash leaves the old ones or the new ones.
  replace(records: Uint8Array[]): Promise<void>;
  readonly sizeBytes: number;
  // What was said, in a page; Node asks the server.
  readonly archive?: Archive | undefined;

  login(): Promise<Login | undefined>;
  saveLogin(login: Login): Promise<void>;
  // Small things that cost a question if they are lost.
  note(name: string): Promise<string | undefined>;
  saveNote(name: string, text: string): Promise<void>;

  // Remembers the file, and returns by what it is found again in any later life.
  keepFile(file: Blob | string): Promise<string>;
  openFile(reference: string): Promise<FileSource>; // NOT_FOUND: it is gone
  forgetFiles(isNeeded: (reference: string) => boolean): Promise<void>;

  close(): Promise<void>;
  // Opens the store again after close(). Fails if somebody else has opened it in between.
  reopen(): Promise<Store>;
}

export interface SocketListener {
  opened(): void;
  message(bytes: Uint8Array): void;
  // Once, and nothing after it. `comeAfterMs`: the server said when to come again; 0: it did not.
  // `isUpgradeDropped` is undefined if the handshake failed and the platform hides the response, as browsers do.
  closed(why: string, comeAfterMs: number, isUpgradeDropped: boolean | undefined): void;
}

export interface Socket {
  send(bytes: Uint8Array): void;
  // The listener hears nothing more.
  close(): void;
}

// What the holder of a store does for whoever has the account open, in this tab or another one.
export interface Holder {
  ask(name: string, args: unknown): Promise<unknown>;
  listen(hear: (news: unknown) => void): void;
  close(): Promise<void>;
}

export async function holdOrClose(store: Store, hold: (store: Store) => Promise<Holder>): Promise<Holder> {
  try {
    return await hold(store);
  } catch (error) {
    await store.close();
    throw error;
  }
}

// Resolves to true if it has deleted something.
export type FreeSpace = () => Promise<boolean>;

// Creates an instance of compiled C++, and returns its exports. `resolve` supplies each function that it imports.
export type Module = (resolve: (name: string) => unknown) => Promise<unknown>;

// BLAKE2b-256 of bytes that come in parts.
export interface Hash {
  add(bytes: Uint8Array): void;
  end(): Uint8Array;
}

// As much of a Response as a download needs.
export interface FileResponse extends Pick<Response, 'ok' | 'status' | 'headers' | 'text'> {
  body: { getReader(): Pick<ReadableStreamDefaultReader<Uint8Array>, 'read' | 'cancel'> } | null;
}

// Replaces the parts of file handling that need a full Blob, streaming requests or WebAssembly's speed.
export interface NativeFiles {
  blobOf(parts: (Blob | Uint8Array)[], type?: string): Blob;
  nameOf(uri: string): string;
  // Requests the bytes from `offset` on.
  fetch(url: string, offset: number, signal: AbortSignal): Promise<FileResponse>;
  // Undefined if hashing is too slow here. Files are then transferred without a checksum.
  hash(): Hash | undefined;
}

export interface Platform {
  readonly name: string; // told to the server
  random(bytes: number): Uint8Array;
  sha256(text: string): Promise<Uint8Array>;
  module(): Promise<Module>; // the client core
  metadataModule(): Promise<Module>;
  readonly files?: NativeFiles;
  connect(url: string, listener: SocketListener): Socket;
  // Opens the store and runs `hold` on it, or joins the tab that holds it already. `isFree`: nobody may hold it.
  // `takesOver` displaces that tab instead.
  join(
    options: { store: string; freeSpace?: FreeSpace; takesOver?: boolean },
    hold: (store: Store) => Promise<Holder>,
    isFree: boolean,
  ): Promise<Holder>;
  // Calls `listener` whenever a connection may have died unnoticed or become possible, until `signal` aborts.
  onNetworkChange?(listener: () => void, signal: AbortSignal): void;
  // Browsers have no file paths. writeFile() creates missing folders, and leaves no partial file.
  readFile?(path: string): Promise<Blob>;
  writeFile?(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  // Only browsers have this. It atomically changes a list that all stores of the origin share, and returns the result.
  updateSubscribers?(change: (all: Subscriber[]) => Subscriber[]): Promise<Subscriber[]>;
  // Deletes the store.
  forget(store: string): Promise<void>;
}
