// Files as an application gives them, on their way into a message.
import { platform } from '#platform';
import { ChasquiError } from '../base/error.js';
import type { Attached } from '../device/news.js';
import { blobOf } from './platform_files.js';

export interface FileDetails {
  /** The content, in Node.js a path, or in React Native a URI. */
  data: Blob | Uint8Array | string;
  name?: string;
  /** The MIME type, such as `image/jpeg`. */
  type?: string;
  /** In pixels, like `height`. */
  width?: number;
  height?: number;
  durationMs?: number;
  /** A thumbnail. The thumbnails of one message may total 32 KiB. */
  preview?: Uint8Array;
  /**
   * A smaller version of a photo, which clients show in the chat instead of downloading the original. It does not count
   * as a file. If the server refuses it, the message is sent without it.
   */
  rendition?: Blob | undefined;
}
/**
 * An attachment. The SDK keeps a copy of a `File`, `Blob` or `Uint8Array` in its store until the message is accepted. A
 * string is a path in Node.js: do not modify or delete that file until then.
 * In React Native it is a URI, and the file is copied.
 */
export type FileToSend = Blob | Uint8Array | string | FileDetails;

const types: Record<string, string> = {
  jpg: 'image/jpeg',
  jpeg: 'image/jpeg',
  png: 'image/png',
  gif: 'image/gif',
  webp: 'image/webp',
  avif: 'image/avif',
  heic: 'image/heic',
  mp4: 'video/mp4',
  mov: 'video/quicktime',
  webm: 'video/webm',
  mp3: 'audio/mpeg',
  ogg: 'audio/ogg',
  opus: 'audio/ogg',
  m4a: 'audio/mp4',
  wav: 'audio/wav',
  pdf: 'application/pdf',
  txt: 'text/plain',
};

function isDetails(file: FileToSend): file is FileDetails {
  return typeof file === 'object' && 'data' in file;
}

export function attach(given: FileToSend): Attached {
  const details: FileDetails = isDetails(given) ? given : { data: given };
  const { data } = details;
  if (typeof data === 'string' && !platform.readFile) {
    throw new ChasquiError('INVALID_ARGUMENT', 'file paths are not supported in a browser: pass a File or a Blob');
  }
  const own =
    typeof data === 'string'
      ? (platform.files?.nameOf(data) ?? data.replace(/^.*[\\/]/, ''))
      : typeof File !== 'undefined' && data instanceof File
        ? data.name
        : '';
  const name = details.name ?? (own || 'file');
  const extension = name.slice(name.lastIndexOf('.') + 1).toLowerCase();
  const guess = (Object.hasOwn(types, extension) && types[extension]) || 'application/octet-stream';
  return {
    file: ArrayBuffer.isView(data) ? blobOf([data]) : data,
    name,
    type: details.type ?? ((typeof data === 'object' && 'type' in data && data.type) || guess),
    width: Math.round(details.width ?? 0),
    height: Math.round(details.height ?? 0),
    durationMs: Math.round(details.durationMs ?? 0),
    preview: details.preview ?? new Uint8Array(),
    rendition: details.rendition ?? undefined,
  };
}
