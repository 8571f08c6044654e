// Keeps the page in step with chat settings: changes and the end of a mute.
import type { ChasquiError } from '@chasqui/client';
import { useLayoutEffect } from 'preact/hooks';

import { open } from '../place.js';
import { attempt } from '../results/report.js';
import { account, listVersion, raiseList, session } from '../session.js';

const muteCheckMsMax = 30_000; // Timers pause while the device sleeps.

function onError(error: ChasquiError): void {
  if (error.code === 'INTERNAL' || error.code === 'UNKNOWN') console.error('chasqui:', error);
  else console.warn('chasqui:', error); // mostly refusals, which results/notices.tsx shows
}

function follow(): () => void {
  const stops = [
    account().on('chatSettings', raiseList),
    account().on('error', onError),
    open.subscribe((opened) => {
      if (opened?.conversation.settings.isMarkedUnread) attempt(opened.conversation.markUnread(false));
    }),
  ];
  return () => stops.forEach((stop) => stop());
}

export function useChatSettings(): void {
  useLayoutEffect(follow, []);
  const all = session.value.state === 'in' ? account().conversations : [];

  const muteEndMs = all.reduce((ms, { settings }) => Math.min(ms, Number(settings.mutedUntil ?? Infinity)), Infinity);
  useLayoutEffect(() => {
    if (muteEndMs === Infinity) return undefined;
    const timer = setTimeout(raiseList, Math.min(muteEndMs - account().serverTimeMs, muteCheckMsMax));
    return () => clearTimeout(timer);
  }, [listVersion.value]);
}
