// Files on their way into a message. Photographs are drawn anew: smaller, upright, and without what the camera wrote
// into them about place and time. Everything else goes as it is.
import type { FileDetails } from '@chasqui/client';

const sideMax = 2_560; // pixels
const previewSide = 40;
const quality = 0.86;

async function drawn(picture: ImageBitmap, side: number, sharpness: number): Promise<Blob> {
  const scale = Math.min(1, side / Math.max(picture.width, picture.height));
  const canvas = new OffscreenCanvas(
    Math.max(1, Math.round(picture.width * scale)),
    Math.max(1, Math.round(picture.height * scale)),
  );
  const paper = canvas.getContext('2d');
  if (!paper) throw new Error('This browser cannot resize images: canvas is not available.');
  paper.fillStyle = '#fff';
  paper.fillRect(0, 0, canvas.width, canvas.height);
  paper.drawImage(picture, 0, 0, canvas.width, canvas.height);
  return canvas.convertToBlob({ type: 'image/jpeg', quality: sharpness });
}

export async function prepare(file: File): Promise<FileDetails & { data: Blob }> {
  const plain = { data: file, name: file.name || 'file', ...(file.type ? { type: file.type } : {}) };
  if (!file.type.startsWith('image/') || file.type === 'image/svg+xml') return plain;
  try {
    const picture = await createImageBitmap(file, { imageOrientation: 'from-image' });
    const preview = new Uint8Array(await (await drawn(picture, previewSide, 0.5)).arrayBuffer());
    const isPhotograph = file.type === 'image/jpeg';
    const data = isPhotograph ? await drawn(picture, sideMax, quality) : file;
    const scale = isPhotograph ? Math.min(1, sideMax / Math.max(picture.width, picture.height)) : 1;
    const [width, height] = [Math.round(picture.width * scale), Math.round(picture.height * scale)];
    picture.close();
    return { ...plain, data, width, height, ...(preview.length < 3_000 ? { preview } : {}) };
  } catch {
    return plain; // no picture that this browser knows
  }
}

// A small square, for a profile or a group.
export async function prepareFace(file: Blob): Promise<Blob> {
  const whole = await createImageBitmap(file, { imageOrientation: 'from-image' });
  const side = Math.min(whole.width, whole.height);
  const middle = await createImageBitmap(whole, (whole.width - side) / 2, (whole.height - side) / 2, side, side);
  return drawn(middle, 192, 0.8);
}
