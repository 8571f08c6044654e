// What a message says, by its kind.
import type { Content, Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { CallCard } from '../calls/chat_parts.js';
import { texts } from '../i18n.js';
import { MessagePreview } from '../link_preview/card.js';
import { AudioPlayer } from '../media/audio_player.js';
import { FileCard } from '../media/file_card.js';
import { attachmentsIn, kindOf, type Attachment } from '../media/kinds.js';
import { LocationCard } from '../media/location_card.js';
import { Photo } from '../media/photo.js';
import { mediaTexts } from '../media/texts.js';
import { VideoPlayer } from '../media/video_player.js';
import { plainText } from '../plain_text.js';
import { show } from '../place.js';
import { attempt } from '../results/report.js';
import { connection } from '../session.js';
import { dropShown } from '../timeline.js';
import { watch } from '../watch.js';
import { Icon, IconButton } from './icon.js';
import { Poll } from './poll.js';
import { RichText } from './rich_text.js';

export function ContentOf({ message }: { message: Message }): JSX.Element {
  const t = texts.value;
  watch(message);
  const { content } = message;
  switch (content.kind) {
    case 'text':
      return (
        <>
          {message.linkPreview && <MessagePreview message={message} />}
          <RichText key={content.text} text={content.text} message={message} />
        </>
      );
    case 'files':
      return <Files message={message} content={content} />;
    case 'poll':
      return <Poll message={message} poll={content} />;
    case 'call':
      return <CallCard message={message} call={content} />;
    case 'place':
      return <LocationCard place={content} />;
    case 'contact': {
      const { id } = content;
      return (
        <p class="card-line">
          <Icon name="user" />
          <span>
            <bdi>{content.name || t.contact}</bdi>
            {content.phone && (
              <a dir="ltr" href={`tel:${content.phone.replace(/[^\d+]/g, '')}`}>
                {content.phone}
              </a>
            )}
            {id !== undefined && (
              <button
                type="button"
                class="card-action"
                onClick={() => {
                  const { account } = message.conversation;
                  attempt(account.conversation(account.person(BigInt(id))).then((chat) => show(chat)));
                }}
              >
                {t.write}
              </button>
            )}
          </span>
        </p>
      );
    }
    default:
      return <p class="text is-faint">{plainText(message, t)}</p>;
  }
}

function Files({ message, content }: { message: Message; content: Extract<Content, { kind: 'files' }> }): JSX.Element {
  watch(message);
  const [progress, setProgress] = useState(-1);
  useEffect(
    () =>
      message.on('progress', ({ doneBytes, ofBytes }) => {
        setProgress(doneBytes / Math.max(1, ofBytes));
      }),
    [message],
  );
  const t = texts.value;
  const attachments = attachmentsIn(message);
  const photos = attachments.filter(({ file }) => kindOf(file) === 'image');
  const album = photos.length > 1 ? photos : [];
  const view = (attachment: Attachment): JSX.Element => <AttachmentView key={attachment.index} {...attachment} />;
  return (
    <>
      <div class="files">
        {album.length > 0 && <div class="album">{album.map(view)}</div>}
        {attachments.filter((attachment) => !album.includes(attachment)).map(view)}
      </div>
      {message.state === 'sending' && (
        <div class="sending">
          <UploadProgress progress={progress} />
          <IconButton
            icon="close"
            label={t.cancel}
            onClick={() => {
              attempt(
                message.cancel().then((isOver) => {
                  if (isOver) dropShown(message);
                }),
              );
            }}
          />
        </div>
      )}
      {content.text && <RichText key={content.text} text={content.text} message={message} />}
    </>
  );
}

function UploadProgress({ progress }: { progress: number }): JSX.Element {
  if (!connection.value.isOnline) return <small>{mediaTexts().waitsForConnection}</small>;
  return <progress aria-label={texts.value.sendingFile} {...(progress < 0 ? {} : { value: progress })} />;
}

const views = { image: Photo, audio: AudioPlayer, video: VideoPlayer, file: FileCard };

function AttachmentView(attachment: Attachment): JSX.Element {
  const View = views[kindOf(attachment.file)];
  return <View {...attachment} />;
}
