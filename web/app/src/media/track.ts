// The voice message or audio file that the user is listening to. It outlives its row and its chat. The row, the player
// bar and the system's media controls all operate this one track.
import type { Message } from '@chasqui/client';
import { batch, signal, type Signal } from '@preact/signals';

import { audioUse } from '../audio_focus.js';
import { inBackground } from '../in_background.js';
import { isErased } from '../message_lookup.js';
import { tell } from '../results/report.js';
import { markHeard } from './heard.js';
import { attachmentsIn, isVoiceNote, type Attachment } from './kinds.js';
import { Playback } from './playback.js';
import { onReconnect } from './retry.js';
import { sourceOf, type Source } from './source.js';
import { mediaTexts } from './texts.js';

const lookaheadMessages = 10;
const lookupMsMax = 5_000; // After a longer silence, the next message would start by surprise.

export const currentTrack = signal<Track | undefined>(undefined);

// Safari permits sound for each element separately, after a click. Reusing the element lets the next message start.
const speaker = new Audio();

interface Progress {
  positionS: Signal<number>;
  speed: Signal<number>;
}

const voiceSpeed = signal(1); // carries over to other voice messages, but not to music
const progresses = new WeakMap<Message, Progress[]>();

// Returns the position and speed of an attachment, which it keeps while another one plays.
export function progressOf({ message, index, file }: Attachment): Progress {
  const all = progresses.get(message) ?? [];
  progresses.set(message, all);
  return (all[index] ??= { positionS: signal(0), speed: isVoiceNote(file) ? voiceSpeed : signal(1) });
}

// Returns the voice message that directly follows this one. Deleted messages between them do not count.
async function findNext({ message, index, file }: Attachment): Promise<Attachment | undefined> {
  if (!isVoiceNote(file)) return undefined;
  let next = attachmentsIn(message)[index + 1];
  if (!next && message.number !== undefined) {
    const later = await message.conversation.history({ after: message.number, limit: lookaheadMessages });
    const following = later.find((one) => !isErased(one));
    if (following?.isMine && !message.isMine) return undefined;
    next = following && attachmentsIn(following)[0];
  }
  return next && isVoiceNote(next.file) ? next : undefined;
}

export class Track {
  readonly attachment: Attachment;
  readonly source: Source;
  readonly playback: Playback;
  readonly isRowVisible = signal(false);
  readonly #stops: (() => void)[];

  constructor(attachment: Attachment) {
    const { message } = attachment;
    const { positionS, speed } = progressOf(attachment);
    this.attachment = attachment;
    this.source = sourceOf(attachment);
    this.playback = new Playback(this.source, positionS);
    this.playback.attach(speaker);
    speaker.onplaying = () => markHeard(attachment);
    speaker.onended = () => inBackground(this.skip());
    this.#stops = [
      speed.subscribe((value) => this.playback.setSpeed(value)),
      onReconnect(this.source.retry),
      message.on('change', this.source.retry), // A file from another tab is available once its message is sent.
      message.conversation.account.on('erased', ({ conversation, number }) => {
        if (conversation === message.conversation && number === message.number) this.close();
      }),
      this.source.problem.subscribe((problem) => {
        // A stream recovers by itself, but a file that has not started must not start by surprise much later.
        if (!problem || problem === 'deferred' || (problem === 'failed' && this.source.loaded.peek())) return;
        tell(mediaTexts()[problem === 'failed' ? 'cannotLoad' : problem]);
        this.close();
      }),
    ];
    this.source.retry();
  }

  // 0 if unknown. The browser learns the duration of a recording only near its end.
  get durationS(): number {
    return this.playback.durationS.value || this.attachment.file.durationMs / 1_000;
  }

  // The SDK can replace the object of an old message, so the number identifies it too.
  isOf({ message, index }: Attachment): boolean {
    const own = this.attachment.message;
    const hasSameNumber = own.number !== undefined && own.number === message.number;
    const isSameMessage = own === message || (hasSameNumber && own.conversation === message.conversation);
    return isSameMessage && index === this.attachment.index;
  }

  // Continues with the next voice message, or closes the track if there is none.
  async skip(): Promise<void> {
    this.playback.pause();
    this.playback.seek(0);
    const timeout = new Promise<undefined>((resolve) => setTimeout(resolve, lookupMsMax));
    const [found] = await Promise.allSettled([Promise.race([findNext(this.attachment), timeout])]);
    if (currentTrack.peek() !== this || this.playback.isPlaying.peek()) return;
    const next = found.status === 'fulfilled' ? found.value : undefined;
    const use = audioUse.peek(); // The user may have started something else during the lookup.
    if (next && (!use || use === 'alert')) playAttachment(next);
    else this.close();
  }

  close(): void {
    if (currentTrack.peek() !== this) return;
    currentTrack.value = undefined;
    for (const stop of this.#stops) stop();
    speaker.onplaying = speaker.onended = null;
    this.playback.attach(null);
    this.source.close();
  }
}

export function playAttachment(attachment: Attachment): void {
  batch(() => {
    if (!currentTrack.peek()?.isOf(attachment)) {
      currentTrack.peek()?.close();
      currentTrack.value = new Track(attachment);
    }
    currentTrack.peek()?.playback.play();
  });
}
