// Prepares every file that the user sends: removes location metadata, shrinks large photos, converts HEIC, and adds
// dimensions, duration, a thumbnail and a rendition.
import type { FileDetails } from '@chasqui/client';

import { loadClient } from './client.js';
import {
  avatarOf,
  canvasScale,
  colorSpaceOf,
  decodeImage,
  isCanvasReadable,
  scaled,
  supportsWideGamut,
  thumbnailOf,
  toJpeg,
  type Frame,
} from './media/canvas.js';
import { isHeic, kindOf } from './media/kinds.js';
import { probe, seek } from './media/probe.js';
import { renditionOf } from './media/rendition.js';
import { serialRunner } from './media/serial.js';
import { mediaTexts } from './media/texts.js';
import { size } from './times.js';

const photoSideMax = 2_560; // pixels
const shortSideMin = 1_440; // This takes precedence, so that a long screenshot or a panorama stays legible.
const photoBytesMax = 2_000_000; // Larger photos are compressed again.
const photoQuality = 0.86;
const messagePreviewBytesMax = 32_768;
const smallPreviewBytesMax = 3_200; // Ten of these fit into a message.
const largePreviewBytesMax = 16_000;
const durationMsMax = 2 ** 32 - 1;

export interface PreparedFile extends FileDetails {
  data: Blob;
  name: string;
  mayRevealLocation: boolean; // The metadata could not be removed: warn the user before sending.
  largePreview?: Uint8Array; // replaces `preview` if the message has room
}

interface Cleaned {
  data: Blob;
  type: string;
  mayRevealLocation: boolean;
}

const results = new WeakMap<Blob, { isFullSize: boolean; result: Promise<PreparedFile> }>();
const inTurn = serialRunner();

// Never rejects. Repeated calls for the same File and size share one result.
export function prepare(file: File, { isFullSize = false } = {}): Promise<PreparedFile> {
  const known = results.get(file);
  const result = known?.isFullSize === isFullSize ? known.result : inTurn(() => prepareOnce(file, isFullSize));
  results.set(file, { isFullSize, result });
  return result;
}

// Returns the `files` option of send(), with the best thumbnails that fit into one message.
export function attachmentsOf(files: PreparedFile[]): (FileDetails & { data: Blob })[] {
  let freeBytes = files.reduce((free, { preview }) => free - (preview?.length ?? 0), messagePreviewBytesMax);
  return files.map(({ data, name, type, width, height, durationMs, rendition, preview, largePreview = preview }) => {
    const extraBytes = (largePreview?.length ?? 0) - (preview?.length ?? 0);
    const fits = extraBytes <= freeBytes;
    if (fits) freeBytes -= extraBytes;
    return { data, name, type, width, height, durationMs, rendition, preview: fits ? largePreview : preview };
  });
}

// Returns a profile or group photo of at most `bytesMax` bytes. Rejects if its metadata cannot be removed.
export async function prepareFace(file: Blob, bytesMax: number): Promise<Blob> {
  const frame = await decodeImage(file);
  if (!frame) throw new Error(mediaTexts().notAnImage);
  const avatar = avatarOf(frame);
  if (avatar) return avatar;
  const { data, type, mayRevealLocation } = await clean(file);
  if (mayRevealLocation || data.size > bytesMax || !/^image\/(jpeg|png|webp)$/.test(type))
    throw new Error(mediaTexts().cannotResize(size(bytesMax)));
  return data;
}

async function prepareOnce(file: File, isFullSize: boolean): Promise<PreparedFile> {
  const cleaned = await clean(file);
  const details = await describe(cleaned, isFullSize).catch(() => undefined); // A thumbnail is optional.
  const name = file.name || 'file';
  const isConverted = details?.type !== undefined && details.type !== cleaned.type;
  return { ...cleaned, type: cleaned.type || undefined, name: isConverted ? jpegName(name) : name, ...details };
}

export function jpegName(name: string): string {
  return `${name.replace(/\.\w+$/, '')}.jpg`;
}

async function clean(file: Blob): Promise<Cleaned> {
  try {
    const { data, type, status } = await (await loadClient()).stripMetadata(file);
    // Audio shares its containers with video, and documents share theirs with archives.
    const isDetected = (file.type.startsWith('audio/') ? /^(image|audio)\// : /^(image|audio|video)\//).test(type);
    return { data, type: isDetected ? type : file.type || type, mayRevealLocation: status === 'unsupported' };
  } catch {
    results.delete(file); // The module may load on the next attempt.
    return { data: file, type: file.type, mayRevealLocation: file.type !== 'text/plain' };
  }
}

async function describe(file: Cleaned, isFullSize: boolean): Promise<Partial<PreparedFile> | undefined> {
  const kind = isHeic(file) ? 'image' : kindOf(file);
  if (kind === 'file') return undefined;
  return kind === 'image' ? describeImage(file, isFullSize) : probe(file.data, describeRecording);
}

async function describeImage(file: Cleaned, isFullSize: boolean): Promise<Partial<PreparedFile>> {
  const frame = await decodeImage(file.data);
  if (!frame) return {};
  const { width, height } = frame;
  if (!isCanvasReadable()) return { width, height };
  const preview = await thumbnailOf(frame, 40, smallPreviewBytesMax);
  const colorSpace = await colorSpaceOf(file.data);
  const redrawn = redraw(file, frame, isFullSize, colorSpace);
  const { data, type } = redrawn ?? file;
  const rendition = await renditionOf(frame, data, type, colorSpace).catch(() => undefined);
  return { width, height, preview, rendition, ...redrawn };
}

// Returns the photo as a new JPEG, or undefined if it is sent as it is.
function redraw(
  file: Cleaned,
  frame: Frame,
  isFullSize: boolean,
  colorSpace: PredefinedColorSpace,
): (Cleaned & { width: number; height: number }) | undefined {
  if (file.type !== 'image/jpeg' && !isHeic(file)) return undefined;
  const { width, height } = frame;
  const usualScale = Math.max(photoSideMax / Math.max(width, height), shortSideMin / Math.min(width, height));
  const scale = isFullSize ? 1 : Math.min(1, usualScale);
  const isTooLarge = !isFullSize && (scale < 1 || file.data.size > photoBytesMax);
  const canRedrawFaithfully = scale <= canvasScale(frame) && (colorSpace === 'srgb' || supportsWideGamut());
  // Redrawing also removes the metadata that clean() could not, which matters more than size and colour.
  if (!file.mayRevealLocation && !isHeic(file) && !(isTooLarge && canRedrawFaithfully)) return undefined;
  const dimensions = scaled(frame, Math.min(scale, canvasScale(frame)));
  const data = toJpeg(frame, dimensions, photoQuality, colorSpace);
  return { ...dimensions, data, type: 'image/jpeg', mayRevealLocation: false };
}

async function describeRecording(player: HTMLVideoElement): Promise<Partial<PreparedFile>> {
  const { videoWidth: width, videoHeight: height } = player;
  const durationMs = Math.round(player.duration * 1_000);
  const details = { width, height, durationMs: durationMs <= durationMsMax ? durationMs : 0 };
  if (width === 0 || !isCanvasReadable()) return details;
  await seek(player, Math.min(1, player.duration / 2)); // The first frame is often black.
  const frame = { image: player, width, height };
  const preview = await thumbnailOf(frame, 160, smallPreviewBytesMax);
  return { ...details, preview, largePreview: await thumbnailOf(frame, 480, largePreviewBytesMax) };
}
