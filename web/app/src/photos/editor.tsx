// The dialog that crops, rotates and blurs a photo of a draft. It starts from the original, so every edit can be undone.
import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { replaceFile } from '../composer/draft.js';
import { newFile, readFile, storeChunk, type DraftFile } from '../composer/files.js';
import { MediaButton } from '../media/controls.js';
import { reasonOf } from '../reason.js';
import { reportFailure } from '../results/report.js';
import { Dialog } from '../views/dialog.js';
import { isUncropped, rotated, uncropped, withBlur } from './crop.js';
import { CropArea } from './crop_area.js';
import { openPhoto, renderCrop, type Photo } from './render.js';
import { photoTexts } from './texts.js';
import './photos.css';

interface Props {
  conversation: Conversation;
  file: DraftFile;
  close: () => void;
}

export function PhotoEditor({ conversation, file, close }: Props): JSX.Element {
  const t = photoTexts();
  const original = file.edited?.original ?? file;
  const [crop, setCrop] = useState(file.edited?.crop ?? uncropped);
  const [blur, setBlur] = useState<number>();
  const [photo, setPhoto] = useState<Photo>();
  const [problem, setProblem] = useState('');
  useEffect(() => {
    readFile(original)
      .then(openPhoto)
      .then(setPhoto, (error: unknown) => setProblem(reasonOf(error)));
  }, [original.id]);

  const store = (data: File): DraftFile => {
    const result = { ...newFile(data.name, data.type), edited: { original, crop } };
    storeChunk(result, [data]);
    return result;
  };
  // This is synchronous, so that the uncropped photo cannot be sent after the user has pressed Done.
  const finish = (): void => {
    if (!photo) return;
    try {
      replaceFile(conversation, file, isUncropped(crop) ? original : store(renderCrop(photo, crop)));
      close();
    } catch (error) {
      reportFailure(error);
    }
  };
  const addBlur = (): void => {
    setBlur(crop.blurs?.length ?? 0);
    setCrop(withBlur);
  };
  const reset = (): void => {
    setBlur(undefined);
    setCrop(uncropped);
  };
  return (
    <Dialog title={t.edit} kind="lightbox photo-editor" close={close}>
      <div class="lightbox-stage" aria-busy={!photo && !problem}>
        {photo && <CropArea photo={photo} crop={crop} blur={blur} onChange={setCrop} />}
        {problem && (
          <p class="media-problem" role="alert">
            {problem}
          </p>
        )}
      </div>
      <div class="photo-bar">
        <button type="button" class="button" aria-disabled={isUncropped(crop)} onClick={reset}>
          {t.reset}
        </button>
        <span class="photo-tools">
          <MediaButton icon="crop" label={t.crop} isPressed={blur === undefined} onClick={() => setBlur(undefined)} />
          <MediaButton icon="rotate" label={t.rotate} onClick={() => setCrop(rotated)} />
          <MediaButton icon="blur" label={t.blur} onClick={addBlur} />
        </span>
        <button type="button" class="button main" disabled={!photo} onClick={finish}>
          {t.done}
        </button>
      </div>
    </Dialog>
  );
}
