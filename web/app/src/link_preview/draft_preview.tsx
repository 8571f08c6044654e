// Fetches the preview of the link being typed, stores it in the draft, and shows it above the composer.
//
// Sending takes whatever the draft holds at that moment, so it never waits for a preview.
import type { Account, Conversation } from '@chasqui/client';
import type { JSX } from 'preact';
import { useLayoutEffect, useMemo } from 'preact/hooks';

import { setPreview, watchDraft } from '../composer/draft.js';
import { writingTexts } from '../composer/texts.js';
import { inBackground } from '../in_background.js';
import { serverSettings } from '../login/server_settings.js';
import { decodeImage, isCanvasReadable, thumbnailOf } from '../media/canvas.js';
import { connection } from '../session.js';
import { IconButton } from '../views/icon.js';
import { LinkCard } from './card.js';
import { linkToPreview, previewToSend } from './rules.js';
import { fromStored, toStored, type StoredPreview } from './stored.js';

const typingPauseMs = 500;
const imageSideMax = 320;
const imageBytesMax = 16 * 1024;

async function downscale(image: Uint8Array): Promise<Uint8Array | undefined> {
  if (!isCanvasReadable()) return image.length <= imageBytesMax ? image : undefined;
  const frame = await decodeImage(new Blob([image as Uint8Array<ArrayBuffer>]));
  return frame && thumbnailOf(frame, imageSideMax, imageBytesMax);
}

async function fetchPreview(account: Account, url: string): Promise<StoredPreview> {
  const { image, ...page } = await account.previewLink(url.replace(/#.*/, '')); // a fragment can hold a secret
  return toStored({ ...page, url, image: image && (await downscale(image).catch(() => undefined)) });
}

export function DraftPreview({ conversation }: { conversation: Conversation }): JSX.Element | null {
  const draft = watchDraft(conversation);
  const { edit } = draft;
  const { text, preview } = edit ?? draft;
  const hasFiles = edit ? edit.isCaption : draft.files.length > 0;
  const current = hasFiles ? undefined : previewToSend(text, preview);
  const mayFetch = serverSettings.value?.link_previews && connection.value.isOnline && !hasFiles && !current;
  const link = mayFetch ? linkToPreview(text, location.origin) : undefined;
  // An edit does not add a preview to a link that was sent without one.
  const original = edit && conversation.messages.get(edit.number);
  const wasDeclined =
    link && original && !original.linkPreview && linkToPreview(original.text, location.origin) === link;
  const wanted = wasDeclined ? undefined : link;

  useLayoutEffect(() => {
    if (!wanted) return undefined;
    let isWanted = true;
    const timer = setTimeout(() => {
      // many pages have no preview, and the link works without one
      inBackground(
        fetchPreview(conversation.account, wanted).then((fetched) => isWanted && setPreview(conversation, fetched)),
      );
    }, typingPauseMs);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [wanted, edit?.number]);

  const shown = useMemo(() => fromStored(current), [current]);
  if (!shown) return null;
  return (
    <div class="draft-preview">
      <LinkCard preview={shown} />
      <IconButton
        icon="close"
        label={writingTexts().removePreview}
        onClick={({ currentTarget }) => {
          currentTarget.closest('.composer')?.querySelector('textarea')?.focus();
          setPreview(conversation, { url: shown.url });
        }}
      />
    </div>
  );
}
