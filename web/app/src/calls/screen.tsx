// The call screen, and the bar to which it shrinks.
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { titleOf } from '../people.js';
import { Avatar } from '../views/avatar.js';
import { Icon, IconButton, type IconName } from '../views/icon.js';
import { DeviceChoices } from './devices.js';
import { screenTexts } from './screen_texts.js';
import type { CallSession } from './session.js';
import { shownCall } from './state.js';
import { callDuration } from './texts.js';

const settlingMs = 500;

interface Props {
  session: CallSession;
}

export function CallScreen(): JSX.Element | null {
  const session = shownCall.value as CallSession | undefined;
  if (!session) return null;
  return session.isSmall.value ? <Bar session={session} /> : <Large key={session} session={session} />;
}

// False for a moment after the buttons have changed, so that a tap that was meant for an earlier one does nothing.
function useSettled(layout: string): boolean {
  const [settled, setSettled] = useState<string>();
  useEffect(() => {
    const timer = setTimeout(() => setSettled(layout), settlingMs);
    return () => clearTimeout(timer);
  }, [layout]);
  return settled === layout;
}

function Large({ session }: Props): JSX.Element {
  const t = screenTexts();
  const { conversation, capture, problem } = session;
  const dialog = useRef<HTMLDialogElement>(null);
  const [showsDevices, setShowsDevices] = useState(false);
  useLayoutEffect(() => {
    const element = dialog.current;
    element?.showModal();
    return () => element?.close();
  }, []);
  // No button has the focus at first, so a key that was meant for the composer cannot answer the call.
  useLayoutEffect(() => dialog.current?.focus(), [session.isRinging, session.isOver]);
  const peer = session.peer.value;
  const isSettled = useSettled([session.isRinging, session.isOver, peer !== undefined].join());
  const theirVideo = peer?.remote.value.hasVideo && peer.video.value;
  const ownVideo = capture.screen.value ?? capture.camera.value;
  const dismiss = (): void => (session.isOver ? session.close() : void (session.isSmall.value = true));
  const onEscape = (event: Event): void => {
    if (!showsDevices || !event.cancelable) return dismiss();
    event.preventDefault();
    setShowsDevices(false);
  };
  return (
    <dialog
      ref={dialog}
      class={`call ${theirVideo ? 'has-video' : ''}`}
      aria-label={titleOf(conversation)}
      tabIndex={-1}
      onCancel={onEscape}
      onKeyDown={(event) => event.stopPropagation()} // The shortcuts of the chat behind it must not act.
    >
      {theirVideo && <Video track={theirVideo} class="call-theirs" />}
      <header>
        {!session.isOver && <IconButton icon="down" label={t.shrink} onClick={dismiss} />}
        {!theirVideo && <Avatar conversation={conversation} />}
        <h2>
          <bdi>{titleOf(conversation)}</bdi>
        </h2>
        <StatusLine session={session} />
        <p role="status">{peer?.remote.value.isMuted && t.isMuted}</p>
      </header>
      {ownVideo && <Video track={ownVideo} class={`call-own ${capture.screen.value ? '' : 'is-mirrored'}`} />}
      <footer>
        {problem.value && (
          <p class="call-problem" role="alert">
            {t.problems[problem.value]}
          </p>
        )}
        {showsDevices && peer && <DeviceChoices session={session} />}
        <div class={`call-controls ${isSettled ? '' : 'is-new'}`}>
          <Controls session={session} showsDevices={showsDevices} setShowsDevices={setShowsDevices} />
        </div>
      </footer>
    </dialog>
  );
}

