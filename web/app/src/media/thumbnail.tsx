// A square preview of a photo or video, for quotes and the gallery. It never downloads a video or a very large photo.
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';

import { Icon } from '../views/icon.js';
import { useSmallPhoto, useThumbnail } from './hooks.js';
import type { Attachment } from './kinds.js';

const downloadBytesMax = 8_000_000;

export function Thumbnail(attachment: Attachment): JSX.Element {
  const { file } = attachment;
  const frame = useRef<HTMLSpanElement>(null);
  const source = useSmallPhoto(attachment, frame, downloadBytesMax);
  const embedded = useThumbnail(attachment);
  const [brokenUrl, setBrokenUrl] = useState<string>();
  const url = source.loaded.value?.url ?? embedded;
  return (
    <span ref={frame} class="thumbnail">
      {url && url !== brokenUrl ? (
        <img src={url} alt="" decoding="async" onError={() => setBrokenUrl(url)} />
      ) : (
        <Icon name={file.type.startsWith('video/') ? 'play' : 'image'} />
      )}
    </span>
  );
}
