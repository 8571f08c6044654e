// Identifies attachments and decides how each is displayed.
import type { Message, SharedFile } from '@chasqui/client';

export interface Attachment {
  message: Message;
  index: number; // among the files of the message
  file: SharedFile;
}

// The protocol has no flag for recordings, so their name identifies them. Released clients translated the name.
const voiceNoteNames = /^(Voice message|Voice note|Mensaje de voz|Nota de voz|رسالة صوتية)\.\w+$/;

export function voiceNoteName(type: string): string {
  return `Voice message.${/^audio\/(\w+)/.exec(type)?.[1] ?? 'audio'}`;
}

export function isVoiceNote({ type, name }: Pick<SharedFile, 'type' | 'name'>): boolean {
  return type.startsWith('audio/') && voiceNoteNames.test(name);
}

export function kindOf({ type }: { type: string }): 'image' | 'audio' | 'video' | 'file' {
  if (/^image\/(jpeg|png|gif|webp|avif)$/.test(type)) return 'image';
  if (/^video\/(mp4|webm|quicktime|x-m4v|x-matroska)$/.test(type)) return 'video';
  return type.startsWith('audio/') ? 'audio' : 'file';
}

// Only some browsers decode HEIC. Those convert it before sending.
export function isHeic({ type }: { type: string }): boolean {
  return /^image\/hei[cf]$/.test(type);
}

// Returns no attachments once the message is deleted, expired or hidden.
export function attachmentsIn(message: Message): Attachment[] {
  const { content, conversation, number } = message;
  if (content.kind !== 'files' || (number !== undefined && conversation.isHidden(number))) return [];
  return content.files.map((file, index) => ({ message, index, file }));
}

// True for every image and video, even in a format that the browser cannot display.
export function isVisual({ file }: Attachment): boolean {
  return /^(image|video)\//.test(file.type);
}
