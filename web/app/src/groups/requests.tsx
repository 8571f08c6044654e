// Shows an admin that people are waiting to join: in the chat list, and in the open chat.
import type { Conversation, Group } from '@chasqui/client';
import type { JSX } from 'preact';

import { texts } from '../i18n.js';
import { nameOf } from '../people.js';
import { sheet } from '../place.js';
import { Icon } from '../views/icon.js';
import { watchNames } from '../watch.js';
import { chatTexts } from './chat_texts.js';
import { useGroupInfo } from './stored.js';

export function JoinRequestMark({ group }: { group: Group }): JSX.Element | null {
  watchNames();
  const count = group.joinRequestCount;
  if (!count) return null;
  return (
    <span class="badge join-mark" title={chatTexts().requestCount(count)}>
      <Icon name="user" />
      <span aria-hidden="true">{count}</span>
      <span class="unseen">{chatTexts().requestCount(count)}</span>
    </span>
  );
}

export function JoinRequestBar({ conversation }: { conversation: Conversation }): JSX.Element | null {
  const t = chatTexts();
  const [first, ...others] = useGroupInfo(conversation)?.requests ?? [];
  if (!first) return null;
  return (
    <button type="button" class="join-requests" onClick={() => (sheet.value = { kind: 'about', conversation })}>
      <Icon name="user" />
      <span>{others.length > 0 ? t.requestCount(others.length + 1) : t.wantsToJoin(nameOf(first))}</span>
      <strong>{t.review}</strong>
    </button>
  );
}

// The second line of an invitation's row in the chat list.
export function invitationLine({ invitation }: Group): string {
  return invitation?.by ? chatTexts().invitationFrom(nameOf(invitation.by)) : texts.value.invitation;
}
