// The one source of an attachment's bytes: the outbox, the cache or the server, in that order.
import type { Message, SharedFile } from '@chasqui/client';

import { entryOf } from '../composer/outbox.js';
import { isRefusal } from '../reason.js';
import { decodeImage } from './canvas.js';
import { attachmentsIn, kindOf } from './kinds.js';
import { cachedBytesMax, cacheKeyOf, originalOf, preparedFile, readAndStore, readStored } from './local_files.js';
import { mediaTexts } from './texts.js';

export interface Wanted {
  isSmall?: boolean; // A photo's rendition is enough.
  downloadBytesMax?: number;
}

// Says that the device lacks the file, and that it is larger than the caller wanted to download.
export class TooLargeToDownload extends Error {}

const renditionBytesMax = 500_000;
const downloads = new Map<string, Promise<Blob | undefined>>(); // in flight, by cache key

// Returns the contents of a file, or a newly signed link if it is large and not on this device.
export async function loadFile(message: Message, index: number, wanted: Wanted = {}): Promise<Blob | string> {
  const located = await locate(message, index);
  if ('data' in located) return (wanted.isSmall ? located.rendition : undefined) ?? located.data;
  const { holder, file } = located;
  const { downloadBytesMax = Infinity } = wanted;
  const rendition = wanted.isSmall ? usableRendition(file) : undefined;
  const stored = (rendition && (await readStored(holder, rendition))) ?? (await readStored(holder, file));
  if (stored) return stored;
  const small =
    rendition && rendition.sizeBytes <= downloadBytesMax && (await fetchOnce(holder, rendition, fetchRendition));
  if (small) return small;
  if (file.sizeBytes > downloadBytesMax) throw new TooLargeToDownload();
  return (file.sizeBytes <= cachedBytesMax && (await fetchOnce(holder, file, fetchBytes))) || file.url();
}

// Returns the bytes of a file in the outbox, or else the accepted message that has it.
export async function locate(
  message: Message,
  index: number,
): Promise<{ data: Blob; rendition?: Blob | undefined } | { holder: Message; file: SharedFile }> {
  const entry = entryOf(message);
  // A failed entry stays until the user discards it, and a renewed device can use its outboxSeq again.
  const { forwardOf, files } = entry && entry.failure === undefined ? entry : {};
  if (forwardOf && message.number === undefined) return locate(await originalOf(forwardOf), index);
  // The outbox deletes the file once it is in the cache.
  const unsent = files?.[index] && (await preparedFile(files[index]).catch(() => undefined));
  if (unsent) return unsent;
  if (message.number === undefined) throw new Error(mediaTexts().notUploaded);
  const find = (): SharedFile | undefined => attachmentsIn(message)[index]?.file;
  // If another tab has sent the message, only the server may know the file's ID.
  if (!find()?.id) await message.conversation.history({ before: message.number + 1, limit: 1, reactions: false });
  const file = find();
  if (!file?.id) throw new Error(mediaTexts().unavailable);
  return { holder: message, file };
}

// The sender chose the rendition's type and size.
function usableRendition({ rendition }: SharedFile): SharedFile | undefined {
  return rendition?.id && kindOf(rendition) === 'image' && rendition.sizeBytes <= renditionBytesMax
    ? rendition
    : undefined;
}

function fetchOnce(
  message: Message,
  file: SharedFile,
  fetch: (file: SharedFile) => Promise<Blob | undefined>,
): Promise<Blob | undefined> {
  const key = cacheKeyOf(message, file);
  const pending =
    downloads.get(key) ?? readAndStore(message, file, () => fetch(file)).finally(() => downloads.delete(key));
  downloads.set(key, pending);
  return pending;
}

async function fetchBytes(file: SharedFile): Promise<Blob> {
  return new Blob([(await file.bytes()) as Uint8Array<ArrayBuffer>], { type: file.type });
}

// Resolves to undefined if the original must be used. A bad line is no reason to try a larger file.
async function fetchRendition(rendition: SharedFile): Promise<Blob | undefined> {
  try {
    const data = await fetchBytes(rendition);
    return (await decodeImage(data)) && data;
  } catch (error) {
    if (isRefusal(error) && !['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'RESOURCE_EXHAUSTED'].includes(error.code))
      return undefined;
    throw error;
  }
}
