// A chat in the list: its last message or draft, its indicators, and the button of its menu.
import type { Conversation, Group } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';

import { listedReaction } from '../alerts/arrival.js';
import { ReactionLine } from '../alerts/reaction_line.js';
import { isUnread } from '../chat_list.js';
import { draftOf, draftSummary } from '../composer/draft.js';
import { watchPending } from '../composer/outbox.js';
import { invitationLine, JoinRequestMark } from '../groups/requests.js';
import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { open, sheet, show } from '../place.js';
import { plainText } from '../plain_text.js';
import { typingLine } from '../presence/state.js';
import { listVersion } from '../session.js';
import { shortTime } from '../times.js';
import { Avatar, Name, Title } from '../views/avatar.js';
import { Icon, type IconName } from '../views/icon.js';
import { Tick } from '../views/tick.js';
import { useMessage, watchNames } from '../watch.js';
import { contextMenuHandlers } from './long_press.js';
import { ChatMenuButton, openChatMenu } from './menu_button.js';
import { organizeTexts } from './texts.js';

function Indicator({ icon, label }: { icon: IconName; label: string }): JSX.Element {
  return (
    <span class="indicator" title={label}>
      <Icon name={icon} />
      <span class="unseen">{label}</span>
    </span>
  );
}

interface BadgeProps {
  count: number;
  isMarked?: boolean; // shows a dot if the count is 0
  isMuted?: boolean;
}

export function UnreadBadge({ count, isMarked, isMuted }: BadgeProps): JSX.Element | null {
  if (count === 0 && !isMarked) return null;
  return (
    <span class={count === 0 ? 'badge is-dot' : isMuted ? 'badge is-quiet' : 'badge'}>
      {count > 999 ? '999+' : count || ''}
      <span class="unseen"> {texts.value.unread}</span>
    </span>
  );
}

export function ChatRow({ conversation, tabIndex }: { conversation: Conversation; tabIndex: number }): JSX.Element {
  watchNames();
  const t = texts.value;
  const { last, unread, unreadMentions, settings } = conversation;
  useMessage(last);
  const isOpen = open.value?.conversation === conversation;
  const draft = isOpen ? '' : draftSummary(draftOf(conversation), t).slice(0, 200);
  const typing = typingLine(conversation);
  const hasFailed = watchPending(conversation).some(({ failure }) => failure !== undefined);
  const placeholder = conversation.isInvitation ? invitationLine(conversation as Group) : '';
  const reaction = listedReaction.value?.(conversation);
  const sender = reaction?.person ?? (last && !last.isMine && last.content.kind !== 'change' && last.from);
  const time = reaction ? new Date(reaction.timeMs) : last?.time;
  // Fetches the title and picture of a group if this device lacks them.
  useEffect(() => {
    const group = conversation as Group;
    if (conversation.isGroup && !conversation.isInvitation && !(group.name && group.pictureId !== undefined))
      inBackground(group.info().then(() => listVersion.value++));
    // After a reload, the SDK has not loaded the name of somebody for whom there is only a draft.
    const { other } = conversation;
    if (other?.handle.startsWith('#'))
      void conversation.account.learn([BigInt(other.id)]).then(() => listVersion.value++);
  }, [conversation]);
  return (
    <div class="row-with-button">
      <button
        type="button"
        class={isUnread(conversation) ? 'row is-unread' : 'row'}
        tabIndex={tabIndex}
        aria-current={isOpen}
        {...(conversation.isInvitation ? {} : contextMenuHandlers((row) => openChatMenu(conversation, row)))}
        onClick={() => {
          if (conversation.isInvitation) sheet.value = { kind: 'join', link: conversation.id };
          else show(conversation);
        }}
      >
        <Avatar conversation={conversation} />
        <span class="row-text">
          <span class="row-line">
            <span class="row-title">
              <Title conversation={conversation} />
            </span>
            {time && <time dateTime={time.toISOString()}>{shortTime(time)}</time>}
          </span>
          <span class="row-line">
            {typing ? (
              <span class="row-last is-typing">
                <bdi>{typing}</bdi>
              </span>
            ) : (
              <span class="row-last">
                {draft ? (
                  <em class="row-prefix">{t.draft}: </em>
                ) : (
                  !reaction && last?.isMine && last.content.kind !== 'change' && <Tick message={last} />
                )}
                {!draft && sender && conversation.isGroup && (
                  <span class="row-prefix">
                    <Name person={sender} isPlain />
                    {': '}
                  </span>
                )}
                {reaction && !draft ? (
                  <ReactionLine text={reaction.line('text')} />
                ) : (
                  <bdi>{draft || (last ? plainText(last, t) : placeholder)}</bdi>
                )}
              </span>
            )}
            {hasFailed && <small class="trouble">{t.notSent}</small>}
            {settings.isArchived && <Indicator icon="archive" label={organizeTexts().archived} />}
            {settings.isMuted && <Indicator icon="muted" label={organizeTexts().muted} />}
            {settings.isPinned && <Indicator icon="pin" label={t.pinned} />}
            {conversation.isGroup && <JoinRequestMark group={conversation as Group} />}
            {unreadMentions > 0 && (
              <span class="badge" title={t.mentioned}>
                <span aria-hidden="true">@</span>
                <span class="unseen">{t.mentioned}</span>
              </span>
            )}
            <UnreadBadge count={unread} isMarked={settings.isMarkedUnread} isMuted={settings.isMuted} />
          </span>
        </span>
      </button>
      {!conversation.isInvitation && <ChatMenuButton conversation={conversation} tabIndex={tabIndex} />}
    </div>
  );
}
