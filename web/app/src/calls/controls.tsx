// The buttons of a call, which the call screen and the bar share. A white button always means that its device is on.
import type { ComponentChildren, JSX } from 'preact';

import { Icon, type IconName } from '../views/icon.js';
import { useSettled } from '../views/settled.js';
import { screenTexts } from './screen_texts.js';
import type { CallSession } from './session.js';

const settlingMs = 500;

interface Props {
  session: CallSession;
  children?: ComponentChildren; // further buttons for a call in progress
}

export function Controls({ session, children }: Props): JSX.Element {
  const Buttons = session.isOver ? Ended : session.isRinging ? Ringing : InProgress;
  const isSettled = useSettled(settlingMs, [session.isRinging, session.isOver, session.peer.value !== undefined]);
  return (
    <div class={`call-controls ${isSettled ? '' : 'is-new'}`}>
      <Buttons session={session}>{children}</Buttons>
    </div>
  );
}

function Ended({ session }: Props): JSX.Element {
  const t = screenTexts();
  const label = session.status.value === 'notStarted' ? t.tryAgain : t.callAgain;
  return (
    <>
      <Control icon="close" label={t.close} run={() => session.close()} />
      {session.canRedial && (
        <Control icon={session.hasVideo ? 'camera' : 'phone'} label={label} kind="is-go" run={() => session.redial()} />
      )}
    </>
  );
}

function Ringing({ session }: Props): JSX.Element {
  const t = screenTexts();
  const { hasVideo } = session;
  return (
    <>
      <Control icon="hangUp" label={t.decline} kind="is-stop" run={() => session.hangUp()} />
      {hasVideo && <Control icon="cameraOff" label={t.answerWithoutVideo} run={() => session.answer(false)} />}
      <Control
        icon={hasVideo ? 'camera' : 'phone'}
        label={t.answer}
        kind="is-go"
        run={() => session.answer(hasVideo)}
      />
    </>
  );
}

function InProgress({ session, children }: Props): JSX.Element {
  const t = screenTexts();
  const { capture } = session;
  const [isHeard, hasCamera, sharesScreen] = [
    capture.isHeard.value,
    capture.isCameraOn.value,
    Boolean(capture.screen.value),
  ];
  const isLarge = !session.isSmall.value;
  return (
    <>
      {session.peer.value && (
        <>
          <Control
            icon={isHeard ? 'microphone' : 'microphoneOff'}
            label={t.microphone}
            isOn={isHeard}
            run={() => capture.setMuted(isHeard)}
          />
          {(isLarge || hasCamera || session.theirVideo) && (
            <Control
              icon={hasCamera ? 'camera' : 'cameraOff'}
              label={t.camera}
              isOn={hasCamera}
              run={() => (hasCamera ? capture.close('camera') : capture.open('camera'))}
            />
          )}
          {(isLarge || sharesScreen) && 'getDisplayMedia' in navigator.mediaDevices && (
            <Control
              icon="screen"
              label={t.shareScreen}
              isOn={sharesScreen}
              run={() => (sharesScreen ? capture.close('screen') : capture.shareScreen())}
            />
          )}
          {children}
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

export function Control({ icon, label, run, kind = '', isOn }: ControlProps): JSX.Element {
  return (
    <button
      type="button"
      class={`call-control ${kind}`}
      aria-label={label}
      title={label}
      aria-pressed={isOn}
      onClick={() => void run()}
    >
      <Icon name={icon} />
      <span>{label}</span>
    </button>
  );
}
