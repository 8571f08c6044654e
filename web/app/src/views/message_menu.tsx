// What can be done with a message: beside it on a wide screen, at the lower edge on a phone.
import type { Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { details } from '../account/details.js';
import { accountTexts } from '../account/texts.js';
import { beginEdit, beginReply, isEditable } from '../composer/draft.js';
import { ifConfirmed } from '../confirm.js';
import { mayReplyPrivately, replyPrivately } from '../contacts/reply_privately.js';
import { contactTexts } from '../contacts/texts.js';
import { EmojiPicker } from '../emoji/picker.js';
import { may } from '../groups/rights.js';
import { texts, type Texts } from '../i18n.js';
import { detailTexts } from '../message_details/texts.js';
import { unsentActions } from '../message_details/unsent_actions.js';
import { isErased } from '../message_lookup.js';
import { sheet, type Sheet } from '../place.js';
import { isSelectable, select } from '../reading/state.js';
import { readingTexts } from '../reading/texts.js';
import { dropShown } from '../timeline.js';
import { save } from '../pictures.js';
import { attempt, tell } from '../results/report.js';
import { useMessage } from '../watch.js';
import { closeSheet, Dialog } from './dialog.js';
import type { IconName } from './icon.js';
import { MenuAction } from './menu_action.js';
import { MenuSubject } from './menu_subject.js';
import { isPinned } from './pins.js';
import { acceptsActions, ReactionRow, toggleReaction } from './reaction_row.js';

const subjectId = 'menu-subject';

interface Action {
  icon: IconName;
  label: string;
  run: () => void;
}

function actionsOf(message: Message, selectedText: string, t: Texts): Action[] {
  const { content, isMine, number } = message;
  const show = (value: Sheet) => () => {
    sheet.value = value;
  };
  const isText = content.kind === 'text' || (content.kind === 'files' && content.text !== '');
  const isActive = acceptsActions(message);
  const all: [boolean, Action][] = [
    [isActive, { icon: 'reply', label: t.reply, run: () => beginReply(message) }],
    [
      mayReplyPrivately(message),
      { icon: 'user', label: contactTexts().replyPrivately, run: () => attempt(replyPrivately(message)) },
    ],
    [
      isText || selectedText !== '',
      {
        icon: 'copy',
        label: selectedText ? detailTexts().copySelection : t.copy,
        run: () => {
          attempt(navigator.clipboard.writeText(selectedText || message.text), t.copied);
        },
      },
    ],
    [isActive && isEditable(message), { icon: 'edit', label: t.edit, run: () => beginEdit(message) }],
    [message.isForwardable, { icon: 'forward', label: t.forward, run: show({ kind: 'forward', message }) }],
    [
      content.kind === 'files',
      {
        icon: 'download',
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
      isActive && may(message.conversation, 'pin'),
      {
        icon: 'pin',
        label: isPinned(message) ? t.unpin : t.pin,
        run: () => {
          attempt(isPinned(message) ? message.unpin() : message.pin());
        },
      },
    ],
    [
      number !== undefined && !isErased(message),
      {
        icon: 'star',
        label: message.isStarred ? readingTexts().unstar : readingTexts().star,
        run: () => attempt(message.isStarred ? message.unstar() : message.star()),
      },
    ],
    [isSelectable(message), { icon: 'select', label: readingTexts().select, run: () => select(message) }],
    [number !== undefined, { icon: 'info', label: t.messageInfo, run: show({ kind: 'messageInfo', message }) }],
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
      (isMine || may(message.conversation, 'deleteOthersMessages')) && isActive,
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
  return [...all.filter(([isPossible]) => isPossible).map(([, action]) => action), ...unsentActions(message)];
}

export function MessageMenu({
  message,
  at,
  selectedText,
  isForReaction,
}: Extract<Sheet, { kind: 'message' }>): JSX.Element {
  const t = texts.value;
  useMessage(message);
  const [isPicking, setPicking] = useState(false);
  const react = (emoji: string): void => {
    toggleReaction(message, emoji);
    closeSheet();
  };
  const onlyReacts = isForReaction && acceptsActions(message);
  const subject = <MenuSubject id={subjectId} message={message} at={at} />;
  if (isPicking)
    return (
      <Dialog title={t.react} kind="menu of-message has-picker" describedBy={subjectId}>
        {subject}
        <EmojiPicker onPick={react} close={closeSheet} />
      </Dialog>
    );
  return (
    <Dialog title={onlyReacts ? t.react : t.more} kind="menu of-message" describedBy={subjectId}>
      {subject}
      {acceptsActions(message) && <ReactionRow message={message} react={react} showAll={() => setPicking(true)} />}
      {!onlyReacts && (
        <ul class="actions">
          {actionsOf(message, selectedText, t).map((item) => (
            <MenuAction key={item.label} {...item} />
          ))}
        </ul>
      )}
    </Dialog>
  );
}
