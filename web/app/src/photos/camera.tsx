// The dialog that takes a photo and adds it to the draft. The camera runs only while this view is visible.
import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';

import { releaseAudio, requestAudio, type AudioHolder } from '../audio_focus.js';
import { attachmentTexts } from '../composer/attachment_texts.js';
import { attachFiles, draftOf, whyNoRoom } from '../composer/draft.js';
import { toJpeg } from '../media/canvas.js';
import { MediaButton } from '../media/controls.js';
import { sheet } from '../place.js';
import { reportFailure, tell } from '../results/report.js';
import { closeSheet, Dialog } from '../views/dialog.js';
import { CameraStream } from './camera_stream.js';
import { draftQuality, requireCanvas } from './render.js';
import { photoTexts } from './texts.js';
import './photos.css';

// Runs the camera until the returned function is called. It holds the audio focus, so that a call ends it.
function run(camera: CameraStream, conversation: Conversation): () => void {
  const followVisibility = (): void => (document.hidden ? camera.stop() : void camera.start());
  const holder: AudioHolder = { kind: 'recording', interrupt: closeSheet };
  const refusal = whyNoRoom(draftOf(conversation), 1) || (requestAudio(holder) ? '' : photoTexts().inCall);
  if (refusal) {
    tell(refusal);
    closeSheet();
  } else {
    document.addEventListener('visibilitychange', followVisibility);
    followVisibility();
  }
  return () => {
    document.removeEventListener('visibilitychange', followVisibility);
    camera.stop();
    releaseAudio(holder);
  };
}

// Unlike the live view, the photo is never mirrored, so text in it is readable.
function capture(video: HTMLVideoElement): File {
  requireCanvas();
  const frame = { image: video, width: video.videoWidth, height: video.videoHeight };
  const data = toJpeg(frame, frame, draftQuality);
  const time = new Date().toISOString().slice(0, 19).replace(/[-:]/g, '').replace('T', '_');
  return new File([data], `IMG_${time}.jpg`, { type: data.type });
}

export function Camera({ conversation }: { conversation: Conversation }): JSX.Element {
  const t = photoTexts();
  const camera = useMemo(() => new CameraStream(), []);
  const { stream, isMirrored, problem } = camera.state.value;
  const video = useRef<HTMLVideoElement>(null);
  const shutter = useRef<HTMLButtonElement>(null);
  const [isReady, setReady] = useState(false);
  useLayoutEffect(() => run(camera, conversation), []);
  useLayoutEffect(() => shutter.current?.focus(), []);
  useLayoutEffect(() => {
    setReady(false);
    if (video.current) video.current.srcObject = stream ?? null;
  }, [stream]);

  const takePhoto = (): void => {
    if (!isReady || !video.current) return;
    try {
      const { length } = draftOf(conversation).files;
      attachFiles(conversation, [capture(video.current)]);
      const added = draftOf(conversation).files[length];
      if (added) sheet.value = { kind: 'review', conversation, fileId: added.id };
    } catch (error) {
      reportFailure(error);
    }
  };
  return (
    <Dialog title={attachmentTexts().camera} kind="lightbox photo-camera">
      <div class="lightbox-stage">
        <video
          ref={video}
          class={isMirrored ? 'is-mirrored' : ''}
          aria-hidden="true"
          tabIndex={-1}
          autoPlay
          muted
          playsInline
          onPlaying={() => setReady(true)}
        />
        <div class="camera-status">
          <p role="status">{problem ? t.problems[problem] : !isReady && t.starting}</p>
          {problem && (
            <button type="button" class="button main" onClick={() => void camera.start()}>
              {t.retry}
            </button>
          )}
        </div>
      </div>
      <div class="photo-bar">
        <button
          ref={shutter}
          type="button"
          class="shutter"
          aria-label={t.takePhoto}
          title={t.takePhoto}
          aria-disabled={!isReady}
          onClick={takePhoto}
        />
        {camera.deviceIds.value.length > 1 && (
          <MediaButton icon="flip" label={t.flip} onClick={() => void camera.flip()} />
        )}
      </div>
    </Dialog>
  );
}
