// The microphone, camera and screen that a call captures. Nothing is captured before start(), or after stop().
import { signal } from '@preact/signals';

import type { Problem } from './screen_texts.js';

type Source = 'microphone' | 'camera';

const cameraSize = { width: { ideal: 1_280 }, height: { ideal: 720 } };

function problemOf(source: Source, error: unknown): Problem {
  const { name } = error as DOMException;
  if (name === 'NotAllowedError' || name === 'SecurityError') return `${source}Denied`;
  return name === 'NotFoundError' || name === 'OverconstrainedError' ? `${source}Missing` : `${source}Busy`;
}

export class Capture {
  readonly microphone = signal<MediaStreamTrack | undefined>(undefined);
  readonly camera = signal<MediaStreamTrack | undefined>(undefined);
  readonly screen = signal<MediaStreamTrack | undefined>(undefined);
  readonly isMuted = signal(false);
  readonly #report: (problem: Problem | undefined) => void;
  readonly #deviceIds: Partial<Record<Source, string>> = {};
  readonly #requests = { microphone: 0, camera: 0, screen: 0 }; // Only the latest request of each kind counts.
  #isStopped = false;

  constructor(report: (problem: Problem | undefined) => void) {
    this.#report = report;
  }

  // Resolves with whether there is a microphone. A call goes on without a camera.
  async start(hasVideo: boolean): Promise<boolean> {
    this.#report(undefined);
    // One request shows one permission prompt. If it fails, separate ones tell which device is the cause.
    const both =
      hasVideo &&
      (await navigator.mediaDevices.getUserMedia({ audio: true, video: cameraSize }).catch(() => false as const));
    if (both) {
      this.#adopt('microphone', both.getAudioTracks()[0]);
      this.#adopt('camera', both.getVideoTracks()[0]);
    } else if (!this.#isStopped) {
      await this.open('microphone');
      if (hasVideo && this.microphone.peek()) await this.open('camera');
    }
    return this.microphone.peek() !== undefined;
  }
  stop(): void {
    this.#isStopped = true;
    for (const source of ['microphone', 'camera', 'screen'] as const) this.close(source);
  }

  // Without `deviceId`, it opens the device that was chosen last, or else the default one.
  async open(source: Source, deviceId = this.#deviceIds[source]): Promise<void> {
    this.close(source); // Phones cannot open two cameras at once.
    const request = this.#requests[source];
    const choice = deviceId === undefined ? {} : { deviceId: { exact: deviceId } };
    delete this.#deviceIds[source];
    try {
      const wanted = source === 'camera' ? { video: { ...cameraSize, ...choice } } : { audio: choice };
      const [track] = (await navigator.mediaDevices.getUserMedia(wanted)).getTracks();
      if (request !== this.#requests[source]) return track?.stop();
      if (deviceId !== undefined) this.#deviceIds[source] = deviceId;
      this.#adopt(source, track);
    } catch (error) {
      if (request !== this.#requests[source]) return;
      if (deviceId !== undefined) await this.open(source);
      this.#report(problemOf(source, error));
    }
  }
  close(source: Source | 'screen'): void {
    this.#requests[source]++;
    this[source].peek()?.stop();
    this[source].value = undefined;
  }
  async shareScreen(): Promise<void> {
    const request = ++this.#requests.screen;
    try {
      const [track] = (await navigator.mediaDevices.getDisplayMedia({ video: true })).getVideoTracks();
      if (request === this.#requests.screen) this.#adopt('screen', track);
      else track?.stop();
    } catch {
      this.#report('screen');
    }
  }
  setMuted(isMuted: boolean): void {
    this.isMuted.value = isMuted;
    const track = this.microphone.peek();
    if (track) track.enabled = !isMuted;
  }

  #adopt(source: Source | 'screen', track: MediaStreamTrack | undefined): void {
    if (!track || this.#isStopped) return track?.stop();
    this.close(source);
    if (source === 'microphone') track.enabled = !this.isMuted.peek();
    this[source].value = track;
    this.#report(undefined);
    // A device was unplugged, or the browser's own button has ended the sharing. Another camera could show what the
    // user does not expect, so only the microphone is replaced.
    track.onended = () => {
      this.close(source);
      if (source === 'screen') return;
      delete this.#deviceIds[source];
      if (source === 'microphone') void this.open(source);
      else this.#report('cameraMissing');
    };
  }
}
