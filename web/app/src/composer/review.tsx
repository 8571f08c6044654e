// The full-screen preview of a draft's photos and videos. Its caption is the draft's text, so closing it loses nothing.
import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { enterSends, isSendKey } from '../keys/enter.js';
import { MediaButton } from '../media/controls.js';
import type { Direction } from '../media/history.js';
import { kindOf } from '../media/kinds.js';
import { playWithFocus } from '../media/speaker.js';
import { mediaTexts } from '../media/texts.js';
import { Zoom } from '../media/zoom.js';
import { useZoomKeys, ZoomButtons } from '../media/zoom_controls.js';
import { titleOf } from '../people.js';
import { PhotoEditor } from '../photos/editor.js';
import { photoTexts } from '../photos/texts.js';
import { closeSheet, Dialog, isRepeatedClick } from '../views/dialog.js';
import { Icon, IconButton } from '../views/icon.js';
import { attachmentTexts } from './attachment_texts.js';
import { removeFile, setText, watchDraft } from './draft.js';
import { focusKeepers } from './field.js';
import { useDraftFile } from './file_hooks.js';
import type { DraftFile } from './files.js';
import { sendDraft } from './send.js';
import { FullSizeChoice, hasPreview } from './tray.js';

export function Review({ conversation, fileId }: { conversation: Conversation; fileId: string }): JSX.Element | null {
  const t = attachmentTexts();
  const draft = watchDraft(conversation);
  const files = draft.edit ? [] : draft.files.filter(hasPreview); // Another tab can begin an edit.
  const [wanted, setWanted] = useState(files.findIndex(({ id }) => id === fileId));
  const index = Math.max(0, Math.min(wanted, files.length - 1));
  const file = files[index];
  const [editedId, setEditedId] = useState<string>();
  const edited = files.find(({ id }) => id === editedId);

  const step = useRef<(direction: Direction) => void>(() => undefined);
  step.current = (direction) => {
    if (files[index + direction]) setWanted(index + direction);
  };
  const stepToSide = (side: Direction): void =>
    step.current(texts.peek().direction === 'rtl' ? (-side as Direction) : side);
  const zoom = useMemo(() => new Zoom(stepToSide), []);
  useZoomKeys(zoom, stepToSide);
  const caption = useRef<HTMLTextAreaElement>(null);
  const keptFocus = focusKeepers(caption);
  useEffect(() => (file ? zoom.reset() : closeSheet()), [file?.id]);
  if (!file) return null;

  const send = (event: Event): void => {
    event.preventDefault();
    sendDraft(conversation);
  };
  return (
    <>
      <Dialog title={`${t.preview}: ${titleOf(conversation)}`} kind="lightbox review">
        <Stage key={file.id} file={file} zoom={zoom} />
        {files.length > 1 && (
          <>
            <MediaButton icon="previous" label={t.previous} isDisabled={index === 0} onClick={() => step.current(-1)} />
            <MediaButton icon="next" label={t.next} isDisabled={!files[index + 1]} onClick={() => step.current(1)} />
          </>
        )}
        <div class="lightbox-bar">
          <p aria-live="polite">
            <small>{mediaTexts().positionOf(String(index + 1), String(files.length))}</small>
            <bdi>{file.name}</bdi>
          </p>
          {kindOf(file) !== 'video' && <ZoomButtons zoom={zoom} />}
          {canEdit(file) && <MediaButton icon="crop" label={photoTexts().edit} onClick={() => setEditedId(file.id)} />}
          <IconButton
            icon="trash"
            label={`${texts.value.remove}: ${file.name}`}
            onClick={() => removeFile(conversation, file)}
          />
        </div>
        <form onSubmit={send} {...keptFocus}>
          <FullSizeChoice conversation={conversation} files={files} />
          <textarea
            ref={caption}
            rows={1}
            dir="auto"
            aria-label={t.caption}
            placeholder={t.caption}
            enterkeyhint={enterSends() ? 'send' : 'enter'}
            value={draft.text}
            onInput={(event) => setText(conversation, event.currentTarget.value)}
            onKeyDown={(event) => {
              if (isSendKey(event)) send(event);
            }}
          />
          <button
            class="icon-button send"
            aria-label={texts.value.send}
            title={texts.value.send}
            onClick={ignoreRepeat}
          >
            <Icon name="send" />
          </button>
        </form>
      </Dialog>
      {edited && <PhotoEditor conversation={conversation} file={edited} close={() => setEditedId(undefined)} />}
    </>
  );
}

// A GIF would lose its animation.
function canEdit(file: DraftFile): boolean {
  return kindOf(file) !== 'video' && file.type !== 'image/gif';
}

// On a phone, Send appears where the editor's Done button was.
function ignoreRepeat(event: MouseEvent): void {
  if (isRepeatedClick(event)) event.preventDefault();
}

function Stage({ file, zoom }: { file: DraftFile; zoom: Zoom }): JSX.Element {
  const { url, warning } = useDraftFile(file, { prepares: false });
  const [isBroken, setBroken] = useState(false);
  const problem = warning || (isBroken && attachmentTexts().noPreview);
  const isVideo = kindOf(file) === 'video';
  const onError = (): void => setBroken(true);
  // The gestures would capture the pointer, which a video's controls need.
  const gestures = isVideo ? {} : zoom.handlers;
  return (
    <div ref={zoom.stage} class={`lightbox-stage ${zoom.view.value.scale > 1 ? 'is-zoomed' : ''}`} {...gestures}>
      {problem ? (
        <p class="media-problem">{problem}</p>
      ) : isVideo ? (
        url && <video src={url} aria-label={file.name} controls playsInline onPlay={playWithFocus} onError={onError} />
      ) : (
        url && <img src={url} alt={file.name} style={zoom.style} draggable={false} onError={onError} />
      )}
    </div>
  );
}
