// The menu of a chat: beside its button on a wide screen, and at the bottom edge on a phone.
import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';

import { isUnread } from '../chat_list.js';
import { discardDraft } from '../composer/draft.js';
import { ifConfirmed } from '../confirm.js';
import { texts } from '../i18n.js';
import { hasLeft, isOwnNotes, titleOf } from '../people.js';
import { open, sheet, show, type MenuItem, type Sheet } from '../place.js';
import { attempt, attemptWithProgress } from '../results/report.js';
import { raiseList } from '../session.js';
import { fullTime } from '../times.js';
import { Dialog } from '../views/dialog.js';
import { MenuAction } from '../views/menu_action.js';
import { watchNames } from '../watch.js';
import { organizeTexts } from './texts.js';

function closeIfOpen(chat: Conversation): void {
  if (open.value?.conversation === chat) show(undefined);
}

function settingItems(chat: Conversation): (MenuItem | false)[] {
  const t = organizeTexts();
  const { isMuted, isPinned, isArchived, isDeleted, starred } = chat.settings;
  const opens = (kind: 'mute' | 'starred') => (): void => void (sheet.value = { kind, conversation: chat });
  const closes = (change: () => Promise<void>) => (): void => {
    closeIfOpen(chat);
    attempt(change());
  };
  const mute: MenuItem = isMuted
    ? { icon: 'bell', label: t.unmute, run: () => attempt(chat.unmuteNotifications()) }
    : { icon: 'muted', label: t.mute, run: opens('mute') };
  if (isDeleted) return [!isOwnNotes(chat) && mute];
  return [
    starred.length > 0 && { icon: 'star', label: t.starred, run: opens('starred') },
    isUnread(chat)
      ? { icon: 'checks', label: t.markRead, run: () => attempt(chat.account.refresh().then(() => chat.markRead())) }
      : { icon: 'chat', label: t.markUnread, run: closes(() => chat.markUnread()) },
    {
      icon: 'pin',
      label: isPinned ? t.unpin : t.pin,
      run: () => attempt(isPinned ? chat.unpinChat() : chat.pinChat()),
    },
    !isOwnNotes(chat) && mute,
    isArchived
      ? { icon: 'archive', label: t.unarchive, run: () => attempt(chat.unarchive()) }
      : { icon: 'archive', label: t.archive, run: closes(() => chat.archive()) },
  ];
}

function itemsOf(chat: Conversation): MenuItem[] {
  const t = organizeTexts();
  const title = `\u2068${titleOf(chat)}\u2069`; // isolates a name that has the other writing direction
  const clear = (): void => attemptWithProgress(chat.clearChat().then(raiseList), t.clearing);
  const remove = (): void => {
    closeIfOpen(chat);
    attemptWithProgress(
      chat
        .deleteChat()
        .then(() => discardDraft(chat))
        .then(raiseList),
      t.clearing,
    );
  };
  const deleteMeans = t.deleteMeans(title) + (chat.isGroup && !hasLeft(chat) ? ` ${t.staysInGroup}` : '');
  // The server stores settings only for a chat that has had a message.
  const hasSettings = chat.lastActivity !== undefined && !chat.isRequest && !chat.isBlocked;
  const items: (MenuItem | false)[] = [
    ...(hasSettings ? settingItems(chat) : []),
    chat.last !== undefined && {
      icon: 'clear',
      label: t.clear,
      run: () => ifConfirmed(t.clear, t.clearMeans(title), clear),
    },
    { icon: 'trash', label: t.delete, run: () => ifConfirmed(t.delete, deleteMeans, remove) },
  ];
  return items.filter((item) => item !== false);
}

export function ChatMenu({ conversation, at, extra }: Extract<Sheet, { kind: 'chatMenu' }>): JSX.Element {
  watchNames();
  const t = organizeTexts();
  const items = [...extra, ...itemsOf(conversation)];
  const { mutedUntil } = conversation.settings;
  const style = {
    '--x': texts.value.direction === 'rtl' ? `${String(at.left)}px` : `calc(${String(at.right)}px - 17rem)`,
    '--y': `${String(at.bottom)}px`,
    '--items': String(items.length),
  };
  return (
    <Dialog title={t.chatMenu} kind="menu chat-menu" style={style}>
      <p class="menu-title">
        <bdi>{titleOf(conversation)}</bdi>
        {mutedUntil && <small>{t.mutedUntil(fullTime(mutedUntil))}</small>}
      </p>
      <ul class="actions">
        {items.map((item) => (
          <MenuAction key={item.label} {...item} />
        ))}
      </ul>
    </Dialog>
  );
}
