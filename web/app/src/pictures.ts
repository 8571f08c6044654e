// Files of messages as addresses for <img>, <audio> and <video>. Pictures and voice notes are kept, so that they are
// there offline.
import type { Message, SharedFile } from '@chasqui/client';

import { texts } from './i18n.js';
import { tell } from './place.js';
import { size } from './times.js';

const keptBytesMax = 8_000_000; // of one file; larger ones are asked for each time
const keptMax = 500;
const shown = new Map<string, Promise<string>>(); // by the file's id
const shownMax = 200;

// What this page is sending is still at hand.
const own = new WeakMap<Message, (Blob | undefined)[]>();
const ownUrls = new WeakMap<Blob, string>();

export function rememberOwn(message: Message, files: Blob[]): void {
  own.set(message, files);
}

// What goes on to others is shown as it is where it comes from, until it has come there.
const originals = new WeakMap<Message, Message>();

export function rememberOriginal(message: Message, original: Message): void {
  originals.set(message, original);
}

export async function addressOf(message: Message, place: number): Promise<string> {
  const original = originals.get(message);
  if (original && message.number === undefined) return addressOf(original, place);
  const mine = own.get(message)?.[place];
  if (mine) {
    const url = ownUrls.get(mine) ?? URL.createObjectURL(mine);
    ownUrls.set(mine, url);
    return url;
  }
  const file = await fileOf(message, place);
  if (file.sizeBytes > keptBytesMax) return file.url();
  let address = shown.get(file.id);
  if (!address) {
    address = load(file);
    shown.set(file.id, address);
    address.catch(() => shown.delete(file.id));
    if (shown.size > shownMax) forgetOldest();
  }
  return address;
}
function forgetOldest(): void {
  const [id, address] = [...shown][0] ?? [];
  if (id === undefined) return;
  shown.delete(id);
  address?.then(
    (url) => {
      URL.revokeObjectURL(url);
    },
    () => undefined,
  );
}

// Of what another tab has sent, the server knows more than the message here.
async function fileOf(message: Message, place: number): Promise<SharedFile> {
  const find = (): SharedFile | undefined => {
    const { content } = message;
    return content.kind === 'files' ? content.files[place] : undefined;
  };
  if (!find()?.id && message.number !== undefined)
    await message.conversation.history({ before: message.number + 1, limit: 1 });
  const file = find();
  if (!file?.id) throw new Error('This file has not been uploaded yet.');
  return file;
}

async function load(file: SharedFile): Promise<string> {
  const key = `/pictures/${file.id}`;
  const cache = await caches.open('pictures');
  let blob = await (await cache.match(key))?.blob();
  if (!blob) {
    blob = new Blob([(await file.bytes()) as Uint8Array<ArrayBuffer>], { type: file.type });
    await cache.put(key, new Response(blob)).catch(() => undefined); // no room: it is asked for again
    const keys = await cache.keys();
    await Promise.all(keys.slice(0, Math.max(0, keys.length - keptMax)).map((old) => cache.delete(old)));
  }
  return URL.createObjectURL(blob);
}

// Browsers do not reliably resume their own downloads, so the page fetches a file itself unless it is very large.
const bufferedBytesMax = 256_000_000;
const bufferKeptMs = 60_000; // for the browser to start saving it
const progressIntervalMs = 1_000;
const saving = new Set<string>(); // IDs of the files that are being fetched

export async function save(message: Message, place: number, name: string): Promise<void> {
  const isLocal = message.number === undefined || own.get(message)?.[place] !== undefined;
  const file = isLocal ? undefined : await fileOf(message, place);
  if (!file || file.sizeBytes <= keptBytesMax || file.sizeBytes > bufferedBytesMax) {
    download(await addressOf(message, place), name);
    return;
  }
  if (saving.has(file.id)) return;
  saving.add(file.id);
  const url = URL.createObjectURL(await fetchWithProgress(file).finally(() => saving.delete(file.id)));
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
