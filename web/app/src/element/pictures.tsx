// Avatars and attachments. They are kept only in memory, so they need no cache of the host page's origin.
import type { Account, Person, SharedFile } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';

import { hueOf, initials } from '../chat_view/initials.js';
import { nameOf } from '../contacts/labels.js';
import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { kindOf } from '../media/kinds.js';
import { size } from '../times.js';
import { Icon } from '../views/icon.js';
import type { ChatState } from './state.js';

const inlineBytesMax = 10_000_000; // A larger photo without a rendition is offered as a file.

const faces = new WeakMap<Person, { id: string; picture: Promise<Uint8Array> }>();

// With an image type, the browser recognizes PNG and WebP as well, but never SVG or HTML.
function useImageUrl(bytes: Uint8Array | undefined): string | undefined {
  const url = useMemo(
    () => (bytes?.length ? URL.createObjectURL(new Blob([bytes as BlobPart], { type: 'image/jpeg' })) : undefined),
    [bytes],
  );
  useEffect(() => () => URL.revokeObjectURL(url ?? ''), [url]);
  return url;
}

function pictureOf(account: Account, person: Person, id: string): Promise<Uint8Array> {
  const known = faces.get(person);
  if (known?.id === id) return known.picture;
  const picture = account.profile(person).then((profile) => profile.picture);
  faces.set(person, { id, picture });
  picture.catch(() => faces.delete(person));
  return picture;
}

export function Face({ account, person, size = '' }: { account: Account; person: Person; size?: string }): JSX.Element {
  const name = nameOf(person);
  const id = account.facts.profile(person).value?.pictureId ?? '';
  const [picture, setPicture] = useState<{ id: string; bytes: Uint8Array }>();
  useEffect(() => account.facts.profile(person).follow(), [person]);
  useEffect(() => {
    if (id) inBackground(pictureOf(account, person, id).then((bytes) => setPicture({ id, bytes })));
  }, [person, id]);
  const url = useImageUrl(picture?.id === id ? picture.bytes : undefined);
  return (
    <span class={`avatar hue-${String(hueOf(person.id))} ${size}`} aria-hidden="true">
      {url ? <img src={url} alt="" /> : initials(name)}
    </span>
  );
}

interface Props {
  state: ChatState;
  file: SharedFile;
}

// The server sends the file as an attachment, so the host page stays where it is.
async function download(file: SharedFile): Promise<void> {
  const href = await file.url({ downloadName: file.name });
  Object.assign(document.createElement('a'), { href, target: '_blank', rel: 'noopener noreferrer' }).click();
}

export function Attachment({ state, file }: Props): JSX.Element {
  const kind = kindOf(file);
  if (kind === 'image' && (file.rendition ?? file).sizeBytes <= inlineBytesMax)
    return <Photo state={state} file={file} />;
  return kind === 'audio' || kind === 'video' ? (
    <Player state={state} file={file} />
  ) : (
    <FileCard state={state} file={file} />
  );
}

function FileCard({ state, file, play }: Props & { play?: () => Promise<void> }): JSX.Element {
  return (
    <button
      type="button"
      class="card-line"
      disabled={!file.id}
      onClick={() => state.attempt(play?.() ?? download(file))}
    >
      <Icon name={play ? 'play' : 'download'} />
      <span>
        <bdi>{file.name}</bdi>
        <small>{size(file.sizeBytes)}</small>
      </span>
    </button>
  );
}

function Player({ state, file }: Props): JSX.Element {
  const [url, setUrl] = useState('');
  const [hasFailed, setFailed] = useState(false);
  if (hasFailed) return <FileCard state={state} file={file} />;
  if (!url) return <FileCard state={state} file={file} play={async () => setUrl(await file.url())} />;
  const Tag = kindOf(file) === 'video' ? 'video' : 'audio';
  return <Tag class="player" src={url} aria-label={file.name} controls autoPlay onError={() => setFailed(true)} />;
}

// It is downloaded when it comes into sight, and again after a reconnect if that has failed.
function Photo({ state, file }: Props): JSX.Element {
  const frame = useRef<HTMLDivElement>(null);
  const [bytes, setBytes] = useState<Uint8Array>();
  const [isBroken, setBroken] = useState(false);
  void state.version.value;
  useEffect(() => {
    if (bytes || !file.id || !frame.current) return undefined;
    const observer = new IntersectionObserver((entries) => {
      if (!entries.some(({ isIntersecting }) => isIntersecting)) return;
      observer.disconnect();
      inBackground((file.rendition?.bytes().catch(() => file.bytes()) ?? file.bytes()).then(setBytes));
    });
    observer.observe(frame.current);
    return () => observer.disconnect();
  }, [file.id, !bytes && state.account.isOnline]);
  const url = useImageUrl(bytes ?? file.preview);
  if (isBroken) return <FileCard state={state} file={file} />;
  const { width, height } = file;
  const ratio = width > 0 && height > 0 ? Math.min(2.4, Math.max(0.6, width / height)) : 4 / 3;
  return (
    <div ref={frame} class="media-frame" style={{ '--ratio': String(ratio) }}>
      <button
        type="button"
        class="picture"
        aria-label={`${texts.value.picture}: ${file.name}`}
        disabled={!file.id}
        onClick={() => state.attempt(download(file))}
      >
        {url && <img src={url} alt="" class={bytes ? '' : 'is-preview'} onError={() => setBroken(Boolean(bytes))} />}
      </button>
    </div>
  );
}
