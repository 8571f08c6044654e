// The bytes that this device has of a message's files. They are in the outbox until the server accepts the message, and
// then in the cache, like those of a received message.
import type { Message, SharedFile } from '@chasqui/client';

import { readFile, type DraftFile } from '../composer/files.js';
import { texts } from '../i18n.js';
import { findMessage, isErased } from '../message_lookup.js';
import { prepare, type PreparedFile } from '../prepare_files.js';
import { account, session } from '../session.js';
import { cacheWriter, keyOf, legacyPrefix, readCached } from './cache.js';
import { cleanCacheFor, sweepSoon } from './cleanup.js';
import { attachmentsIn } from './kinds.js';

export const cachedBytesMax = 8_000_000; // of one file; larger files are streamed

// A restore can give the number of the original to another message, so its time identifies it too.
export interface ForwardOf {
  conversation: string;
  number: number;
  timeMs: number;
}

session.subscribe((now) => {
  cleanCacheFor(now.state === 'in' ? now.account : undefined);
});

// Returns a file as it is sent.
export async function preparedFile(file: DraftFile): Promise<PreparedFile> {
  const { name, type, durationMs } = file;
  const data = await readFile(file);
  return durationMs === undefined ? prepare(data, file) : { data, name, type, durationMs, mayRevealLocation: false };
}

export async function originalOf({ conversation, number, timeMs }: ForwardOf): Promise<Message> {
  const message = await findMessage(await account().conversation(conversation), number);
  if (message?.time.getTime() !== timeMs || isErased(message)) throw new Error(texts.value.messageUnavailable);
  return message;
}

export function cacheKeyOf({ conversation, number = 0 }: Message, file: SharedFile): string {
  return keyOf({ conversation: conversation.id, number, fileId: file.id });
}

export async function readStored(message: Message, file: SharedFile): Promise<Blob | undefined> {
  // The migration writes the new key before it erases the old one, so this order cannot miss both.
  return (await readCached(legacyPrefix + file.id)) ?? readCached(cacheKeyOf(message, file));
}

// Stores what `read` returns, unless the user logs out meanwhile.
export async function readAndStore<Data extends Blob | undefined>(
  message: Message,
  file: SharedFile,
  read: () => Promise<Data>,
): Promise<Data> {
  const write = cacheWriter();
  const data = await read();
  if (data?.size !== file.sizeBytes || session.peek().state !== 'in') return data;
  await write(cacheKeyOf(message, file), data.slice(0, data.size, file.type));
  sweepSoon(); // The message may have been deleted meanwhile, or may expire soon.
  return data;
}

// Moves the files of an accepted message to the cache. Never rejects, because they can also be downloaded.
export async function storeSent(
  message: Message,
  { files, forwardOf }: { files: DraftFile[]; forwardOf?: ForwardOf },
): Promise<void> {
  const store = async (file: SharedFile, index: number, isRendition: boolean): Promise<Blob | undefined> =>
    readAndStore(message, file, async () => {
      if (forwardOf) return readStored(await originalOf(forwardOf), file);
      const prepared = files[index] && (await preparedFile(files[index]));
      return isRendition ? prepared?.rendition : prepared?.data;
    });
  for (const { file, index } of attachmentsIn(message)) {
    if (file.sizeBytes <= cachedBytesMax) await store(file, index, false).catch(() => undefined);
    if (file.rendition) await store(file.rendition, index, true).catch(() => undefined);
  }
}
