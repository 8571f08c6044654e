// The player for voice messages and audio files.
import { signal, useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

import { region, texts } from '../i18n.js';
import { duration } from '../times.js';
import { MediaButton, Problem } from './controls.js';
import { FileCard } from './file_card.js';
import { useWasVisible } from './hooks.js';
import { isVoiceNote, type Attachment } from './kinds.js';
import { usePlayback, type Playback } from './playback.js';
import { useSource } from './source.js';
import { mediaTexts } from './texts.js';
import { barCount, useWaveform } from './waveform.js';

const speeds = [1, 1.5, 2];
const voiceSpeed = signal(1); // carries over to other voice messages, but not to music
const arrowKeys: Record<string, number> = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1 };
const keyStepSMax = 5;

export function AudioPlayer(attachment: Attachment): JSX.Element {
  const t = mediaTexts();
  const { file } = attachment;
  const isVoice = isVoiceNote(file);
  const frame = useRef<HTMLDivElement>(null);
  const wasVisible = useWasVisible(frame);
  const source = useSource(attachment, isVoice || wasVisible);
  const playback = usePlayback(source);
  const waveform = useWaveform(wasVisible ? source.loaded.value?.data : undefined);
  const ownSpeed = useSignal(1);
  const speed = isVoice ? voiceSpeed : ownSpeed;
  useLayoutEffect(() => {
    playback.setSpeed(speed.value);
  }, [playback, speed.value]);
  if (source.problem.value === 'unsupported') return <FileCard {...attachment} isUnsupported />;

  const isPlaying = playback.isPlaying.value;
  const positionS = playback.positionS.value;
  const durationS = waveform?.durationS ?? (playback.durationS.value || file.durationMs / 1_000);
  const speedText = `${speed.value.toLocaleString(region.value)}×`;
  return (
    <div ref={frame} class="audio-player" role="group" aria-label={isVoice ? texts.value.voiceNote : file.name}>
      {!isVoice && <bdi class="audio-name">{file.name}</bdi>}
      <div class="audio-controls" dir="ltr" aria-busy={isPlaying && !source.loaded.value}>
        <MediaButton
          icon={isPlaying ? 'pause' : 'play'}
          label={isPlaying ? t.pause : t.play}
          onClick={() => {
            if (isPlaying) playback.pause();
            else playback.play();
          }}
        />
        <SeekBar playback={playback} durationS={durationS} levels={waveform?.levels} />
        <button
          type="button"
          class="audio-speed"
          aria-label={t.speed(speedText)}
          onClick={() => {
            speed.value = speeds[speeds.indexOf(speed.value) + 1] ?? 1;
          }}
        >
          <span>{speedText}</span>
        </button>
        <small class="audio-time">{duration((isPlaying || positionS > 0 ? positionS : durationS) * 1_000)}</small>
      </div>
      <audio
        ref={playback.attach}
        preload="metadata"
        onEnded={() => {
          playback.seek(0);
        }}
      />
      <Problem source={source} />
    </div>
  );
}

interface SeekBarProps {
  playback: Playback;
  durationS: number;
  levels: number[] | undefined;
}

// A native slider lies over the waveform, and provides dragging, keys and screen reader support.
function SeekBar({ playback, durationS, levels }: SeekBarProps): JSX.Element {
  const t = mediaTexts();
  const positionS = playback.positionS.value;
  return (
    <div class="waveform">
      {Array.from({ length: barCount }, (_, i) => (
        <span
          key={i}
          class={(i + 0.5) / barCount < positionS / durationS ? 'is-played' : ''}
          style={{ '--level': String(levels?.[i] ?? 0) }}
        />
      ))}
      <input
        type="range"
        step="any"
        max={durationS}
        value={positionS}
        aria-label={t.position}
        aria-valuetext={t.positionOf(duration(positionS * 1_000), duration(durationS * 1_000))}
        onInput={({ currentTarget }) => {
          playback.seek(currentTarget.valueAsNumber);
        }}
        onKeyDown={(event) => {
          const direction = arrowKeys[event.key];
          if (!direction || event.altKey || event.metaKey) return;
          event.preventDefault();
          const stepS = Math.min(keyStepSMax, durationS / 10);
          playback.seek(Math.max(0, Math.min(durationS, positionS + direction * stepS)));
        }}
      />
    </div>
  );
}
