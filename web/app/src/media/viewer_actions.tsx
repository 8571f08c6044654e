// What the photo viewer can do with its message: reply, react, forward, share and save.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { beginReply } from '../composer/draft.js';
import { EmojiPicker } from '../emoji/picker.js';
import { texts } from '../i18n.js';
import { canShare, save, share } from '../pictures.js';
import { open, sheet, show } from '../place.js';
import { readingTexts } from '../reading/texts.js';
import { attempt } from '../results/report.js';
import { closeSheet, Dialog } from '../views/dialog.js';
import { Icon, IconButton } from '../views/icon.js';
import { acceptsActions, ownReaction, ReactionRow, toggleReaction } from '../views/reaction_row.js';
import { useMessage } from '../watch.js';
import { MediaButton } from './controls.js';
import type { Attachment } from './kinds.js';
import type { Source } from './source.js';
import { mediaTexts } from './texts.js';

export function ViewerActions({ photo, source }: { photo: Attachment; source: Source }): JSX.Element {
  const t = texts.value;
  const { message, index, file } = photo;
  const { conversation } = message;
  const loaded = source.loaded.value;
  const reply = (): void => {
    if (open.peek()?.conversation === conversation) closeSheet();
    else show(conversation, message.number);
    beginReply(message);
  };
  return (
    <>
      {acceptsActions(message) && <ReactButton key={message.number} {...photo} />}
      {acceptsActions(message) && <IconButton icon="reply" label={t.reply} onClick={reply} />}
      {message.isForwardable && (
        <IconButton icon="forward" label={t.forward} onClick={() => (sheet.value = { kind: 'forward', message })} />
      )}
      {canShare(file) && (
        <IconButton
          icon="share"
          label={mediaTexts().share}
          disabled={!loaded}
          onClick={() => loaded && attempt(share(file, loaded))}
        />
      )}
      <MediaButton icon="chat" label={readingTexts().showInChat} onClick={() => show(conversation, message.number)} />
      <MediaButton icon="download" label={t.saveFile} onClick={() => attempt(save(message, index, file.name))} />
    </>
  );
}

function ReactButton({ message }: Attachment): JSX.Element {
  const { react: label } = texts.value;
  useMessage(message);
  const [shown, setShown] = useState<'row' | 'picker'>();
  const close = (): void => setShown(undefined);
  const react = (emoji: string): void => {
    toggleReaction(message, emoji);
    close();
  };
  const own = ownReaction(message);
  return (
    <>
      <button
        type="button"
        class="icon-button viewer-react"
        aria-label={own ? `${label}: ${own}` : label}
        title={label}
        aria-haspopup="dialog"
        onClick={() => setShown('row')}
      >
        {own ?? <Icon name="smile" />}
      </button>
      {shown && (
        <Dialog title={label} kind="menu of-viewer" close={close}>
          {shown === 'row' ? (
            <ReactionRow message={message} react={react} showAll={() => setShown('picker')} />
          ) : (
            <EmojiPicker onPick={react} close={close} />
          )}
        </Dialog>
      )}
    </>
  );
}
