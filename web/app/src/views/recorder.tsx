// The composer's controls for a voice message, while it is being recorded and afterwards.
import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';

import { watchDraft } from '../composer/draft.js';
import type { DraftFile } from '../composer/files.js';
import { useDraftFile } from '../composer/file_hooks.js';
import { discardRecording, recording, stopRecording } from '../composer/recording.js';
import { sendRecording } from '../composer/send.js';
import { ifConfirmed } from '../confirm.js';
import { texts } from '../i18n.js';
import { attempt } from '../results/report.js';
import { duration } from '../times.js';
import { IconButton } from './icon.js';

export function Recorder({ conversation }: { conversation: Conversation }): JSX.Element {
  const t = texts.value;
  const { voice } = watchDraft(conversation);
  const cancel = (): void => {
    if (voice?.durationMs) ifConfirmed(t.discard, t.confirm.discardUnsent, () => discardRecording(conversation));
    else discardRecording(conversation);
  };
  return (
    <div class="recorder">
      <IconButton icon="trash" label={t.cancel} onClick={cancel} />
      {voice && recording.value?.conversation !== conversation ? (
        <Playback voice={voice} />
      ) : (
        <>
          <p role="timer">
            <span class="recording" aria-hidden="true" /> {t.recording} {duration(voice?.durationMs ?? 0)}
          </p>
          <IconButton icon="pause" label={t.stopRecording} onClick={() => attempt(stopRecording())} />
        </>
      )}
      <IconButton icon="send" class="send" label={t.send} onClick={() => attempt(sendRecording(conversation))} />
    </div>
  );
}

function Playback({ voice }: { voice: DraftFile }): JSX.Element {
  const { url, warning } = useDraftFile(voice);
  return warning ? <p class="trouble">{warning}</p> : <audio controls src={url} aria-label={texts.value.voiceNote} />;
}
