// The microphone, camera and screen that a call captures. Nothing is captured before start(), or after stop().
import { computed, signal } from '@preact/signals';

import { inBackground } from '../in_background.js';
import { cameraIdsOf, nextCamera } from '../media/devices.js';
import type { Problems } from './problems.js';
import type { Problem } from './screen_texts.js';

type Source = 'microphone' | 'camera';

const cameraSize = { width: { ideal: 1_280 }, height: { ideal: 720 } };
const frontCamera = { facingMode: 'user' };

function problemOf(source: Source, error: unknown): Problem {
  const { name } = error as DOMException;
  if (name === 'NotAllowedError' || name === 'SecurityError') return `${source}Denied`;
  return name === 'NotFoundError' || name === 'OverconstrainedError' ? `${source}Missing` : `${source}Busy`;
}

// Cancelling the dialog has the same error name as a refusal by the system. Chromium's message tells them apart.
function isCancelled(error: unknown): boolean {
  const { name, message } = error as DOMException;
  return name === 'NotAllowedError' && !message.includes('by system');
}

export class Capture {
  readonly microphone = signal<MediaStreamTrack | undefined>(undefined);
  readonly camera = signal<MediaStreamTrack | undefined>(undefined);
  readonly screen = signal<MediaStreamTrack | undefined>(undefined);
  readonly devices = signal<MediaDeviceInfo[]>([]);
  readonly isCameraOn = signal(false); // also while it opens
  readonly hasMicrophone = signal(false); // It is open, and the system has not paused it.
  readonly #isMuted = signal(false);
  readonly isHeard = computed(() => this.hasMicrophone.value && !this.#isMuted.value);
  readonly #problems: Problems;
  readonly #choices: Partial<Record<Source, MediaTrackConstraints>> = {};
  readonly #requests = { microphone: 0, camera: 0, screen: 0 }; // Only the latest request of each kind counts.
  #running: AbortController | undefined;

  constructor(problems: Problems) {
    this.#problems = problems;
  }

  // Resolves with whether there is a microphone. A call continues without a camera.
  async start(hasVideo: boolean): Promise<boolean> {
    this.#running = new AbortController();
    const untilStopped = { signal: this.#running.signal };
    // One request shows one permission prompt. If it fails, separate ones tell which device is the cause.
    const both =
      hasVideo &&
      (await navigator.mediaDevices
        .getUserMedia({ audio: true, video: { ...cameraSize, ...frontCamera } })
        .catch(() => false as const));
    if (both) {
      this.#adopt('microphone', both.getAudioTracks()[0]);
      this.#adopt('camera', both.getVideoTracks()[0]);
    } else {
      await this.open('microphone');
      if (hasVideo && this.microphone.peek()) await this.open('camera');
    }
    navigator.mediaDevices.addEventListener('devicechange', this.#onDeviceChange, untilStopped);
    return this.microphone.peek() !== undefined;
  }
  stop(): void {
    this.#running?.abort();
    this.#running = undefined;
    for (const source of ['microphone', 'camera', 'screen'] as const) this.close(source);
  }

  // Without `choice`, it opens the device that was chosen last. If a device fails, the previous or default one opens.
  async open(source: Source, choice = this.#choices[source]): Promise<void> {
    if (!this.#running) return;
    this.close(source); // Phones cannot open two cameras at once.
    if (source === 'camera') this.isCameraOn.value = true;
    const request = this.#requests[source];
    try {
      const wanted =
        source === 'camera' ? { video: { ...cameraSize, ...(choice ?? frontCamera) } } : { audio: choice ?? true };
      const [track] = (await navigator.mediaDevices.getUserMedia(wanted)).getTracks();
      if (request !== this.#requests[source]) return track?.stop();
      if (choice) this.#choices[source] = choice;
      this.#adopt(source, track);
    } catch (error) {
      if (request !== this.#requests[source]) return;
      this.close(source);
      if (!choice) return this.#report(source, problemOf(source, error));
      if (choice === this.#choices[source]) delete this.#choices[source];
      await this.open(source);
      if (this[source].peek()) this.#report(source, 'notSwitched', choice);
    }
  }
  close(source: Source | 'screen'): void {
    this.#requests[source]++;
    this[source].peek()?.stop();
    this[source].value = undefined;
    if (source === 'camera') this.isCameraOn.value = false;
    if (source === 'microphone') this.hasMicrophone.value = false;
  }

  get canFlip(): boolean {
    return this.isCameraOn.value && !this.screen.value && this.#cameraIds.length > 1;
  }
  async flip(): Promise<void> {
    const current = this.camera.peek();
    if (current) await this.open('camera', nextCamera(current, this.#cameraIds));
  }
  async shareScreen(): Promise<void> {
    const request = ++this.#requests.screen;
    this.#problems.clear('screen');
    try {
      const [track] = (await navigator.mediaDevices.getDisplayMedia({ video: true })).getVideoTracks();
      if (request === this.#requests.screen) this.#adopt('screen', track);
      else track?.stop();
    } catch (error) {
      if (request === this.#requests.screen && !isCancelled(error))
        this.#problems.report('screen', 'screen', () => this.shareScreen());
    }
  }
  // Unmuting also reopens a lost microphone.
  setMuted(isMuted: boolean): void {
    this.#isMuted.value = isMuted;
    const track = this.microphone.peek();
    if (track) track.enabled = !isMuted;
    if (!isMuted && !this.hasMicrophone.peek()) void this.open('microphone');
  }

  get #cameraIds(): string[] {
    return cameraIdsOf(this.devices.value);
  }
  #listDevices(): void {
    inBackground(navigator.mediaDevices.enumerateDevices().then((all) => (this.devices.value = all)));
  }
  readonly #onDeviceChange = (): void => {
    this.#listDevices();
    if (!this.microphone.peek()) void this.open('microphone');
  };
  #report(source: Source, problem: Problem, choice?: MediaTrackConstraints): void {
    this.#problems.report(source, problem, () => this.open(source, choice));
  }
  #adopt(source: Source | 'screen', track: MediaStreamTrack | undefined): void {
    if (!track || !this.#running) return track?.stop();
    this.close(source);
    this.#problems.clear(source);
    if (source === 'microphone') this.#followMicrophone(track);
    if (source === 'camera') this.isCameraOn.value = true;
    this[source].value = track;
    this.#listDevices(); // A browser lists the devices of a kind only once the user has allowed one.
    // A device was unplugged, or the browser's own button has ended the sharing. Another camera could show what the
    // user does not expect, so only the microphone is replaced.
    track.onended = () => {
      if (this[source].peek() !== track) return;
      this.close(source);
      if (source === 'screen') return;
      delete this.#choices[source];
      if (source === 'microphone') void this.open(source);
      else this.#report(source, 'cameraMissing');
    };
  }
  // The system mutes the track during a telephone call, or if a hardware switch is off.
  #followMicrophone(track: MediaStreamTrack): void {
    const update = (): void => {
      if (track.readyState === 'ended') return;
      this.hasMicrophone.value = !track.muted;
      if (track.muted) this.#report('microphone', 'microphonePaused');
      else this.#problems.clear('microphone');
    };
    track.enabled = !this.#isMuted.peek();
    track.onmute = track.onunmute = update;
    update();
  }
}
