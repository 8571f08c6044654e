// A photo in a message. Its blurred thumbnail is shown until the file arrives.
import type { CSSProperties, JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { sheet } from '../place.js';
import { Problem } from './controls.js';
import { FileCard } from './file_card.js';
import { useSmallPhoto, useThumbnail } from './hooks.js';
import type { Attachment } from './kinds.js';

// Limits the aspect ratio, so that a panorama or a long screenshot stays large enough to press.
export function frameStyle({ width, height }: { width: number; height: number }): CSSProperties {
  return { '--ratio': String(width > 0 && height > 0 ? Math.min(2.4, Math.max(0.6, width / height)) : 4 / 3) };
}

export function Photo(attachment: Attachment): JSX.Element {
  const { message, index, file } = attachment;
  const frame = useRef<HTMLDivElement>(null);
  const source = useSmallPhoto(attachment, frame);
  const thumbnail = useThumbnail(attachment);
  const [dimensions, setDimensions] = useState({ width: file.width, height: file.height });
  if (source.problem.value === 'unsupported') return <FileCard {...attachment} isUnsupported />;
  const loaded = source.problem.value ? undefined : source.loaded.value;
  return (
    <div ref={frame} class="media-frame" style={frameStyle(dimensions)}>
      <button
        type="button"
        class="picture"
        aria-label={`${texts.value.picture}: ${file.name}`}
        onClick={() => {
          source.askFor(); // The viewer downloads it anyway.
          sheet.value = { kind: 'picture', message, place: index };
        }}
      >
        {loaded ? (
          <img
            key={loaded.version}
            src={loaded.url}
            alt=""
            onError={source.onError}
            onLoad={({ currentTarget: image }) => {
              setDimensions({ width: image.naturalWidth, height: image.naturalHeight });
            }}
          />
        ) : (
          thumbnail && <img src={thumbnail} alt="" class="is-preview" />
        )}
      </button>
      <Problem source={source} sizeBytes={file.sizeBytes} />
    </div>
  );
}
