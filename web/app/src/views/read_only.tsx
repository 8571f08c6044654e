// Replaces the composer where the user may not send. A draft can still be copied or discarded.
import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';

import { accountTexts } from '../account/texts.js';
import { discardDraft, draftSummary, watchDraft } from '../composer/draft.js';
import { ifConfirmed } from '../confirm.js';
import { chatTexts } from '../groups/chat_texts.js';
import { may } from '../groups/rights.js';
import { useGroupInfo } from '../groups/stored.js';
import { texts } from '../i18n.js';
import { fullTime } from '../times.js';
import { watchNames } from '../watch.js';

// Returns why the user cannot send in the conversation, or '' if they can.
export function useRestriction(conversation: Conversation): string {
  const t = texts.value;
  const info = useGroupInfo(conversation);
  if (conversation.other?.status === 'deleted') return t.reasons.ACCOUNT_DELETED;
  if (may(conversation, 'send')) return '';
  const last = conversation.last?.content;
  if (last?.kind === 'change' && last.what === 'deleteGroup') return chatTexts().isDeleted;
  const me = info?.members.find(({ person }) => person === conversation.account.me);
  if (!info || !me) return t.notMember;
  if (me.mutedUntil) return t.mutedUntil(fullTime(me.mutedUntil));
  const { send } = info.permissions;
  return send === 'member' ? '' : t.onlyRoleSends[send];
}

export function SuspensionNotice({ conversation }: { conversation: Conversation }): JSX.Element | null {
  watchNames();
  if (conversation.other?.status !== 'suspended') return null;
  return (
    <div class="decision read-only">
      <p role="status">{accountTexts().recipientIsSuspended}</p>
    </div>
  );
}

export function ReadOnly({ conversation, reason }: { conversation: Conversation; reason: string }): JSX.Element {
  const t = texts.value;
  const draft = draftSummary(watchDraft(conversation), t);
  const discard = (): void => ifConfirmed(t.discard, t.confirm.discardUnsent, () => discardDraft(conversation));
  return (
    <footer class="decision read-only">
      <p role="status">{reason}</p>
      <textarea
        readOnly
        disabled={!draft}
        rows={1}
        dir="auto"
        aria-label={t.draft}
        placeholder={t.message}
        value={draft}
      />
      {draft && (
        <button type="button" class="button" onClick={discard}>
          {t.discard}
        </button>
      )}
    </footer>
  );
}
