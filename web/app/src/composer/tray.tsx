// The draft's attachments above the message field. Selecting a photo or video opens review.tsx.
import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { isHeic, kindOf } from '../media/kinds.js';
import { sheet } from '../place.js';
import { Icon, IconButton } from '../views/icon.js';
import { attachmentTexts } from './attachment_texts.js';
import { removeFile, setFullSize } from './draft.js';
import { useDraftFile } from './file_hooks.js';
import type { DraftFile } from './files.js';
import { messageFilesMax } from './limits.js';

export function hasPreview(file: DraftFile): boolean {
  return ['image', 'video'].includes(kindOf(file)) || isHeic(file);
}

interface Props {
  conversation: Conversation;
  files: DraftFile[];
}

export function Tray({ conversation, files }: Props): JSX.Element {
  const messages = Math.ceil(files.length / messageFilesMax);
  return (
    <>
      <ul class={`tray ${files.some(hasPreview) ? 'has-previews' : ''}`} aria-label={texts.value.filesToSend}>
        {files.map((file) => (
          <Attachment key={file.id} conversation={conversation} file={file} />
        ))}
      </ul>
      <FullSizeChoice conversation={conversation} files={files} />
      {messages > 1 && (
        <p class="tray-note" role="status">
          {attachmentTexts().inMessages(files.length, messages)}
        </p>
      )}
    </>
  );
}

// Only JPEG and HEIC photos are ever scaled down, so other files need no choice.
export function FullSizeChoice({ conversation, files }: Props): JSX.Element | null {
  const photos = files.filter((file) => file.type === 'image/jpeg' || isHeic(file));
  if (photos.length === 0) return null;
  return (
    <div class="full-size">
      <label>
        <input
          type="checkbox"
          checked={photos.every(({ isFullSize }) => isFullSize)}
          onChange={({ currentTarget }) => setFullSize(conversation, currentTarget.checked)}
        />
        {attachmentTexts().fullSize}
      </label>
    </div>
  );
}

function Attachment({ conversation, file }: { conversation: Conversation; file: DraftFile }): JSX.Element {
  const { url, posterUrl, warning } = useDraftFile(file);
  const [isBroken, setBroken] = useState(false);
  const isVideo = kindOf(file) === 'video';
  const isPreview = hasPreview(file) && !isBroken && (url !== undefined || !warning);
  const image = isVideo ? posterUrl : url;
  return (
    <li class={isPreview ? 'is-preview' : ''}>
      {isPreview ? (
        <button
          type="button"
          class="tray-preview"
          aria-label={attachmentTexts().enlarge(file.name)}
          onClick={() => (sheet.value = { kind: 'review', conversation, fileId: file.id })}
        >
          {image && <img src={image} alt="" loading="lazy" decoding="async" onError={() => setBroken(true)} />}
          {isVideo && <Icon name="play" />}
        </button>
      ) : (
        <Icon name="file" />
      )}
      <span class="row-text">
        {!isPreview && <bdi>{file.name}</bdi>}
        {warning && (
          <small class="trouble" role="alert">
            {warning}
          </small>
        )}
      </span>
      <IconButton
        icon="close"
        label={`${texts.value.remove}: ${file.name}`}
        onClick={() => removeFile(conversation, file)}
      />
    </li>
  );
}
