// Removes location and camera metadata from attachments, for the `stripMetadata` option of send().
import { platform } from '#platform';
import { ChasquiError } from '../base/error.js';
import { stripMetadata as strip, type StrippedFile } from './metadata.js';
import type { Attached } from '../device/news.js';
import { blobOf } from './platform_files.js';
import { blob } from '../signatures.js';

/**
 * Removes EXIF and location metadata without re-encoding, and keeps the colour profile and the orientation. If the
 * status is `unsupported`, the result may still contain a location.
 */
export async function stripMetadata(data: Blob): Promise<StrippedFile> {
  blob(data, 'stripMetadata(): data');
  return strip(data);
}

// Cleans the files and their thumbnails. Rejects with FAILED_PRECONDITION if one of them cannot be cleaned.
export async function stripFiles(files: Attached[]): Promise<Attached[]> {
  const stripped: Attached[] = [];
  for (const attached of files) {
    const { file, name } = attached;
    const data = typeof file === 'string' ? await platform.readFile?.(file) : file;
    if (!data) throw new ChasquiError('INVALID_ARGUMENT', 'file paths are not supported in a browser: pass a Blob');
    let { preview } = attached;
    if (preview.length > 0) {
      const thumbnail = await clean(blobOf([preview]), `the thumbnail of ${name}`);
      preview = new Uint8Array(await thumbnail.arrayBuffer());
    }
    const rendition = attached.rendition && (await clean(attached.rendition, `the rendition of ${name}`));
    stripped.push({ ...attached, file: await clean(data, name), preview, rendition });
  }
  return stripped;
}

async function clean(original: Blob, name: string): Promise<Blob> {
  const { data, status, reason } = await strip(original);
  if (status !== 'unsupported') return data;
  const message = `cannot remove the metadata of ${name} (${reason}): convert it, or send it without stripMetadata`;
  throw new ChasquiError('FAILED_PRECONDITION', message).during('stripMetadata');
}
