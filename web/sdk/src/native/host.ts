// What an app supplies where there is neither a browser nor Node.js.
import { callback, object, typeName } from '../base/checks.js';
import { ChasquiError } from '../base/error.js';
import type { Hash, Store } from '../platform.js';

/** Holds the stores of accounts. Get one from `sqliteStorage()` or `memoryStorage()`. */
export interface Storage {
  readonly kind: 'sqlite' | 'memory';
  /** @internal */
  open(name: string): Promise<Store>;
  /** @internal */
  forget(name: string): Promise<void>;
}

/** Reads the files that you attach by their URIs. Both functions must reject if the file does not exist. */
export interface HostFiles {
  size(uri: string): Promise<number>;
  read(uri: string, offset: number, length: number): Promise<Uint8Array>;
}

export interface Host {
  storage: Storage;
  /** Returns this many cryptographically secure random bytes. They become the device's secret. */
  random: (count: number) => Uint8Array;
  /** Without this, attachments must be passed as bytes. */
  files?: HostFiles;
  /** Only single sign-on needs this. */
  sha256?: (bytes: Uint8Array<ArrayBuffer>) => Promise<Uint8Array>;
  /**
   * Starts a native BLAKE2b hash with 32 bytes of output. With it, the SDK verifies the checksum of each file that it
   * uploads or downloads. Otherwise it relies on TLS, because its own implementation would block the app for seconds.
   */
  blake2b?: () => Hash;
}

const checkHost = object(
  { storage: object({ open: callback }), random: callback },
  { files: object({ size: callback, read: callback }), sha256: callback, blake2b: callback },
  { isExact: true },
);

let current: Host | undefined;

/** @internal */
export function setHost(given: Host): void {
  checkHost(given, 'useHost(): host');
  current = given;
}

// Returns one member of the host, or throws an error that says how to supply it.
/** @internal */
export function fromHost<Name extends keyof Host>(name: Name): NonNullable<Host[Name]> {
  const member = current?.[name];
  if (member) return member;
  throw new ChasquiError(
    'FAILED_PRECONDITION',
    `the app has supplied no "${name}": pass it to useHost() of @chasqui/client/native first`,
  );
}

/** @internal */
export function hostHash(): Hash | undefined {
  return current?.blake2b?.();
}

function checked(name: string, count: number, bytes: unknown): Uint8Array {
  if (ArrayBuffer.isView(bytes) && bytes.byteLength === count)
    return new Uint8Array(bytes.buffer, bytes.byteOffset, count);
  const expected = `${name}() must return a Uint8Array of ${String(count)} bytes`;
  throw new ChasquiError('INVALID_ARGUMENT', `useHost(): ${expected}, but its result is of type ${typeName(bytes)}`);
}

/** @internal */
export function hostRandom(count: number): Uint8Array {
  return checked('random', count, fromHost('random')(count));
}

/** @internal */
export async function hostSha256(text: string): Promise<Uint8Array> {
  return checked('sha256', 32, await fromHost('sha256')(new TextEncoder().encode(text)));
}
