// Real photos, videos and recordings for the media tests, generated with ffmpeg and libvips.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export const location = '+12.3456-065.4321/';

// Runs a command that reads `input` from stdin and writes the file `name`. No argument may contain a space.
function generate(name: string, command: string, input?: Uint8Array): Buffer {
  const cwd = mkdtempSync(join(tmpdir(), 'chasqui-media-'));
  try {
    const [program = '', ...options] = command.split(' ');
    execFileSync(program, options, { cwd, input });
    return readFileSync(join(cwd, name));
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

function ffmpeg(extension: string, source: string, options: string): Buffer {
  return generate(`out.${extension}`, `ffmpeg -v error -f lavfi -i ${source} ${options} out.${extension}`);
}

// Hills under an evening sky.
function landscape(size: string, hue: number): string {
  const channel = (near: number, far: number, sun: number, sky: string): string =>
    `'if(gt(Y/H,0.8+0.06*sin(X/W*5)),${near},if(gt(Y/H,0.62+0.08*cos(X/W*9)),${far},` +
    `if(lt(hypot(X-W*0.7,Y-H*0.35),H/10),${sun},${sky})))'`;
  const colours =
    `r=${channel(24, 60, 255, '90+230*Y/H')}:` +
    `g=${channel(70, 110, 240, '150+60*Y/H')}:` +
    `b=${channel(66, 115, 200, '220-90*Y/H')}`;
  return `color=s=${size}:r=10:d=0.1,format=gbrp,geq=${colours},hue=h=${hue}`;
}

export function photo(size = '480x320', hue = 0): Buffer {
  return ffmpeg('jpg', landscape(size, hue), '-frames:v 1 -q:v 3');
}

// A photo of about 0.5 MB. It keeps its detail when it is scaled down, so its rendition is as large as any.
export function detailedPhoto(seed: number): Buffer {
  const blots = `color=gray:s=280x210,noise=all_seed=${seed}:alls=100,scale=2000:1500,hue=h=${seed * 40}`;
  return ffmpeg('jpg', blots, '-frames:v 1 -q:v 7');
}

// The video records `location`. It is padded to `kilobitsPerS`.
export function video(extension: 'mp4' | 'mov', seconds: number, kilobitsPerS = 300): Buffer {
  const rate = `-b:v ${kilobitsPerS}k -maxrate ${kilobitsPerS}k -bufsize ${kilobitsPerS}k -x264-params filler=1`;
  const format = `-pix_fmt yuv420p -preset ultrafast -g 10 -movflags +faststart -metadata location=${location}`;
  return ffmpeg(extension, `${landscape('320x180', 0)},loop=-1:1,setpts=N/10/TB`, `-t ${seconds} ${rate} ${format}`);
}

// Like a browser's recording, it has no duration in its header. `volume` is an expression of the time t.
export function recording(seconds: number, volume = 'abs(sin(t*0.9)*cos(t*0.37))'): Buffer {
  return ffmpeg('webm', `aevalsrc='sin(t*2000)*${volume}':s=8000:d=${seconds}`, '-c:a libopus -live 1');
}

// A Display P3 photo whose EXIF data holds `location` and a quarter turn. Upright, it is red above and blue below.
export function cameraPhoto(
  extension: 'jpg' | 'png' | 'webp' | 'avif' | 'heic' | 'tif',
  width: number,
  height: number,
): Buffer {
  const halves = `color=0xfa0000:s=${width / 2}x${height},pad=${width}:${height}:0:0:0x0000fa`;
  const plain = ffmpeg('jpg', halves, '-frames:v 1');
  const exif = Buffer.concat([
    Buffer.from('ffe10000457869660000' + '4d4d002a00000008', 'hex'), // APP1 and TIFF headers
    Buffer.from('0002' + '011200030000000100060000' + '882500040000000100000026' + '00000000', 'hex'), // rotation, GPS
    Buffer.from('0001' + '001200020000001300000038' + '00000000', 'hex'), // GPSMapDatum, which is text
    Buffer.from(`${location}\0`),
  ]);
  exif.writeUInt16BE(exif.length - 2, 2);
  const tagged = Buffer.concat([plain.subarray(0, 2), exif, plain.subarray(2)]);
  const profile = extension === 'avif' || extension === 'heic' ? '' : '[profile=p3]'; // libvips lacks the option
  return generate(`out.${extension}`, `vips copy stdin out.${extension}${profile}`, tagged);
}

// Returns the Display P3 colours near the top right and the bottom left of the upright image. Pure sRGB red, which
// results from a lost profile or a clipped gamut, is "sRGB red".
export function cornerColours(image: Uint8Array): string[] {
  const command =
    'vips thumbnail_source [descriptor=0] out.raw 16 --size force --import-profile srgb --export-profile p3';
  const pixels = generate('out.raw', command, image);
  return [2 * 16 + 13, 13 * 16 + 2].map((pixel) => {
    const [red = 0, green = 0, blue = 0] = pixels.subarray((pixel * pixels.length) / 256); // A PNG has 4 bands.
    if (green < 20 && red > 240 && blue < 20) return 'red';
    if (Math.hypot(red - 234, green - 51, blue - 35) < 15) return 'sRGB red';
    return green < 20 && blue > 230 && red < 20 ? 'blue' : `other: ${[red, green, blue].join()}`;
  });
}

// Returns the red, green and blue bytes of each pixel.
export function pixelsOf(image: Uint8Array): Buffer {
  return generate('out.raw', 'vips extract_band stdin out.raw 0 --n 3', image);
}

export function screenshot(size: string): Buffer {
  return ffmpeg('jpg', `color=white:s=${size},drawgrid=h=40`, '-frames:v 1');
}
