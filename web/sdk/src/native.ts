// @chasqui/client/native: sets the SDK up in React Native. See docs/using/react_native.md.
import { platform } from '#platform';
import { string } from './base/checks.js';
import { ChasquiError } from './base/error.js';
import { blobOf as blobOfParts } from './files/platform_files.js';
import { setHost, type Host } from './native/host.js';
import { bytes } from './signatures.js';

export type { Host, HostFiles, Storage } from './native/host.js';
export type { Hash } from './platform.js';
export { registerPush, unregisterPush, type PushRegistration } from './push/app_push.js';
export type { SqliteDatabase, SqlValue } from './storage/sqlite_connection.js';
export { memoryStorage } from './storage/store_memory.js';
export { sqliteStorage } from './storage/store_sqlite.js';

/** Supplies what the JavaScript engine lacks. Call it before you use `Account`. */
export function useHost(host: Host): void {
  if (!platform.files) {
    throw new ChasquiError(
      'FAILED_PRECONDITION',
      `useHost() has no effect on "${platform.name}": bundle with the export condition "react-native", as Metro does`,
    );
  }
  setHost(host);
}

/** Wraps bytes for the options that take only a `Blob`, such as a group's `picture`. Only the SDK can read it. */
export function blobOf(data: Uint8Array, type = ''): Blob {
  bytes(data, 'blobOf(): data');
  string(type, 'blobOf(): type');
  return blobOfParts([data], type);
}
