// Replaces the composer where the user may not send. A draft can still be copied or discarded.
import type { Conversation, Group, GroupInfo } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { accountTexts } from '../account/texts.js';
import { discardDraft, draftSummary, watchDraft } from '../composer/draft.js';
import { ifConfirmed } from '../confirm.js';
import { texts } from '../i18n.js';
import { hasLeft } from '../people.js';
import { moderatedGroup } from '../place.js';
import { connection } from '../session.js';
import { fullTime } from '../times.js';
import { watchNames } from '../watch.js';

const muteCheckMsMax = 60_000;

// Returns why the user cannot send in the conversation, or '' if they can.
export function useRestriction(conversation: Conversation): string {
  const t = texts.value;
  const { account } = conversation;
  const [info, setInfo] = useState<GroupInfo>();
  const { isOnline } = connection.value;
  useEffect(() => {
    if (!conversation.isGroup || !isOnline) return undefined;
    // Without the details, the composer stays and the server decides.
    const load = (): void => void (conversation as Group).info().then(setInfo, () => setInfo(undefined));
    load();
    return account.on('group', ({ group }) => {
      if (group === conversation) load();
    });
  }, [conversation, isOnline]);
  const me = info?.members.find(({ person }) => person === account.me);
  useEffect(() => {
    moderatedGroup.value = me && me.role !== 'member' ? conversation : undefined;
  }, [conversation, me?.role]);
  const mutedMs = (me?.mutedUntil?.getTime() ?? 0) - Date.now();
  useEffect(() => {
    if (!info || mutedMs <= 0) return undefined;
    const timer = setTimeout(() => setInfo({ ...info }), Math.min(mutedMs, muteCheckMsMax));
    return () => clearTimeout(timer);
  }, [info]);

  if (conversation.other?.status === 'deleted') return t.reasons.ACCOUNT_DELETED;
  if (hasLeft(conversation)) return t.notMember;
  if (!info || !me) return '';
  if (me.mutedUntil && mutedMs > 0) return t.mutedUntil(fullTime(me.mutedUntil));
  const { send } = info.permissions;
  if (send === 'member' || me.role === send || me.role === 'owner') return '';
  return t.onlyRoleSends[send];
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