function Controls({
  session,
  showsDevices,
  setShowsDevices,
}: Props & { showsDevices: boolean; setShowsDevices: (shows: boolean) => void }): JSX.Element {
  const t = screenTexts();
  const { capture } = session;
  if (session.isOver) {
    return (
      <>
        <Control icon="close" label={t.close} run={() => session.close()} />
        {session.status.value === 'notStarted' && (
          <Control icon="phone" label={t.tryAgain} kind="is-go" run={() => session.dial()} />
        )}
      </>
    );
  }
  if (session.isRinging) {
    return (
      <>
        <Control icon="hangUp" label={t.decline} kind="is-stop" run={() => session.hangUp()} />
        {session.hasVideo && <Control icon="phone" label={t.answerWithoutVideo} run={() => session.answer(false)} />}
        <Control
          icon={session.hasVideo ? 'camera' : 'phone'}
          label={t.answer}
          kind="is-go"
          run={() => session.answer(session.hasVideo)}
        />
      </>
    );
  }
  const [isMuted, hasCamera, sharesScreen] = [
    capture.isMuted.value,
    Boolean(capture.camera.value),
    Boolean(capture.screen.value),
  ];
  return (
    <>
      {session.peer.value && (
        <>
          <Control
            icon={isMuted ? 'microphoneOff' : 'microphone'}
            label={t.mute}
            isOn={isMuted}
            run={() => capture.setMuted(!isMuted)}
          />
          <Control
            icon={hasCamera ? 'camera' : 'cameraOff'}
            label={t.camera}
            isOn={hasCamera}
            run={() => (hasCamera ? capture.close('camera') : capture.open('camera'))}
          />
          {'getDisplayMedia' in navigator.mediaDevices && (
            <Control
              icon="screen"
              label={t.shareScreen}
              isOn={sharesScreen}
              run={() => (sharesScreen ? capture.close('screen') : capture.shareScreen())}
            />
          )}
          <Control icon="settings" label={t.devices} isOn={showsDevices} run={() => setShowsDevices(!showsDevices)} />
        </>
      )}
      <Control icon="hangUp" label={t.hangUp} kind="is-stop" run={() => session.hangUp()} />
    </>
  );
}

interface ControlProps {
  icon: IconName;
  label: string;
  run: () => unknown;
  kind?: string;
  isOn?: boolean;
}

function Control({ icon, label, run, kind = '', isOn }: ControlProps): JSX.Element {
  return (
    <button type="button" class={`call-control ${kind}`} aria-pressed={isOn} onClick={() => void run()}>
      <Icon name={icon} />
      <span>{label}</span>
    </button>
  );
}

function Bar({ session }: Props): JSX.Element {
  const t = screenTexts();
  const { capture, conversation, problem } = session;
  const isMuted = capture.isMuted.value;
  const button = useRef<HTMLButtonElement>(null);
  useEffect(() => {
    if (document.activeElement === document.body) button.current?.focus();
  }, []);
  return (
    <section class="call-bar" aria-label={t.expand}>
      <button ref={button} type="button" onClick={() => session.expand()}>
        <Icon name={capture.screen.value ? 'screen' : capture.camera.value ? 'camera' : 'phone'} />
        <bdi>{titleOf(conversation)}</bdi>
        <span class="unseen">{t.expand}</span>
      </button>
      <StatusLine session={session} />
      {session.peer.value && (
        <IconButton
          icon={isMuted ? 'microphoneOff' : 'microphone'}
          label={t.mute}
          pressed={isMuted}
          onClick={() => capture.setMuted(!isMuted)}
        />
      )}
      <IconButton
        icon={session.isOver ? 'close' : 'hangUp'}
        label={session.isOver ? t.close : session.isRinging ? t.decline : t.hangUp}
        onClick={() => session.hangUp()}
      />
      {problem.value && <p role="alert">{t.problems[problem.value]}</p>}
    </section>
  );
}

function StatusLine({ session }: Props): JSX.Element {
  const status = session.status.value;
  const sinceMs = session.connectedAtMs.value;
  const [nowMs, setNowMs] = useState(performance.now());
  useEffect(() => {
    const timer = status ? undefined : setInterval(() => setNowMs(performance.now()), 250);
    return () => clearInterval(timer);
  }, [status]);
  return (
    <div class="call-status">
      <span role="status">{status && screenTexts().statuses[status]}</span>
      {!status && (
        <span role="timer">{callDuration(Math.max(0, Math.floor((nowMs - (sinceMs ?? nowMs)) / 1_000)))}</span>
      )}
    </div>
  );
}

function Video({ track, class: kind }: { track: MediaStreamTrack; class: string }): JSX.Element {
  const video = useRef<HTMLVideoElement>(null);
  useLayoutEffect(() => {
    if (video.current) video.current.srcObject = new MediaStream([track]);
  }, [track]);
  return <video ref={video} class={kind} autoPlay muted playsInline aria-hidden="true" />;
}
