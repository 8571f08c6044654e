// A picture, as large as the window.
import type { Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { reloadOnError } from '../media_retry.js';
import { nameOf } from '../people.js';
import { addressOf, save } from '../pictures.js';
import { attempt } from '../place.js';
import { fullTime } from '../times.js';
import { Dialog } from './dialog.js';

export function Viewer({ message, place }: { message: Message; place: number }): JSX.Element {
  const t = texts.value;
  const [address, setAddress] = useState<string>();
  const { content } = message;
  const name = content.kind === 'files' ? (content.files[place]?.name ?? '') : '';
  useEffect(() => {
    attempt(addressOf(message, place).then(setAddress));
  }, [message, place]);
  return (
    <Dialog title={`${message.isMine ? t.you : nameOf(message.from)}, ${fullTime(message.time)}`} kind="viewer">
      {address && <img src={address} alt={name} onError={reloadOnError(message, place)} />}
      <button
        type="button"
        class="button"
        onClick={() => {
          attempt(save(message, place, name));
        }}
      >
        {t.saveFile}
      </button>
    </Dialog>
  );
}
