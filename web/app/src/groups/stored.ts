// Gives views the description that the SDK has stored for a group.
import type { Conversation, Group, GroupInfo } from '@chasqui/client';
import { useEffect, useMemo } from 'preact/hooks';

import { listVersion, raiseList } from '../session.js';

const expiryCheckMsMax = 30_000; // Timers pause while the device sleeps.

// Returns undefined for a direct chat, for a non-member, and while the description is unknown. No event marks the end
// of a mute or a link, so this hook renders the views again at that time.
export function useGroupInfo(conversation: Conversation): GroupInfo | undefined {
  const group = conversation.isGroup ? (conversation as Group) : undefined;
  const info = useMemo(() => group?.knownInfo, [group, listVersion.value]);
  useEffect(() => {
    if (!group || !info) return undefined;
    const ends = [
      ...info.members.map(({ mutedUntil }) => mutedUntil),
      ...(group.inviteLinks ?? []).map(({ works, expires }) => (works ? expires : undefined)),
    ].filter((end) => end !== undefined);
    if (ends.length === 0) return undefined;
    const waitMs = Math.min(...ends.map(Number)) - group.account.serverTimeMs;
    const timer = setTimeout(raiseList, Math.min(waitMs, expiryCheckMsMax));
    return () => clearTimeout(timer);
  }, [info]);
  return info;
}
