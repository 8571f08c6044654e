// Owns the stream of the photo camera. At most one stream is live, and none after stop().
import { signal } from '@preact/signals';

import { cameraIdsOf, nextCamera, stopTracks } from '../media/devices.js';

export type CameraProblem = 'denied' | 'missing' | 'unavailable';

interface State {
  stream?: MediaStream;
  isMirrored?: boolean;
  problem?: CameraProblem;
}

// Browsers default to 640 × 480, and choose the mode that is nearest to this one.
const resolution = { width: { ideal: 2_560 }, height: { ideal: 1_920 } };
const problems: Record<string, CameraProblem> = { NotAllowedError: 'denied', NotFoundError: 'missing' };
const rearCamera: MediaTrackConstraints = { facingMode: 'environment' };

export class CameraStream {
  readonly state = signal<State>({});
  readonly deviceIds = signal<string[]>([]);
  #wanted = rearCamera;
  #generation = 0; // stop() increases it, which cancels a pending start().

  // Never rejects: a failure appears in `state`.
  async start(): Promise<void> {
    this.stop(); // Many phones cannot open two cameras at once.
    const generation = this.#generation;
    try {
      const stream = await navigator.mediaDevices.getUserMedia({ video: { ...resolution, ...this.#wanted } });
      if (generation !== this.#generation) return stopTracks(stream);
      const [track] = stream.getVideoTracks();
      track?.addEventListener('ended', () => this.#fail('unavailable'));
      this.state.value = { stream, isMirrored: track?.getSettings().facingMode !== 'environment' };
      this.deviceIds.value = cameraIdsOf(await navigator.mediaDevices.enumerateDevices());
    } catch (error) {
      if (generation === this.#generation) this.#fail(problems[(error as Error).name] ?? 'unavailable');
    }
  }

  stop(): void {
    this.#generation++;
    stopTracks(this.state.peek().stream);
    this.state.value = {};
  }

  flip(): Promise<void> {
    this.#wanted = nextCamera(this.state.peek().stream?.getVideoTracks()[0], this.deviceIds.peek());
    return this.start();
  }

  #fail(problem: CameraProblem): void {
    this.stop();
    this.#wanted = rearCamera; // The chosen camera may have been unplugged.
    this.state.value = { problem };
  }
}
