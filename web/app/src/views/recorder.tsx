// Records a voice note, until it is sent or dropped.
import type { FileDetails } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { tell } from '../place.js';
import { duration } from '../times.js';
import { IconButton } from './icon.js';

const types = ['audio/webm;codecs=opus', 'audio/mp4', 'audio/ogg;codecs=opus'];
const longestMs = 15 * 60_000;

export type Voice = FileDetails & { data: Blob };

export function Recorder({ done }: { done: (voice?: Voice) => void }): JSX.Element {
  const t = texts.value;
  const recorder = useRef<MediaRecorder | undefined>(undefined);
  const began = useRef(0);
  const isWanted = useRef(false);
  const [passedMs, setPassed] = useState(0);

  useEffect(() => {
    let isHere = true;
    const parts: Blob[] = [];
    const begin = async (): Promise<void> => {
      const stream = await navigator.mediaDevices.getUserMedia({ audio: true });
      const release = (): void => {
        for (const track of stream.getTracks()) track.stop();
      };
      if (!isHere) return release();
      const type = types.find((one) => MediaRecorder.isTypeSupported(one)) ?? '';
      const made = new MediaRecorder(stream, type ? { mimeType: type } : {});
      made.ondataavailable = ({ data }) => parts.push(data);
      made.onstop = () => {
        release();
        if (!isHere) return;
        const plainType = made.mimeType.split(';')[0] ?? '';
        const data = new Blob(parts, { type: plainType });
        const name = `${t.voiceNote}.${plainType.split('/')[1] ?? 'audio'}`;
        done(
          isWanted.current && data.size > 0
            ? { data, name, type: plainType, durationMs: Math.min(Date.now() - began.current, longestMs) }
            : undefined,
        );
      };
      recorder.current = made;
      began.current = Date.now();
      made.start();
    };
    begin().catch(() => {
      tell(t.noMicrophone);
      done();
    });
    const timer = setInterval(() => {
      const passed = began.current === 0 ? 0 : Date.now() - began.current;
      setPassed(Math.min(passed, longestMs));
      if (passed > longestMs && recorder.current?.state === 'recording') recorder.current.pause();
    }, 250);
    return () => {
      isHere = false;
      clearInterval(timer);
      if (recorder.current?.state !== 'inactive') recorder.current?.stop();
    };
  }, []);

  const end = (wanted: boolean) => () => {
    isWanted.current = wanted;
    if (recorder.current && recorder.current.state !== 'inactive') recorder.current.stop();
    else done();
  };
  return (
    <div class="recorder">
      <IconButton icon="trash" label={t.cancel} onClick={end(false)} />
      <p role="timer">
        <span class="recording" aria-hidden="true" /> {t.recording} {duration(passedMs)}
      </p>
      <IconButton icon="send" class="send" label={t.send} onClick={end(true)} />
    </div>
  );
}
