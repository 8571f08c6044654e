// What can be done with a message: beside it on a wide screen, at the lower edge on a phone.
import type { Message } from '@chasqui/client';
import type { JSX } from 'preact';

import { details } from '../account/details.js';
import { accountTexts } from '../account/texts.js';
import { beginEdit, beginReply, isEditable } from '../composer/draft.js';
import { ifConfirmed } from '../confirm.js';
import { texts, type Texts } from '../i18n.js';
import { isErased } from '../message_lookup.js';
import { hasLeft } from '../people.js';
import { attempt, moderatedGroup, pinned, sheet, tell, type Sheet } from '../place.js';
import { dropShown } from '../timeline.js';
import { save } from '../pictures.js';
import { useMessage } from '../watch.js';
import { closeSheet, Dialog } from './dialog.js';
import { Icon, type IconName } from './icon.js';

const signs = ['👍', '❤️', '😂', '😮', '😢', '🙏', '🎉', '👀'];

interface Action {
  icon: IconName;
  label: string;
  run: () => void;
}

// Replies, reactions, edits and pins need an accepted message in a conversation that the user still belongs to.
function acceptsActions(message: Message): boolean {
  return message.number !== undefined && !isErased(message) && !hasLeft(message.conversation);
}

function actionsOf(message: Message, t: Texts): Action[] {
  const { content, isMine, number } = message;
  const isPinned = pinned.value.some((one) => one.number === number);
  const show = (value: Sheet) => () => {
    sheet.value = value;
  };
  const isText = content.kind === 'text' || (content.kind === 'files' && content.text !== '');
  const isActive = acceptsActions(message);
  const all: [boolean, Action][] = [
    [isActive, { icon: 'reply', label: t.reply, run: () => beginReply(message) }],
    [
      isText,
      {
        icon: 'copy',
        label: t.copy,
        run: () => {
          attempt(navigator.clipboard.writeText(message.text), t.copied);
        },
      },
    ],
    [isActive && isEditable(message), { icon: 'edit', label: t.edit, run: () => beginEdit(message) }],
    [message.isForwardable, { icon: 'forward', label: t.forward, run: show({ kind: 'forward', message }) }],
    [
      content.kind === 'files',
      {
        icon: 'down',
        label: t.saveFile,
        run: () => {
          if (content.kind === 'files')
            content.files.forEach(({ name }, place) => {
              attempt(save(message, place, name));
            });
        },
      },
    ],
    [
      isActive,
      {
        icon: 'pin',
        label: isPinned ? t.unpin : t.pin,
        run: () => {
          attempt(isPinned ? message.unpin() : message.pin());
        },
      },
    ],
    [
      isMine && number !== undefined,
      { icon: 'info', label: t.messageInfo, run: show({ kind: 'messageInfo', message }) },
    ],
    [
      number !== undefined,
      {
        icon: 'trash',
        label: t.deleteForMe,
        run: () => {
          ifConfirmed(t.deleteForMe, t.confirm.deleteForMe, () =>
            attempt(message.hide().then(() => dropShown(message))),
          );
        },
      },
    ],
    [
      (isMine || moderatedGroup.value === message.conversation) && isActive,
      {
        icon: 'trash',
        label: t.deleteForAll,
        run: () => {
          ifConfirmed(t.deleteForAll, t.confirm.deleteForAll, () => {
            attempt(message.delete());
            if (!message.conversation.account.isOnline) tell(t.deletionWaiting);
          });
        },
      },
    ],
    [
      !isMine && !isErased(message) && details.value !== undefined,
      { icon: 'flag', label: accountTexts().report, run: show({ kind: 'reportMessage', message }) },
    ],
  ];
  return all.filter(([isPossible]) => isPossible).map(([, action]) => action);
}

export function MessageMenu({ message, at }: { message: Message; at: DOMRect }): JSX.Element {
  const t = texts.value;
  useMessage(message);
  const own = message.reactions.find(({ from }) => from === message.conversation.account.me)?.text;
  const below = at.bottom < innerHeight / 2;
  const style = {
    '--x': `${String(Math.round(message.isMine ? at.right : at.left))}px`,
    '--y': `${String(Math.round(below ? at.bottom : innerHeight - at.top))}px`,
  };
  const kind = `menu ${below ? 'is-below' : 'is-above'} ${message.isMine ? 'is-mine' : ''}`;
  return (
    <Dialog title={t.more} kind={kind} style={style}>
      <div class="signs" role="group" aria-label={t.react}>
        {signs.map((sign) => (
          <button
            key={sign}
            type="button"
            aria-pressed={sign === own}
            disabled={!acceptsActions(message)}
            onClick={() => {
              attempt(message.react(sign === own ? '' : sign));
              closeSheet();
            }}
          >
            {sign}
          </button>
        ))}
      </div>
      <ul class="actions">
        {actionsOf(message, t).map(({ icon, label, run }) => (
          <li key={label}>
            <button
              type="button"
              onClick={() => {
                closeSheet();
                run();
              }}
            >
              <Icon name={icon} /> {label}
            </button>
          </li>
        ))}
      </ul>
    </Dialog>
  );
}
