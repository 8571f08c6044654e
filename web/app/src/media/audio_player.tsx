// A voice message or audio file in its row. The sound comes from track.ts, so it continues without the row.
import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

import { texts } from '../i18n.js';
import { duration } from '../times.js';
import { PlayButton, SeekBar, SpeedButton } from './audio_controls.js';
import { Problem } from './controls.js';
import { unaskedBytesMax } from './data_saver.js';
import { FileCard } from './file_card.js';
import { isUnheard } from './heard.js';
import { useWasNear } from './hooks.js';
import { isVoiceNote, type Attachment } from './kinds.js';
import { usePlayback } from './playback.js';
import { useSource } from './source.js';
import { mediaTexts } from './texts.js';
import { currentTrack, playAttachment, progressOf } from './track.js';
import { useWaveform } from './waveform.js';

export function AudioPlayer(attachment: Attachment): JSX.Element {
  const { file } = attachment;
  const isVoice = isVoiceNote(file);
  const frame = useRef<HTMLDivElement>(null);
  const source = useSource(attachment, useWasNear(frame), { downloadBytesMax: unaskedBytesMax() });
  const header = usePlayback(source); // It never plays, but finds the duration and whether the file can be decoded.
  const waveform = useWaveform(source.loaded.value?.data);
  const track = currentTrack.value?.isOf(attachment) ? currentTrack.value : undefined;
  useLayoutEffect(() => {
    if (!track || !frame.current) return undefined;
    const observer = new IntersectionObserver((entries) => {
      track.isRowVisible.value = entries.at(-1)?.isIntersecting ?? false;
    });
    observer.observe(frame.current);
    return () => {
      observer.disconnect();
      track.isRowVisible.value = false;
    };
  }, [track]);
  if (source.problem.value === 'unsupported') return <FileCard {...attachment} isUnsupported />;

  const progress = progressOf(track?.attachment ?? attachment);
  const isPlaying = track?.playback.isPlaying.value ?? false;
  const positionS = progress.positionS.value;
  const durationS = waveform?.durationS ?? (header.durationS.value || file.durationMs / 1_000);
  const isNew = isUnheard(attachment);
  const seek = (toS: number): void => {
    if (track) track.playback.seek(toS);
    else progress.positionS.value = toS;
  };
  return (
    <div
      ref={frame}
      class={`audio-player ${isVoice && !isNew && !isPlaying ? 'is-heard' : ''}`}
      role="group"
      aria-label={isVoice ? texts.value.voiceNote : file.name}
    >
      {!isVoice && <bdi class="audio-name">{file.name}</bdi>}
      <div class="audio-controls" dir="ltr" aria-busy={isPlaying && !track?.source.loaded.value}>
        <PlayButton playback={track?.playback} play={() => playAttachment(attachment)} />
        <SeekBar positionS={positionS} durationS={durationS} levels={waveform?.levels} seek={seek} />
        <SpeedButton speed={progress.speed} />
        <small class="audio-time">
          {duration((isPlaying || positionS > 0 ? positionS : durationS) * 1_000)}
          {isNew && <span class="audio-unheard" role="img" aria-label={mediaTexts().unheard} />}
        </small>
      </div>
      <audio ref={header.attach} preload="metadata" />
      <Problem source={track?.source ?? source} />
    </div>
  );
}
