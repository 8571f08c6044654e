// Makes the small version of a photo that bubbles and galleries show.
import { createCanvas, encode, scaled, type Frame } from './canvas.js';

const pixelsMax = 400_000; // about twice the width of a bubble
const pixelsMin = 40_000;
const bytesMax = 56_000;
const originalBytesMin = 64_000; // A smaller photo needs none.
const quality = 0.72;

// A still rendition would hide the animation.
async function isAnimated(data: Blob, type: string): Promise<boolean> {
  const marker = { 'image/gif': '', 'image/png': 'acTL', 'image/webp': 'ANIM', 'image/avif': 'avis' }[type];
  return marker !== undefined && (await data.slice(0, 4_096).text()).includes(marker);
}

// `frame` shows `data`. Check isCanvasReadable() first.
export async function renditionOf(
  frame: Frame,
  data: Blob,
  type: string,
  colorSpace: PredefinedColorSpace,
): Promise<Blob | undefined> {
  if (data.size < originalBytesMin || (await isAnimated(data, type))) return undefined;
  const area = frame.width * frame.height;
  for (let pixels = Math.min(area, pixelsMax); pixels >= pixelsMin;) {
    const { width, height } = scaled(frame, Math.sqrt(pixels / area));
    const context = createCanvas(width, height, colorSpace);
    context.imageSmoothingQuality = 'high';
    context.drawImage(frame.image, 0, 0, width, height);
    const rendition = encode(context.canvas, formatFor(context), quality);
    if (rendition.size <= bytesMax) return rendition;
    pixels *= Math.min(0.8, bytesMax / rendition.size);
  }
  return undefined;
}

// Every supported browser displays WebP, but Safari cannot encode it.
function formatFor(context: CanvasRenderingContext2D): 'image/webp' | 'image/png' | 'image/jpeg' {
  if (createCanvas(1, 1, 'srgb').canvas.toDataURL('image/webp').startsWith('data:image/webp')) return 'image/webp';
  const { data } = context.getImageData(0, 0, context.canvas.width, context.canvas.height);
  return data.some((value, i) => i % 4 === 3 && value < 250) ? 'image/png' : 'image/jpeg';
}
