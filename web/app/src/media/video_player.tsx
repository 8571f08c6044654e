// A video in a message: a thumbnail until it is started, then the browser's player.
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { duration, size } from '../times.js';
import { AudioPlayer } from './audio_player.js';
import { MediaIcon, Problem } from './controls.js';
import { isSavingData } from './data_saver.js';
import { FileCard } from './file_card.js';
import { useThumbnail, useWasNear } from './hooks.js';
import type { Attachment } from './kinds.js';
import { frameStyle } from './photo.js';
import { usePlayback } from './playback.js';
import { useSource } from './source.js';
import { mediaTexts } from './texts.js';

export function VideoPlayer(attachment: Attachment): JSX.Element {
  const { file } = attachment;
  const frame = useRef<HTMLDivElement>(null);
  const [isStarted, setStarted] = useState(false);
  const [decoded, setDecoded] = useState<{ width: number; height: number }>();
  const thumbnail = useThumbnail(attachment);
  const wasNear = useWasNear(frame);
  // If the sender supplied no thumbnail, the paused player shows the first frame.
  const source = useSource(attachment, isStarted || (wasNear && !thumbnail && !isSavingData()));
  const playback = usePlayback(source);
  useLayoutEffect(() => {
    if (isStarted) frame.current?.querySelector('video')?.focus({ preventScroll: true });
  }, [isStarted]);

  // A file without a picture is either audio in a WebM container, or uses a video codec that the browser lacks.
  const hasNoPicture = decoded?.width === 0;
  if (hasNoPicture && file.type === 'video/webm' && file.width === 0) return <AudioPlayer {...attachment} />;
  if (hasNoPicture || source.problem.value === 'unsupported') return <FileCard {...attachment} isUnsupported />;
  const durationMs = file.durationMs || playback.durationS.value * 1_000;
  return (
    <div ref={frame} class="media-frame is-video" style={frameStyle(decoded ?? file)}>
      <video
        ref={playback.attach}
        controls={isStarted}
        playsInline
        preload="metadata"
        poster={thumbnail}
        aria-label={file.name}
        onLoadedMetadata={({ currentTarget: video }) => {
          setDecoded({ width: video.videoWidth, height: video.videoHeight });
        }}
      />
      {!isStarted && (
        <button
          type="button"
          class="video-cover"
          aria-label={mediaTexts().playVideo(file.name)}
          onClick={() => {
            setStarted(true);
            playback.play();
          }}
        >
          {thumbnail && <img src={thumbnail} alt="" />}
          <MediaIcon name="play" />
        </button>
      )}
      {!isStarted && (
        <small class="video-details">
          {durationMs > 0 && `${duration(durationMs)} · `}
          <bdi>{size(file.sizeBytes)}</bdi>
        </small>
      )}
      {isStarted && !source.loaded.value && !source.problem.value && <span class="media-spinner" />}
      <Problem source={source} />
    </div>
  );
}
