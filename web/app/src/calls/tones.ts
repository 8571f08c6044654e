// The ringtone and the ringback tone.
import { mayPlay } from '../alerts/sound.js';
import { inBackground } from '../in_background.js';

// Each note is a frequency, a start and a length, in hertz and seconds.
const patterns = {
  ringing: {
    volume: 0.2,
    notes: [
      [784, 0, 0.3],
      [988, 0.35, 0.3],
      [784, 0.7, 0.3],
      [988, 1.05, 0.4],
    ],
  },
  calling: { volume: 0.06, notes: [[425, 0, 1]] },
} as const;
const periodMs = 3_000;

export type Tone = keyof typeof patterns;

function playOnce(audio: AudioContext, tone: Tone): void {
  const { volume, notes } = patterns[tone];
  for (const [frequency, offset, length] of notes) {
    const start = audio.currentTime + offset;
    const oscillator = new OscillatorNode(audio, { frequency });
    const loudness = new GainNode(audio, { gain: 0 });
    loudness.gain.setTargetAtTime(volume, start, 0.01).setTargetAtTime(0, start + length - 0.06, 0.01);
    oscillator.connect(loudness).connect(audio.destination);
    oscillator.start(start);
    oscillator.stop(start + length);
  }
}

// Repeats the tone until the returned function is called. Only one of a browser's tabs plays it.
export function playTone(tone: Tone): () => void {
  const stop = new AbortController();
  if (!mayPlay()) return () => undefined;
  const play = async (): Promise<void> => {
    if (stop.signal.aborted) return;
    const audio = new AudioContext();
    playOnce(audio, tone);
    const timer = setInterval(() => audio.state === 'running' && playOnce(audio, tone), periodMs);
    await new Promise((resolve) => stop.signal.addEventListener('abort', resolve));
    clearInterval(timer);
    await audio.close();
  };
  inBackground(navigator.locks.request('chasqui call tone', play));
  return () => stop.abort();
}
