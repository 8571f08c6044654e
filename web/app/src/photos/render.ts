// Renders a cropped photo. The result is encoded from the selected pixels only, so it cannot contain the rest of the
// photo, an embedded thumbnail or other metadata.
import {
  canvasScale,
  colorSpaceOf,
  createCanvas,
  decodeImage,
  encode,
  fitWithin,
  isCanvasReadable,
  scaled,
  type Frame,
  type Size,
} from '../media/canvas.js';
import { jpegName } from '../prepare_files.js';
import type { Area, Crop } from './crop.js';
import { photoTexts } from './texts.js';

export const draftQuality = 0.92; // It is high because sending may compress the photo again.

const blurCellsMax = 6; // along the longer side

export interface Photo extends Frame {
  file: File;
  colorSpace: PredefinedColorSpace;
}

export function requireCanvas(): void {
  if (!isCanvasReadable()) throw new Error(photoTexts().canvasBlocked);
}

export async function openPhoto(file: File): Promise<Photo> {
  const frame = await decodeImage(file);
  if (!frame) throw new Error(photoTexts().cannotEdit);
  return { ...frame, file, colorSpace: await colorSpaceOf(file) };
}

export function rotatedSize({ width, height }: Size, turns: number): Size {
  return turns % 2 === 0 ? { width, height } : { width: height, height: width };
}

// Returns the selection in whole pixels of the rotated photo.
function areaOf(photo: Size, crop: Crop): Size & { x: number; y: number } {
  const { width, height } = rotatedSize(photo, crop.turns);
  const x = Math.min(width - 1, Math.round(crop.left * width));
  const y = Math.min(height - 1, Math.round(crop.top * height));
  const [right, bottom] = [Math.round(crop.right * width), Math.round(crop.bottom * height)];
  return { x, y, width: Math.max(1, right - x), height: Math.max(1, bottom - y) };
}

// Fills the canvas with the selection.
export function drawCrop(context: CanvasRenderingContext2D, photo: Frame, crop: Crop): void {
  const whole = rotatedSize(photo, crop.turns);
  const area = areaOf(photo, crop);
  context.imageSmoothingQuality = 'high';
  context.scale(context.canvas.width / area.width, context.canvas.height / area.height);
  context.translate(whole.width / 2 - area.x, whole.height / 2 - area.y);
  context.rotate((-crop.turns * Math.PI) / 2);
  context.drawImage(photo.image, -photo.width / 2, -photo.height / 2);
  context.resetTransform();
  const x = (part: number): number => ((part * whole.width - area.x) * context.canvas.width) / area.width;
  const y = (part: number): number => ((part * whole.height - area.y) * context.canvas.height) / area.height;
  for (const { left, top, right, bottom } of crop.blurs ?? [])
    pixelate(context, { left: x(left), top: y(top), right: x(right), bottom: y(bottom) });
}

// Replaces an area, given in pixels, with a few flat cells. Unlike a smooth blur, that cannot be computed back.
function pixelate(context: CanvasRenderingContext2D, { left, top, right, bottom }: Area): void {
  const { canvas } = context;
  const [x, y] = [Math.max(0, Math.floor(left)), Math.max(0, Math.floor(top))];
  const width = Math.min(canvas.width, Math.ceil(right)) - x;
  const height = Math.min(canvas.height, Math.ceil(bottom)) - y;
  if (width <= 0 || height <= 0) return;
  const size = fitWithin({ width, height }, blurCellsMax);
  const cells = createCanvas(size.width, size.height, 'srgb');
  cells.imageSmoothingQuality = 'high';
  cells.drawImage(canvas, x, y, width, height, 0, 0, size.width, size.height);
  context.clearRect(x, y, width, height);
  context.imageSmoothingEnabled = false;
  context.drawImage(cells.canvas, x, y, width, height);
  context.imageSmoothingEnabled = true;
}

// A PNG keeps its format, for sharp text and transparency. Every other format becomes a JPEG.
export function renderCrop(photo: Photo, crop: Crop): File {
  requireCanvas();
  const { file } = photo;
  const type = file.type === 'image/png' ? file.type : 'image/jpeg';
  const area = areaOf(photo, crop);
  const { width, height } = scaled(area, canvasScale(area));
  const context = createCanvas(width, height, photo.colorSpace);
  context.fillStyle = '#fff';
  if (type === 'image/jpeg') context.fillRect(0, 0, width, height);
  drawCrop(context, photo, crop);
  const name = type === file.type ? file.name : jpegName(file.name);
  return new File([encode(context.canvas, type, draftQuality)], name, { type });
}
