// Finds the next or previous photo of a conversation.
import type { Message } from '@chasqui/client';

import { walkHistory, type Direction } from './history.js';
import { attachmentsIn, kindOf, type Attachment } from './kinds.js';

export type Position = Pick<Attachment, 'message' | 'index'>;

export function photosIn(message: Message, direction: Direction = 1): Attachment[] {
  const photos = attachmentsIn(message).filter(({ file }) => kindOf(file) === 'image');
  return direction > 0 ? photos : photos.reverse();
}

export async function neighbourOf({ message, index }: Position, direction: Direction): Promise<Position | undefined> {
  const sibling = photosIn(message, direction).find((photo) => Math.sign(photo.index - index) === direction);
  if (sibling) return sibling;
  for await (const other of walkHistory(message.conversation, direction, message.number)) {
    const [photo] = photosIn(other, direction);
    if (photo) return photo;
  }
  return undefined;
}
