// Reads attachments through the functions that the app has supplied.
import { toHex } from '../base/bytes.js';
import { asError, ChasquiError } from '../base/error.js';
import { fromHost, hostRandom } from './host.js';
import { blobOfParts, lazyBlob } from './parts_blob.js';

export function fileNameOf(uri: string): string {
  const last = uri.slice(uri.lastIndexOf('/') + 1);
  try {
    return uri.includes('://') ? decodeURIComponent(last).replace(/^.*\//, '') : last;
  } catch {
    return last; // It has a percent sign of its own.
  }
}

export async function readHostFile(uri: string): Promise<Blob> {
  const files = fromHost('files');
  const attempt = async <Value>(call: () => Promise<Value>): Promise<Value> => {
    try {
      return await call();
    } catch (error) {
      throw new ChasquiError('NOT_FOUND', `cannot read ${uri} (${asError(error).message}): attach it again`);
    }
  };
  const size = await attempt(() => files.size(uri));
  // Expo reports a missing file as empty.
  if (!Number.isSafeInteger(size) || size <= 0)
    throw new ChasquiError('NOT_FOUND', `cannot read ${uri} (its size is ${String(size)}): attach it again`);
  return lazyBlob({ size, read: (from, to) => attempt(() => files.read(uri, from, to - from)) });
}

// A store copies each attachment, because a picker's files are temporary, and iOS moves them with every app update.
export function blobOfAttachment(file: Blob | string): Promise<Blob> {
  return typeof file === 'string' ? readHostFile(file) : Promise.resolve(blobOfParts([file]));
}

export function newFileReference(): string {
  return toHex(hostRandom(16));
}

export function missingCopyError(): ChasquiError {
  return new ChasquiError('NOT_FOUND', 'the store no longer has this file: attach it again');
}
