// Decides which link of a text gets a preview, and whether a preview may be displayed.
import { webLinks } from '../links.js';
import type { StoredPreview } from './stored.js';

const urlBytesMax = 2_048;
const textBytesMax = 40 * 1024; // a text and its preview share the size limit of a message

const bytesOf = (text: string): number => new TextEncoder().encode(text).length;

function parseUrl(link: string): URL | undefined {
  try {
    return new URL(link);
  } catch {
    return undefined;
  }
}

// Returns the first link that was typed with its scheme, so that a file name such as setup.py is never fetched. Links
// with a password are skipped, and so are links to this server, which can be invitations or logins.
export function linkToPreview(text: string, ownOrigin: string): string | undefined {
  if (!text.includes('://') || bytesOf(text) > textBytesMax) return undefined;
  return webLinks(text, { needsScheme: true }).find((link) => {
    const url = parseUrl(link);
    const isPublic = url && url.origin !== ownOrigin && !url.username && !url.password;
    return isPublic && bytesOf(link) <= urlBytesMax;
  });
}

// The sender controls a preview, so it counts only if its URL is one whole link of the text.
export function previewFor<Preview extends { url: string }>(
  text: string,
  preview: Preview | undefined,
): Preview | undefined {
  return preview && parseUrl(preview.url) && webLinks(text, { needsScheme: true }).includes(preview.url)
    ? preview
    : undefined;
}

export function previewToSend(text: string, preview: StoredPreview | undefined): StoredPreview | undefined {
  return preview && bytesOf(text) <= textBytesMax ? previewFor(text, preview) : undefined;
}
