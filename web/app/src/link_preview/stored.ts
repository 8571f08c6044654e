// A link preview as JSON, for drafts and outbox entries.
import type { LinkPreview } from '@chasqui/client';

export interface StoredPreview {
  url: string;
  // Absent if the user wants no preview of this link. The image is in base64.
  card?: { title: string; description?: string | undefined; image?: string | undefined };
}

// The image must already have the size for a message.
export function toStored({ url, title, description, image }: LinkPreview): StoredPreview {
  return { url, card: { title, description, image: image && btoa(String.fromCharCode(...image)) } };
}

export function fromStored(stored: StoredPreview | undefined): LinkPreview | undefined {
  if (!stored?.card) return undefined;
  const { image, ...rest } = stored.card;
  const bytes = image ? Uint8Array.from(atob(image), (character) => character.charCodeAt(0)) : undefined;
  return { url: stored.url, ...rest, image: bytes };
}
