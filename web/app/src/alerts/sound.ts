// The sound of a banner: two short notes of one oscillator.
import { isWebKit } from '../push/display.js';
import { playsSound } from '../push/preferences.js';

const gapMsMin = 2_000; // A burst of messages makes one sound.
const startDelayMsMax = 5_000;
const noteSeconds = 0.09;
const soundSeconds = 0.4;
const volume = 0.15;

let context: AudioContext | undefined;
let requestedMs = -Infinity;

// Browsers let a page play sound only after the user has clicked or typed in it.
export function mayPlay(): boolean {
  return navigator.userActivation?.hasBeenActive ?? true;
}

async function play(): Promise<void> {
  const startMs = (requestedMs = performance.now());
  const audio = (context ??= new AudioContext());
  await audio.resume(); // This stays pending for as long as the browser forbids sound.
  if (startMs !== requestedMs) return;
  if (performance.now() - startMs > startDelayMsMax) return audio.suspend();
  const now = audio.currentTime;
  const tone = new OscillatorNode(audio, { frequency: 784 });
  const loudness = new GainNode(audio, { gain: 0 });
  tone.frequency.setValueAtTime(1_047, now + noteSeconds);
  loudness.gain.setValueAtTime(0, now).linearRampToValueAtTime(volume, now + 0.01);
  loudness.gain.exponentialRampToValueAtTime(0.001, now + soundSeconds);
  tone.connect(loudness).connect(audio.destination);
  tone.start(now);
  tone.stop(now + soundSeconds);
  await new Promise((resolve) => (tone.onended = resolve));
  if (startMs === requestedMs) await audio.suspend(); // A running context keeps the audio hardware awake.
}

function warn(error: unknown): void {
  console.warn('cannot play the alert sound', error);
}

export function playSound(): void {
  if (playsSound.peek() && performance.now() - requestedMs >= gapMsMin) play().catch(warn);
}

// WebKit allows sound only from a context that was first started during a click.
function unlock(): void {
  const audio = (context ??= new AudioContext());
  audio
    .resume()
    .then(() => audio.suspend())
    .catch(warn);
}

if (isWebKit()) addEventListener('click', unlock, { capture: true, once: true });
