// What a message says, by its kind.
import type { Content, Message, SharedFile } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { reloadOnError } from '../media_retry.js';
import { addressOf, save } from '../pictures.js';
import { plainText } from '../plain_text.js';
import { attempt, sheet, showPerson } from '../place.js';
import { connection } from '../session.js';
import { duration, size } from '../times.js';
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
      return <RichText key={content.text} text={content.text} message={message} />;
    case 'files':
      return <Files message={message} content={content} />;
    case 'poll':
      return <Poll message={message} poll={content} />;
    case 'place': {
      const where = `${content.latitude.toFixed(5)},${content.longitude.toFixed(5)}`;
      return (
        <a class="card-line" href={`geo:${where}`}>
          <Icon name="place" />
          <span>
            <bdi>{content.name || t.place}</bdi>
            <small dir="ltr">{where.replace(',', ', ')}</small>
          </span>
        </a>
      );
    }
    case 'contact': {
      const { id } = content;
      return (
        <p class="card-line">
          <Icon name="user" />
          <span>
            <bdi>{content.name || t.contact}</bdi>
            {content.phone && <a href={`tel:${content.phone.replace(/[^\d+]/g, '')}`}>{content.phone}</a>}
            {id !== undefined && (
              <button
                type="button"
                class="mention"
                onClick={() => {
                  const { account } = message.conversation;
                  const person = account.person(BigInt(id));
                  attempt(account.profile(person).then(() => showPerson(person.handle)));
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
  return (
    <>
      <div class={`files files-${String(Math.min(content.files.length, 4))}`}>
        {content.files.map((file, place) => (
          <FileView key={place} message={message} place={place} file={file} />
        ))}
      </div>
      {message.state === 'sending' && (
        <div class="sending">
          <progress aria-label={t.sendingFile} {...(progress < 0 ? {} : { value: progress })} />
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

function useAddress(message: Message, place: number, isWanted: boolean): string | undefined {
  const [address, setAddress] = useState<string>();
  // A download that has run out of retries starts again after the next reconnect.
  const [retries, setRetries] = useState(0);
  const hasFailed = useRef(false);
  const { isOnline } = connection.value;
  useEffect(() => {
    if (!isOnline || !hasFailed.current) return;
    hasFailed.current = false;
    setRetries(retries + 1);
  }, [isOnline]);
  useEffect(() => {
    let isHere = true;
    if (isWanted)
      addressOf(message, place).then(
        (found) => {
          if (isHere) setAddress(found);
        },
        () => {
          if (isHere) hasFailed.current = true; // its preview stays
        },
      );
    return () => {
      isHere = false;
    };
  }, [message, place, isWanted, message.number, retries]);
  return address;
}

interface FileProps {
  message: Message;
  place: number;
  file: SharedFile;
}

function FileView(props: FileProps): JSX.Element {
  const { message, place, file } = props;
  if (/^image\/(jpeg|png|gif|webp|avif)$/.test(file.type)) return <Picture {...props} />;
  if (file.type.startsWith('audio/')) return <Sound {...props} />;
  if (/^video\/(mp4|webm)$/.test(file.type)) return <Film {...props} />;
  return (
    <button
      type="button"
      class="card-line"
      onClick={() => {
        attempt(save(message, place, file.name));
      }}
    >
      <Icon name="file" />
      <span>
        <bdi>{file.name}</bdi>
        <small>{size(file.sizeBytes)}</small>
      </span>
    </button>
  );
}

function Picture({ message, place, file }: FileProps): JSX.Element {
  const address = useAddress(message, place, true);
  const preview = useMemo(
    () => (file.preview.length === 0 ? '' : URL.createObjectURL(new Blob([file.preview as Uint8Array<ArrayBuffer>]))),
    [message],
  );
  useEffect(
    () => () => {
      URL.revokeObjectURL(preview);
    },
    [preview],
  );
  const { width = 4, height = 3 } = file.width && file.height ? file : {};
  return (
    <button
      type="button"
      class="picture"
      style={{ aspectRatio: `${String(width)} / ${String(height)}`, '--wide': String(width / height) }}
      aria-label={`${texts.value.picture}: ${file.name}`}
      onClick={() => {
        sheet.value = { kind: 'picture', message, place };
      }}
    >
      {(address ?? preview) && (
        <img
          src={address ?? preview}
          alt=""
          onError={reloadOnError(message, place)}
          class={address ? '' : 'is-preview'}
        />
      )}
    </button>
  );
}

function Sound({ message, place, file }: FileProps): JSX.Element {
  const t = texts.value;
  const address = useAddress(message, place, true);
  return (
    <figure class="sound">
      <audio
        controls
        preload="metadata"
        src={address}
        onError={reloadOnError(message, place)}
        aria-label={t.voiceNote}
      />
      {file.durationMs > 0 && <figcaption>{duration(file.durationMs)}</figcaption>}
    </figure>
  );
}

function Film({ message, place, file }: FileProps): JSX.Element {
  const [isWanted, setWanted] = useState(false);
  const address = useAddress(message, place, isWanted);
  if (address)
    return (
      <video
        class="film"
        controls
        autoplay
        src={address}
        onError={reloadOnError(message, place)}
        aria-label={file.name}
      />
    );
  return (
    <button
      type="button"
      class="card-line"
      aria-busy={isWanted}
      onClick={() => {
        setWanted(true);
      }}
    >
      <Icon name="play" />
      <span>
        <bdi>{file.name}</bdi>
        <small>{size(file.sizeBytes)}</small>
      </span>
    </button>
  );
}
