// Lets the browser save text that the page has produced as a file.
import { download } from './pictures.js';

const downloadMs = 60_000; // The browser has begun to read the file by then.

export function saveText(parts: string[], name: string, type = 'text/plain'): void {
  const address = URL.createObjectURL(new Blob(parts, { type }));
  download(address, name);
  setTimeout(() => URL.revokeObjectURL(address), downloadMs);
}
