// Blobs and checksums, which a phone implements differently (NativeFiles in platform.ts).
import { platform } from '#platform';
import type { Core } from '../device/core.js';
import type { Hash } from '../platform.js';

export function blobOf(parts: (Blob | Uint8Array)[], type = ''): Blob {
  return platform.files?.blobOf(parts, type) ?? new Blob(parts as BlobPart[], { type });
}

// Undefined if this platform transfers files without a checksum.
export function fileHash(core: Core): Hash | undefined {
  return platform.files ? platform.files.hash() : core.hash();
}

// A direct upload is a single request with the whole file, which React Native would have to hold in memory.
export function canUploadDirectly(): boolean {
  return !platform.files;
}
