// The full-screen photo viewer. It steps through all photos of the conversation.
import type { Message } from '@chasqui/client';
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';

import { stripFormatting } from '../formatting/strip.js';
import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { MediaButton, Problem } from '../media/controls.js';
import { neighbourOf, photosIn, type Position } from '../media/gallery.js';
import type { Direction } from '../media/history.js';
import { useThumbnail } from '../media/hooks.js';
import type { Attachment } from '../media/kinds.js';
import { useSource, type Source } from '../media/source.js';
import { mediaTexts } from '../media/texts.js';
import { ViewerActions } from '../media/viewer_actions.js';
import { Zoom } from '../media/zoom.js';
import { useZoomKeys, ZoomButtons } from '../media/zoom_controls.js';
import { nameOf } from '../people.js';
import { attempt } from '../results/report.js';
import { connection } from '../session.js';
import { fullTime } from '../times.js';
import { useMessage } from '../watch.js';
import { closeSheet, Dialog } from './dialog.js';

export function Viewer(first: { message: Message; place: number }): JSX.Element | null {
  const t = mediaTexts();
  const position = useSignal<Position>({ message: first.message, index: first.place });
  const { message, index } = position.value;
  useMessage(message);
  const step = (direction: Direction): void => {
    const from = position.peek();
    attempt(
      neighbourOf(from, direction).then((found) => {
        if (!found || position.peek() !== from) return;
        zoom.reset();
        position.value = found;
      }),
    );
  };
  const stepToSide = (side: Direction): void => {
    step(texts.peek().direction === 'rtl' ? (-side as Direction) : side);
  };
  const zoom = useMemo(() => new Zoom(stepToSide), []);
  useZoomKeys(zoom, stepToSide);
  const hasPrevious = useHasNeighbour(position.value, -1);
  const hasNext = useHasNeighbour(position.value, 1);
  const photos = photosIn(message);
  const photo = photos.find((one) => one.index === index);
  const source = useSource(position.value);
  useEffect(() => {
    if (!photo) closeSheet(); // It was deleted or has expired.
  }, [photo === undefined]);
  if (!photo) return null;

  const sender = message.isMine ? texts.value.you : nameOf(message.from);
  return (
    <Dialog title={`${sender}, ${fullTime(message.time)}`} kind="lightbox">
      <Stage photo={photo} source={source} zoom={zoom} />
      <MediaButton icon="previous" label={t.previous} isDisabled={!hasPrevious} onClick={() => step(-1)} />
      <MediaButton icon="next" label={t.next} isDisabled={!hasNext} onClick={() => step(1)} />
      <div class="lightbox-bar has-actions">
        <p aria-live="polite">
          {photos.length > 1 && <small>{t.positionOf(String(photos.indexOf(photo) + 1), String(photos.length))}</small>}
          <bdi>{stripFormatting(message.text) || photo.file.name}</bdi>
        </p>
        <ZoomButtons zoom={zoom} />
        <ViewerActions photo={photo} source={source} />
      </div>
    </Dialog>
  );
}

function Stage({ photo, source, zoom }: { photo: Attachment; source: Source; zoom: Zoom }): JSX.Element {
  // A rendition that the device already has stands in for the photo, also offline.
  const small = useSource(photo, photo.file.rendition !== undefined, { isSmall: true, downloadBytesMax: 0 }).loaded
    .value;
  const thumbnail = useThumbnail(photo);
  const problem = source.problem.value;
  const loaded = problem ? undefined : source.loaded.value;
  const { scale } = zoom.view.value;
  const { style } = zoom;
  return (
    <div ref={zoom.stage} class={`lightbox-stage ${scale > 1 ? 'is-zoomed' : ''}`} {...zoom.handlers}>
      {loaded ? (
        <img
          key={loaded.version}
          src={loaded.url}
          alt={photo.file.name}
          style={style}
          draggable={false}
          onLoad={zoom.onLoad}
          onError={source.onError}
        />
      ) : small ? (
        <img src={small.url} alt={photo.file.name} class="is-small" style={style} draggable={false} />
      ) : (
        thumbnail && <img src={thumbnail} alt="" class="is-preview" style={style} draggable={false} />
      )}
      {!loaded && !problem && <Loading />}
      <Problem source={source} />
    </div>
  );
}

function Loading(): JSX.Element {
  if (connection.value.isOnline) return <span class="media-spinner" />;
  return <p class="media-problem is-waiting">{mediaTexts().waitsForConnection}</p>;
}

function useHasNeighbour(position: Position, direction: Direction): boolean {
  const [hasNeighbour, setHasNeighbour] = useState(true);
  useEffect(() => {
    let isCurrent = true;
    // Pressing the button reports the error.
    inBackground(
      neighbourOf(position, direction).then((found) => {
        if (isCurrent) setHasNeighbour(found !== undefined);
      }),
    );
    return () => {
      isCurrent = false;
    };
  }, [position]);
  useEffect(() => {
    const { conversation } = position.message;
    return conversation.account.on('message', (message) => {
      if (direction > 0 && message.conversation === conversation && photosIn(message).length > 0) setHasNeighbour(true);
    });
  }, []);
  return hasNeighbour;
}
