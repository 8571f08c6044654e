// The composer's controls for a voice message, while it is being recorded and afterwards.
import '../composer/recorder.css';

import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';

import { screenFor } from '../alerts/screen.js';
import { audioUse } from '../audio_focus.js';
import { watchDraft } from '../composer/draft.js';
import { useDraftFile } from '../composer/file_hooks.js';
import { readFile, type DraftFile } from '../composer/files.js';
import { recorderTexts } from '../composer/recorder_texts.js';
import { discardRecording, recordingIn, type Recording } from '../composer/recording.js';
import { sendRecording } from '../composer/send.js';
import { ifConfirmed } from '../confirm.js';
import { texts } from '../i18n.js';
import { PlayButton, SeekBar } from '../media/audio_controls.js';
import { usePlayback } from '../media/playback.js';
import { Source } from '../media/source.js';
import { useWaveform } from '../media/waveform.js';
import { attempt } from '../results/report.js';
import { duration } from '../times.js';
import { Icon, IconButton } from './icon.js';
import { useSettled } from './settled.js';

const settlingMs = 700;
const meterBars = 60;
const meterStepMs = 80;

// The recorder replaces the text field, so the draft's text is shown above it.
export function Recorder({ conversation }: { conversation: Conversation }): JSX.Element {
  const text = watchDraft(conversation).text.trim();
  return (
    <>
      {text && (
        <div class="about">
          <Icon name="edit" />
          <p>
            <strong>{recorderTexts().keptText}</strong>
            <span dir="auto">{text}</span>
          </p>
        </div>
      )}
      <Controls conversation={conversation} />
    </>
  );
}

function Controls({ conversation }: { conversation: Conversation }): JSX.Element {
  const t = texts.value;
  const { voice } = watchDraft(conversation);
  const recording = recordingIn(conversation);
  const isPaused = !recording || recording.state.value === 'paused';
  const isCovered = !screenFor(conversation).showsChat;
  usePauseOutOfSight(recording, isCovered);
  // The second tap of a double tap on Hang up, on a dialog or on Record can land here, and must neither send the draft
  // nor open the microphone.
  const isSettled = useSettled(settlingMs, [isCovered, audioUse.value === 'call']) && !isCovered;
  const toggle = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => {
    if (!isPaused) toggle.current?.focus();
  }, []);
  const cancel = (): void => {
    if ((recording ?? voice)?.durationMs)
      ifConfirmed(t.discard, t.confirm.discardUnsent, () => discardRecording(conversation));
    else discardRecording(conversation);
  };
  const toggleLabel = isPaused ? recorderTexts().resume : recorderTexts().pause;
  return (
    <div class="recorder">
      <IconButton icon="trash" label={t.cancel} onClick={cancel} />
      {recording && !(isPaused && voice?.durationMs) ? (
        <Meter recording={recording} />
      ) : (
        voice && <Preview voice={voice} />
      )}
      {recording && (
        <button
          ref={toggle}
          type="button"
          class="icon-button record-toggle"
          aria-label={toggleLabel}
          title={toggleLabel}
          aria-disabled={isPaused && !isSettled}
          onClick={() => {
            if (!isPaused) recording.pause();
            else if (isSettled) void recording.resume();
          }}
        >
          <Icon name={isPaused ? 'microphone' : 'pause'} />
        </button>
      )}
      <button
        type="button"
        class="icon-button send"
        aria-label={t.send}
        title={t.send}
        aria-disabled={!isSettled}
        onClick={() => isSettled && attempt(sendRecording(conversation))}
      >
        <Icon name="send" />
      </button>
    </div>
  );
}

// The microphone is never on while the recorder is covered, removed, or in a hidden page.
function usePauseOutOfSight(recording: Recording | undefined, isCovered: boolean): void {
  useLayoutEffect(() => {
    const check = (): void => {
      if (isCovered || document.hidden) recording?.pause();
    };
    check();
    document.addEventListener('visibilitychange', check);
    return () => document.removeEventListener('visibilitychange', check);
  }, [recording, isCovered]);
  useLayoutEffect(() => () => recording?.pause(), [recording]);
}

function Meter({ recording }: { recording: Recording }): JSX.Element {
  const t = recorderTexts();
  const isLive = recording.state.value === 'recording';
  const [levels, setLevels] = useState(() => Array<number>(meterBars).fill(0));
  useEffect(() => {
    if (!isLive) return undefined;
    const timer = setInterval(() => setLevels((earlier) => [...earlier.slice(1), recording.level]), meterStepMs);
    return () => clearInterval(timer);
  }, [recording, isLive]);
  return (
    <div class="recorder-track" dir="ltr">
      {isLive && <span class="recording" />}
      <span role="timer" aria-label={t.recording}>
        {duration(Math.floor(recording.durationMs / 1_000) * 1_000)}
      </span>
      {/* As a meter, it would make screen readers speak or beep into the recording. */}
      <div class="waveform level-meter" role="img" aria-label={t.level}>
        {levels.map((level, i) => (
          <span key={i} style={{ '--level': level.toFixed(2) }} />
        ))}
      </div>
    </div>
  );
}

function Preview({ voice }: { voice: DraftFile }): JSX.Element {
  const { warning } = useDraftFile(voice);
  const source = useMemo(() => new Source(() => readFile(voice)), [voice.id, voice.durationMs]);
  useLayoutEffect(() => {
    source.retry();
    return () => source.close();
  }, [source]);
  const playback = usePlayback(source);
  const waveform = useWaveform(source.loaded.value?.data);
  const problem = warning || (source.problem.value && recorderTexts().noPreview);
  if (problem) return <p class="recorder-track trouble">{problem}</p>;
  const positionS = playback.positionS.value;
  const durationS = (voice.durationMs ?? 0) / 1_000;
  return (
    <div class="recorder-track" dir="ltr" role="group" aria-label={texts.value.voiceNote}>
      <PlayButton playback={playback} />
      <SeekBar
        positionS={positionS}
        durationS={durationS}
        levels={waveform?.levels}
        seek={(toS) => playback.seek(toS)}
      />
      <small>{duration((positionS || durationS) * 1_000)}</small>
      <audio ref={playback.attach} preload="metadata" onEnded={() => playback.seek(0)} />
    </div>
  );
}
