// Records a voice message into a conversation's draft. Each second of audio is stored as it arrives.
import type { Conversation } from '@chasqui/client';
import { signal } from '@preact/signals';

import { texts } from '../i18n.js';
import { voiceNoteName } from '../media/kinds.js';
import { tell } from '../results/report.js';
import { draftOf, updateDraft } from './draft.js';
import { deleteFiles, newFile, storeChunk } from './files.js';

interface Recording {
  conversation: Conversation;
  stop?: () => Promise<void>; // absent until the microphone is available
}

const types = ['audio/webm;codecs=opus', 'audio/mp4', 'audio/ogg;codecs=opus'];
const durationMsMax = 15 * 60_000;
const chunkMs = 1_000;

export const recording = signal<Recording | undefined>(undefined);

export async function startRecording(conversation: Conversation): Promise<void> {
  const started: Recording = { conversation };
  recording.value = started;
  let stream: MediaStream | undefined;
  try {
    stream = await navigator.mediaDevices.getUserMedia({ audio: true });
    if (recording.peek() === started) await record(started, stream);
  } catch {
    tell(texts.value.noMicrophone);
  } finally {
    for (const track of stream?.getTracks() ?? []) track.stop();
    if (recording.peek() === started) recording.value = undefined;
  }
}

// Resolves when the recorder has stopped and the draft has all of its audio.
function record(started: Recording, stream: MediaStream): Promise<void> {
  const { conversation } = started;
  const mimeType = types.find((type) => MediaRecorder.isTypeSupported(type)) ?? 'audio/webm';
  const recorder = new MediaRecorder(stream, { mimeType, audioBitsPerSecond: 32_000 });
  const type = mimeType.replace(/;.*/, '');
  const file = newFile(voiceNoteName(type), type);
  const chunks: Blob[] = [];
  const startMs = performance.now();
  const isInDraft = (): boolean => draftOf(conversation).voice?.id === file.id;
  const stopped = new Promise<void>((resolve) => {
    recorder.onstop = () => {
      if (chunks.length === 0 && isInDraft()) updateDraft(conversation, { voice: undefined });
      resolve();
    };
  });
  const stop = (): Promise<void> => {
    if (recorder.state !== 'inactive') recorder.stop();
    return stopped;
  };
  recorder.ondataavailable = ({ data }) => {
    const durationMs = Math.ceil(performance.now() - startMs);
    if (!isInDraft() || durationMs >= durationMsMax) void stop();
    if (!isInDraft() || data.size === 0) return;
    chunks.push(data);
    storeChunk(file, chunks);
    updateDraft(conversation, { voice: { ...file, durationMs } });
  };
  recorder.start(chunkMs);
  started.stop = stop;
  updateDraft(conversation, { voice: { ...file, durationMs: 0 } });
  return stopped;
}

// Releases the microphone. The audio stays in the draft.
export async function stopRecording(): Promise<void> {
  const stop = recording.peek()?.stop;
  if (stop) await stop();
  else recording.value = undefined;
}

export function discardRecording(conversation: Conversation): void {
  const { voice } = draftOf(conversation);
  updateDraft(conversation, { voice: undefined });
  if (voice) deleteFiles([voice]);
  void stopRecording();
}
