// Loads and saves the files of messages. Small media files are cached, so that they are available offline.
import type { Message, SharedFile } from '@chasqui/client';

import { texts } from './i18n.js';
import { cacheWriter, keyOf, legacyPrefix, readCached } from './media/cache.js';
import { cleanCacheFor, sweepSoon } from './media/cleanup.js';
import { attachmentsIn } from './media/kinds.js';
import { mediaTexts } from './media/texts.js';
import { tell } from './results/report.js';
import { session } from './session.js';
import { size } from './times.js';

const cachedBytesMax = 8_000_000; // of one file; larger files are streamed
const downloads = new Map<string, Promise<Blob>>(); // in flight, by cache key

session.subscribe((now) => {
  cleanCacheFor(now.state === 'in' ? now.account : undefined);
});

// What this page is sending is still at hand.
const own = new WeakMap<Message, (Blob | undefined)[]>();

export function rememberOwn(message: Message, files: Blob[]): void {
  own.set(message, files);
  message.on('change', () => {
    if (message.number !== undefined && attachmentsIn(message).length === 0) own.delete(message);
  });
}

// What goes on to others is shown as it is where it comes from, until it has come there.
const originals = new WeakMap<Message, Message>();

export function rememberOriginal(message: Message, original: Message): void {
  originals.set(message, original);
}

function holderOf(message: Message): Message {
  return message.number === undefined ? (originals.get(message) ?? message) : message;
}

// Returns the contents of a small file, or a newly signed link to a large one.
export async function loadFile(shown: Message, index: number): Promise<Blob | string> {
  const message = holderOf(shown);
  const local = own.get(message)?.[index];
  if (local) return local;
  const file = await fileOf(message, index);
  if (file.sizeBytes > cachedBytesMax) return file.url();
  const key = keyOf({ conversation: message.conversation.id, number: message.number ?? 0, fileId: file.id });
  const pending = downloads.get(key) ?? readOrDownload(key, file).finally(() => downloads.delete(key));
  downloads.set(key, pending);
  return pending;
}

// Of what another tab has sent, the server knows more than the message here.
async function fileOf(message: Message, index: number): Promise<SharedFile> {
  if (message.number === undefined) throw new Error(mediaTexts().notUploaded);
  const find = (): SharedFile | undefined => attachmentsIn(message)[index]?.file;
  if (!find()?.id) await message.conversation.history({ before: message.number + 1, limit: 1, reactions: false });
  const file = find();
  if (!file?.id) throw new Error(mediaTexts().unavailable);
  return file;
}

async function readOrDownload(key: string, file: SharedFile): Promise<Blob> {
  const write = cacheWriter();
  // The migration writes the new key before it erases the old one, so this order cannot miss both.
  const cached = (await readCached(legacyPrefix + file.id)) ?? (await readCached(key));
  if (cached) return cached;
  const data = new Blob([(await file.bytes()) as Uint8Array<ArrayBuffer>], { type: file.type });
  if (session.peek().state === 'in') await write(key, data);
  sweepSoon(); // The message may have been deleted meanwhile, or may expire soon.
  return data;
}

// Browsers do not reliably resume their own downloads, so the page fetches a file itself unless it is very large.
const bufferedBytesMax = 256_000_000;
const bufferKeptMs = 60_000; // for the browser to start saving it
const progressIntervalMs = 1_000;
const saving = new Set<string>(); // IDs of the files that are being fetched

export async function save(shown: Message, index: number, name: string): Promise<void> {
  const message = holderOf(shown);
  const file = own.get(message)?.[index] ? undefined : await fileOf(message, index);
  if (!file || file.sizeBytes <= cachedBytesMax) {
    saveAs(await loadFile(message, index), name);
  } else if (file.sizeBytes > bufferedBytesMax) {
    saveAs(await file.url({ downloadName: name }), name); // Browsers ignore `download` on a link to another node.
  } else if (!saving.has(file.id)) {
    saving.add(file.id);
    saveAs(await fetchWithProgress(file).finally(() => saving.delete(file.id)), name);
  }
}
function saveAs(source: Blob | string, name: string): void {
  const url = typeof source === 'string' ? source : URL.createObjectURL(source);
  download(url, name);
  setTimeout(() => {
    URL.revokeObjectURL(url);
  }, bufferKeptMs);
}
async function fetchWithProgress(file: SharedFile): Promise<Blob> {
  const chunks: Uint8Array<ArrayBuffer>[] = [];
  let doneBytes = 0;
  const showProgress = (): void => {
    tell(texts.value.downloading(size(doneBytes), size(file.sizeBytes)));
  };
  const timer = setInterval(showProgress, progressIntervalMs);
  try {
    for await (const chunk of file.stream()) {
      chunks.push(chunk as Uint8Array<ArrayBuffer>);
      doneBytes += chunk.length;
    }
  } finally {
    clearInterval(timer);
    tell('');
  }
  return new Blob(chunks, { type: 'application/octet-stream' });
}
export function download(address: string, name: string): void {
  const link = document.createElement('a');
  link.href = address;
  link.download = name;
  link.click();
}
