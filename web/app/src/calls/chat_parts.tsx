// What a chat shows of calls: the buttons in its header, and a call's message.
import type { Content, Conversation, Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useReducer } from 'preact/hooks';

import { serverSettings } from '../login/server_settings.js';
import { isOwnNotes } from '../people.js';
import { Icon, IconButton } from '../views/icon.js';
import { watchNames } from '../watch.js';
import { startCall } from './begin.js';
import { callLine, callTexts } from './texts.js';
import { ringMs } from '../../../sdk/src/calls/ring_time.js';

function canCall(conversation: Conversation): boolean {
  watchNames();
  const { other, isRequest, isBlocked } = conversation;
  if (!serverSettings.value?.calls || !other || isOwnNotes(conversation)) return false;
  return !other.isBot && !other.status && !isRequest && !isBlocked;
}

export function CallButtons({ conversation }: { conversation: Conversation }): JSX.Element | null {
  const t = callTexts();
  if (!canCall(conversation)) return null;
  return (
    <>
      <IconButton icon="phone" label={t.voiceCall} onClick={() => startCall(conversation, false)} />
      <IconButton icon="camera" label={t.videoCall} onClick={() => startCall(conversation, true)} />
    </>
  );
}

interface Props {
  message: Message;
  call: Extract<Content, { kind: 'call' }>;
}

export function CallCard({ message, call }: Props): JSX.Element {
  const t = callTexts();
  const { conversation, isMine } = message;
  const ringsForMs = message.time.getTime() + ringMs - conversation.account.serverTimeMs;
  const [, render] = useReducer((count: number, _: undefined) => count + 1, 0);
  useEffect(() => {
    const timer = ringsForMs > 0 ? setTimeout(render, ringsForMs + 100, undefined) : undefined;
    return () => clearTimeout(timer);
  }, [message.time]);
  // A caller that has vanished never records the end.
  const shown: Props['call'] =
    !call.outcome && !call.isAnswered && ringsForMs <= 0 ? { ...call, outcome: 'missed' } : call;
  const isMissed = !isMine && (shown.outcome === 'missed' || shown.outcome === 'busy');
  return (
    <p class={`card-line call-card ${isMissed ? 'is-missed' : ''}`}>
      <Icon name={call.hasVideo ? 'camera' : 'phone'} />
      <span>
        <span>{callLine(shown, isMine)}</span>
        {isMissed && canCall(conversation) && (
          <button type="button" class="card-action" onClick={() => startCall(conversation, call.hasVideo)}>
            {t.callBack}
          </button>
        )}
      </span>
    </p>
  );
}
