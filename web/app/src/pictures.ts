// Saves the files of messages, or passes them to another app.
import type { Message, SharedFile } from '@chasqui/client';

import { texts } from './i18n.js';
import { loadFile, locate } from './media/load.js';
import { cachedBytesMax } from './media/local_files.js';
import { mediaTexts } from './media/texts.js';
import { tell } from './results/report.js';
import { size } from './times.js';

// Browsers do not reliably resume their own downloads, so the page fetches a file itself unless it is very large.
const bufferedBytesMax = 256_000_000;
const bufferKeptMs = 60_000; // for the browser to start saving it
const progressIntervalMs = 1_000;
const saving = new Set<string>(); // IDs of the files that are being fetched

export async function save(message: Message, index: number, name: string): Promise<void> {
  const located = await locate(message, index);
  const file = 'file' in located ? located.file : undefined;
  if (!file || file.sizeBytes <= cachedBytesMax) {
    saveAs(await loadFile(message, index), name);
  } else if (file.sizeBytes > bufferedBytesMax) {
    saveAs(await file.url({ downloadName: name }), name); // Browsers ignore `download` on a link to another node.
  } else if (!saving.has(file.id)) {
    saving.add(file.id);
    saveAs(await fetchWithProgress(file).finally(() => saving.delete(file.id)), name);
  }
}

export function canShare({ name, type }: SharedFile): boolean {
  return 'canShare' in navigator && navigator.canShare({ files: [new File([], name, { type })] });
}

// Opens the system's share sheet. Browsers allow that only shortly after a click, so `loaded` should be at hand.
export async function share({ name, type }: SharedFile, loaded: { url: string; data?: Blob }): Promise<void> {
  const data = loaded.data ?? (await fetchLink(loaded.url));
  await navigator.share({ files: [new File([data], name, { type })] }).catch((error: unknown) => {
    if (!(error instanceof DOMException) || error.name !== 'AbortError') throw error; // The user has closed the sheet.
  });
}
async function fetchLink(url: string): Promise<Blob> {
  const response = await fetch(url);
  if (!response.ok) throw new Error(mediaTexts().unavailable);
  return response.blob();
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
