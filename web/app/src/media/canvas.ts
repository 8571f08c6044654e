// Resizes images and video frames. The results are upright and carry none of the original's metadata.
export interface Size {
  width: number;
  height: number;
}
export interface Frame extends Size {
  image: CanvasImageSource;
}

const canvasPixelsMax = 16_700_000; // Safari on iOS refuses more than 4,096 × 4,096.
const canvasSideMax = 16_384;
const noiseMax = 8; // Some browsers add invisible noise to each channel, which is harmless.

export function createCanvas(
  width: number,
  height: number,
  colorSpace: PredefinedColorSpace,
): CanvasRenderingContext2D {
  const canvas = Object.assign(document.createElement('canvas'), { width, height });
  const context = canvas.getContext('2d', { colorSpace });
  if (!context) throw new Error(`Cannot create a canvas of ${String(width)} × ${String(height)} pixels.`);
  return context;
}

// Returns false if the browser blocks reading a canvas, or returns made-up pixels as Firefox does with
// privacy.resistFingerprinting. The user can change this permission at any time.
export function isCanvasReadable(): boolean {
  try {
    const context = createCanvas(8, 8, 'srgb');
    const pattern = Uint8ClampedArray.from({ length: 256 }, (_, i) => (i % 4 === 3 ? 255 : (i * 37) % 256));
    context.putImageData(new ImageData(pattern, 8), 0, 0);
    return context.getImageData(0, 0, 8, 8).data.every((value, i) => Math.abs(value - (pattern[i] ?? 0)) <= noiseMax);
  } catch {
    return false;
  }
}

export function supportsWideGamut(): boolean {
  return createCanvas(1, 1, 'display-p3').getImageData(0, 0, 1, 1).colorSpace === 'display-p3';
}

// Returns the colour space in which to redraw an image. An sRGB canvas would clip the colours of a wide-gamut photo.
export async function colorSpaceOf(data: Blob): Promise<PredefinedColorSpace> {
  const start = await data.slice(0, 262_144).text();
  const profileTags = ['ICC_PROFILE\0', 'iCCP', 'ICCP', 'colrprof']; // JPEG, PNG, WebP and AVIF
  return profileTags.some((tag) => start.includes(tag)) ? 'display-p3' : 'srgb';
}

// Decodes an image with its EXIF orientation applied. Returns undefined if the browser cannot decode it.
export async function decodeImage(data: Blob): Promise<Frame | undefined> {
  const image = new Image();
  const isLoaded = await new Promise((resolve) => {
    image.onload = image.onerror = () => {
      resolve(image.naturalWidth > 0);
    };
    image.src = URL.createObjectURL(data);
  });
  URL.revokeObjectURL(image.src);
  return isLoaded ? { image, width: image.naturalWidth, height: image.naturalHeight } : undefined;
}

// Returns the largest scale, up to 1, at which an image fits on a canvas.
export function canvasScale({ width, height }: Size): number {
  return Math.min(1, canvasSideMax / Math.max(width, height), Math.sqrt(canvasPixelsMax / (width * height)));
}

export function fitWithin(size: Size, sideMax: number): Size {
  return scaled(size, Math.min(1, sideMax / Math.max(size.width, size.height)));
}

export function scaled({ width, height }: Size, scale: number): Size {
  return { width: Math.max(1, Math.round(width * scale)), height: Math.max(1, Math.round(height * scale)) };
}

// Scales `frame` to cover the given size, and crops it around its centre. Check isCanvasReadable() first.
export function toJpeg(
  frame: Frame,
  { width, height }: Size,
  quality: number,
  colorSpace: PredefinedColorSpace = 'srgb',
): Blob {
  const context = createCanvas(width, height, colorSpace);
  const scale = Math.max(width / frame.width, height / frame.height);
  const [drawnWidth, drawnHeight] = [frame.width * scale, frame.height * scale];
  context.fillStyle = '#fff';
  context.fillRect(0, 0, width, height);
  context.imageSmoothingQuality = 'high';
  context.drawImage(frame.image, (width - drawnWidth) / 2, (height - drawnHeight) / 2, drawnWidth, drawnHeight);
  return encode(context.canvas, 'image/jpeg', quality);
}

// Encodes the canvas and empties it, because Safari limits the memory of all canvases and frees them late.
export function encode(canvas: HTMLCanvasElement, type: `image/${'jpeg' | 'png' | 'webp'}`, quality: number): Blob {
  const { width, height } = canvas;
  // toBlob() waits for idle time, which can delay a message by seconds on a busy device.
  const encoded = atob(canvas.toDataURL(type, quality).split(',')[1] ?? '');
  canvas.width = canvas.height = 1;
  if (!encoded) throw new Error(`Cannot encode an image of ${String(width)} × ${String(height)} pixels.`);
  return new Blob([new Uint8Array(encoded.length).map((_, i) => encoded.charCodeAt(i))], { type });
}

// Returns the largest thumbnail that fits both limits.
export async function thumbnailOf(frame: Frame, sideMax: number, bytesMax: number): Promise<Uint8Array | undefined> {
  for (let side = sideMax; side >= 16; side *= 0.7) {
    const thumbnail = toJpeg(frame, fitWithin(frame, side), 0.6);
    if (thumbnail.size <= bytesMax) return new Uint8Array(await thumbnail.arrayBuffer());
  }
  return undefined;
}

// Returns a small square, or undefined if the browser cannot produce one.
export function avatarOf(frame: Frame): Blob | undefined {
  return isCanvasReadable() ? toJpeg(frame, { width: 192, height: 192 }, 0.8) : undefined;
}
