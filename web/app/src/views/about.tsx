// About the other one, or about a group; and what is set for a conversation.
import type { Conversation, Group } from '@chasqui/client';
import type { JSX } from 'preact';

import { details } from '../account/details.js';
import { accountTexts } from '../account/texts.js';
import { ifConfirmed } from '../confirm.js';
import { GroupDetails } from '../groups/details.js';
import { texts } from '../i18n.js';
import { hasLeft, isOwnNotes, shownHandle, titleOf } from '../people.js';
import { open, personLink, sheet } from '../place.js';
import { chatDialog } from '../reading/state.js';
import { readingTexts } from '../reading/texts.js';
import { attempt } from '../results/report.js';
import { raiseList } from '../session.js';
import { watchNames } from '../watch.js';
import { Avatar, KindBadge, StatusBadge } from './avatar.js';
import { closeSheet, Dialog } from './dialog.js';
import { Disappearing } from './disappearing.js';
import { Icon } from './icon.js';

export function About({ conversation }: { conversation: Conversation }): JSX.Element {
  const t = texts.value;
  const { other } = conversation;
  watchNames();
  const gallery = open.value?.conversation === conversation && (
    <button
      type="button"
      class="button"
      onClick={() => {
        closeSheet();
        chatDialog.value = 'gallery';
      }}
    >
      <Icon name="image" /> {readingTexts().gallery}
    </button>
  );
  if (conversation.isGroup && !hasLeft(conversation))
    return (
      <GroupDetails group={conversation as Group}>
        {gallery}
        <Disappearing conversation={conversation} />
      </GroupDetails>
    );
  return (
    <Dialog title={other ? t.aboutPerson : t.aboutGroup}>
      <div class="about-head">
        <Avatar conversation={conversation} size="large" />
        <h3>
          <bdi>{titleOf(conversation)}</bdi>
          <KindBadge person={other} />
          <StatusBadge person={other} />
        </h3>
        {other && (
          <button
            type="button"
            class="button plain"
            aria-label={`${t.copyLink}: @${shownHandle(other)}`}
            onClick={() => {
              attempt(navigator.clipboard.writeText(personLink(other.handle)), t.copied);
            }}
          >
            <bdi>@{shownHandle(other)}</bdi> <Icon name="copy" />
          </button>
        )}
      </div>
      {gallery}
      {hasLeft(conversation) ? (
        <p>{t.notMember}</p>
      ) : (
        <>
          <Disappearing conversation={conversation} />
          <Blocking conversation={conversation} />
        </>
      )}
      {other && !isOwnNotes(conversation) && details.value && (
        <button
          type="button"
          class="button grave"
          onClick={() => (sheet.value = { kind: 'reportPerson', person: other })}
        >
          <Icon name="flag" /> {accountTexts().report}
        </button>
      )}
    </Dialog>
  );
}

function Blocking({ conversation }: { conversation: Conversation }): JSX.Element | null {
  const t = texts.value;
  if (isOwnNotes(conversation)) return null;
  const apply = (change: Promise<void>): void => {
    attempt(change.then(raiseList));
    closeSheet();
  };
  return (
    <button
      type="button"
      class={`button ${conversation.isBlocked ? '' : 'grave'}`}
      onClick={() => {
        if (conversation.isBlocked) apply(conversation.unblock());
        else ifConfirmed(t.block, t.confirm.block(titleOf(conversation)), () => apply(conversation.block()));
      }}
    >
      <Icon name="block" /> {conversation.isBlocked ? t.unblock : t.block}
    </button>
  );
}
