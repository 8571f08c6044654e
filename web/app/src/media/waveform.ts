// Measures the loudness of an audio file over time. The receiver does this, so it works for files from every client.
import { useEffect, useState } from 'preact/hooks';

import { inBackground } from '../in_background.js';
import { probe } from './probe.js';
import { serialRunner } from './serial.js';

export const barCount = 36;

// Browsers decode the whole file into memory. Longer or larger files get a flat bar.
const durationSMax = 600;
const bytesMax = 8_000_000;
const sampleRate = 8_000;

interface Waveform {
  durationS: number;
  levels?: number[]; // from 0 to 1
}

const inTurn = serialRunner();

async function measure(data: Blob): Promise<Waveform | undefined> {
  const durationS = await probe(data, ({ duration }) => duration); // The sender's figure may be wrong.
  if (durationS === undefined || !Number.isFinite(durationS)) return undefined;
  if (durationS > durationSMax) return { durationS };
  const audio = await new OfflineAudioContext(1, 1, sampleRate).decodeAudioData(await data.arrayBuffer());
  const samples = audio.getChannelData(0);
  const step = samples.length / barCount;
  const loudness = Array.from({ length: barCount }, (_, i) =>
    Math.sqrt(samples.subarray(i * step, (i + 1) * step).reduce((sum, sample) => sum + sample * sample, 0) / step),
  );
  const loudest = Math.max(0.01, ...loudness); // The minimum keeps silence flat.
  // WebKit's player can report the duration of only the first fragment of a recording.
  return { durationS: audio.duration, levels: loudness.map((value) => value / loudest) };
}

export function useWaveform(data: Blob | undefined): Waveform | undefined {
  const [waveform, setWaveform] = useState<Waveform>();
  useEffect(() => {
    if (!data || data.size > bytesMax) return undefined;
    let isMounted = true;
    inBackground(
      inTurn(async () => {
        if (isMounted) setWaveform(await measure(data));
      }),
    ); // The player works without a waveform.
    return () => {
      isMounted = false;
    };
  }, [data]);
  return waveform;
}
