// Firefox records WebM files with a duration of zero, and then cannot seek in them. Without that header field, browsers
// measure the duration themselves.
const headerBytes = 128;
const zeroDuration = [0x44, 0x89, 0x88, 0, 0, 0, 0, 0, 0, 0, 0];
const padding = Uint8Array.of(0xec, 0x89, 0, 0, 0, 0, 0, 0, 0, 0, 0); // an EBML Void element of the same size

// Returns a copy for playback, or `data` itself if it needs no repair.
export async function makeSeekable(data: Blob): Promise<Blob> {
  if (!data.type.includes('/webm')) return data;
  const header = new Uint8Array(await data.slice(0, headerBytes).arrayBuffer());
  const offset = header.findIndex((_, start) => zeroDuration.every((byte, i) => header[start + i] === byte));
  if (offset < 0) return data;
  return new Blob([data.slice(0, offset), padding, data.slice(offset + padding.length)], { type: data.type });
}
