// Records a voice message into a conversation's draft. Each second of audio is stored as it arrives.
//
// Every interruption is a pause, which frees the microphone and keeps the audio. Only the user resumes a recording, and
// only in the page that began it. views/recorder.tsx pauses it whenever its controls are out of sight.
import type { Conversation } from '@chasqui/client';
import { signal } from '@preact/signals';

import { releaseAudio, requestAudio, type AudioHolder } from '../audio_focus.js';
import { texts } from '../i18n.js';
import { stopTracks } from '../media/devices.js';
import { voiceNoteName } from '../media/kinds.js';
import { tell } from '../results/report.js';
import { draftOf, drafts, updateDraft } from './draft.js';
import { deleteFiles, newFile, storeChunk } from './files.js';
import { recorderTexts } from './recorder_texts.js';
import { VoiceEncoder } from './voice_encoder.js';

const minutesMax = 15;

const recordings = signal<Recording[]>([]); // at most one for each conversation

export class Recording {
  readonly state = signal<'opening' | 'recording' | 'paused'>('paused');
  readonly conversation: Conversation;
  #encoder: VoiceEncoder | undefined; // absent until the microphone has first opened
  #holder: AudioHolder | undefined; // identifies the current request for the microphone
  #microphone: MediaStream | undefined;
  #isFinishing = false;

  constructor(conversation: Conversation) {
    this.conversation = conversation;
  }

  get durationMs(): number {
    return this.#encoder?.durationMs ?? 0;
  }
  get level(): number {
    return this.#encoder?.level ?? 0;
  }

  // Tells the user about a failure, and never rejects.
  async resume(): Promise<void> {
    if (this.#holder || this.#isFinishing) return;
    const holder: AudioHolder = { kind: 'recording', interrupt: () => this.pause() };
    const fail = (reason: string): void => {
      if (this.#holder !== holder) return;
      this.pause();
      tell(reason);
    };
    this.#holder = holder;
    if (!requestAudio(holder)) return fail(recorderTexts().notDuringCall);
    this.state.value = 'opening';
    try {
      const microphone = await navigator.mediaDevices.getUserMedia({ audio: true });
      if (this.#holder !== holder) return stopTracks(microphone);
      this.#microphone = microphone;
      // The system mutes the track when it gives the microphone to a phone call.
      for (const track of microphone.getTracks())
        track.onended = track.onmute = () => fail(recorderTexts().microphoneLost);
      if (this.#encoder) this.#encoder.resume(microphone);
      else this.#begin(microphone);
      this.state.value = 'recording';
    } catch {
      fail(texts.value.noMicrophone);
    }
  }

  pause(): void {
    if (this.#encoder) this.#encoder.pause();
    else this.#forget();
    stopTracks(this.#microphone);
    if (this.#holder) releaseAudio(this.#holder);
    this.#holder = this.#microphone = undefined;
    this.state.value = 'paused';
  }

  // Resolves when the draft has all of the audio. The recording cannot be resumed afterwards.
  async finish(): Promise<void> {
    this.#isFinishing = true;
    this.#encoder?.stop();
    this.pause();
    await this.#encoder?.stopped;
  }

  #begin(microphone: MediaStream): void {
    const { conversation } = this;
    const chunks: Blob[] = [];
    const isInDraft = (): boolean => draftOf(conversation).voice?.id === file.id;
    const encoder = new VoiceEncoder((data) => {
      if (!isInDraft()) return;
      const { durationMs } = this;
      chunks.push(data);
      storeChunk(file, chunks);
      updateDraft(conversation, { voice: { ...file, durationMs } });
      if (durationMs < minutesMax * 60_000) return;
      tell(recorderTexts().limitReached(minutesMax));
      void this.finish();
    });
    const file = newFile(voiceNoteName(encoder.type), encoder.type);
    encoder.resume(microphone);
    this.#encoder = encoder;
    updateDraft(conversation, { voice: { ...file, durationMs: 0 } });
    // Another tab can send or discard the draft, and a logout erases it.
    const unsubscribe = drafts.all.subscribe(() => {
      if (!isInDraft()) void this.finish();
    });
    void encoder.stopped.then(() => {
      unsubscribe();
      this.pause();
      this.#forget();
      if (chunks.length === 0 && isInDraft()) updateDraft(conversation, { voice: undefined });
    });
  }

  #forget(): void {
    recordings.value = recordings.peek().filter((one) => one !== this);
  }
}

// Returns the running or paused recording. Unlocking the page creates new conversation objects, so this compares IDs.
export function recordingIn({ id }: Conversation): Recording | undefined {
  return recordings.value.find(({ conversation }) => conversation.id === id);
}

export function startRecording(conversation: Conversation): void {
  if (recordingIn(conversation)) return;
  const recording = new Recording(conversation);
  recordings.value = [...recordings.peek(), recording];
  void recording.resume();
}

export function discardRecording(conversation: Conversation): void {
  const { voice } = draftOf(conversation);
  updateDraft(conversation, { voice: undefined });
  if (voice) deleteFiles([voice]);
  void recordingIn(conversation)?.finish();
}
