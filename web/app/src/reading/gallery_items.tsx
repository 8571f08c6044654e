// The tiles and rows that one message contributes to a tab of the gallery.
import type { Message } from '@chasqui/client';
import type { JSX } from 'preact';

import { texts } from '../i18n.js';
import { webLinks } from '../links.js';
import { MediaButton, MediaIcon } from '../media/controls.js';
import { FileCard } from '../media/file_card.js';
import { attachmentsIn, isVisual, kindOf, type Attachment } from '../media/kinds.js';
import { Thumbnail } from '../media/thumbnail.js';
import { nameOf } from '../people.js';
import { sheet, show } from '../place.js';
import { duration, shortTime } from '../times.js';
import { Icon } from '../views/icon.js';
import { useMessage } from '../watch.js';
import { readingTexts } from './texts.js';

export const tabs = ['media', 'files', 'links'] as const;
export type Tab = (typeof tabs)[number];

const linksPerMessageMax = 20;

function itemsOf(message: Message, tab: Tab): (Attachment | string)[] {
  if (tab === 'links') return [...new Set(webLinks(message.text))].slice(0, linksPerMessageMax);
  return attachmentsIn(message).filter((attachment) => isVisual(attachment) === (tab === 'media'));
}

export function hasItems(message: Message, tab: Tab): boolean {
  return itemsOf(message, tab).length > 0;
}

function showInChat({ conversation, number }: Message): void {
  show(conversation, number);
}

export function GalleryItems({ message, tab }: { message: Message; tab: Tab }): JSX.Element {
  useMessage(message);
  const origin = (
    <small>
      <bdi>{message.isMine ? texts.value.you : nameOf(message.from)}</bdi> · {shortTime(message.time)}
    </small>
  );
  const view = (item: Attachment | string): JSX.Element => {
    if (typeof item !== 'string') return tab === 'media' ? <Tile {...item} /> : <FileCard {...item} detail={origin} />;
    return (
      <a class="card-line" href={item} target="_blank" rel="noopener noreferrer nofollow">
        <Icon name="link" />
        <span>
          <bdi dir="ltr">{item.replace(/^https:\/\//, '')}</bdi>
          {origin}
        </span>
      </a>
    );
  };
  return (
    <>
      {itemsOf(message, tab).map((item, i) => (
        <li key={i}>
          {view(item)}
          {tab !== 'media' && (
            <MediaButton icon="chat" label={readingTexts().showInChat} onClick={() => showInChat(message)} />
          )}
        </li>
      ))}
    </>
  );
}

// A photo opens in the viewer, and anything else in the chat.
function Tile(attachment: Attachment): JSX.Element {
  const { message, index, file } = attachment;
  const isVideo = file.type.startsWith('video/');
  return (
    <button
      type="button"
      aria-label={`${isVideo ? texts.value.film : texts.value.picture}: ${file.name}`}
      onClick={() => {
        if (kindOf(file) === 'image') sheet.value = { kind: 'picture', message, place: index };
        else showInChat(message);
      }}
    >
      <Thumbnail {...attachment} />
      {isVideo && (
        <small class="video-details">
          <MediaIcon name="play" /> {file.durationMs > 0 && duration(file.durationMs)}
        </small>
      )}
    </button>
  );
}
