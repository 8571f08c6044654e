// Says how far back this browser's copy of the history reaches.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { account, connection } from '../session.js';
import { fullTime } from '../times.js';
import { accessTexts } from './access_texts.js';

const refreshMs = 1_000; // The copy grows in the background, without an event.

function storedSinceMs(): number {
  return account().conversations.reduce((latest, { storedSince }) => Math.max(latest, Number(storedSince ?? 0)), 0);
}

export function StoredHistory(): JSX.Element | null {
  const [sinceMs, setSinceMs] = useState(storedSinceMs);
  useEffect(() => {
    const timer = setInterval(() => setSinceMs(storedSinceMs()), refreshMs);
    return () => clearInterval(timer);
  }, []);
  const { isOnline, isSynced } = connection.value;
  if (isOnline && !isSynced) return null;
  const { hasAllMessages, hasMessagesSince } = accessTexts();
  return <small>{sinceMs ? hasMessagesSince(fullTime(new Date(sinceMs))) : hasAllMessages}</small>;
}
