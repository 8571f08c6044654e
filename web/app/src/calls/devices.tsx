// Chooses the microphone, the camera and the speaker during a call.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { inBackground } from '../in_background.js';
import { screenTexts } from './screen_texts.js';
import type { CallSession } from './session.js';

export function DeviceChoices({ session }: { session: CallSession }): JSX.Element {
  const t = screenTexts();
  const { capture, speaker, problem } = session;
  const [devices, setDevices] = useState<MediaDeviceInfo[]>([]);
  const [speakerId, setSpeakerId] = useState(speaker.sinkId);
  useEffect(() => {
    const load = (): void => inBackground(navigator.mediaDevices.enumerateDevices().then(setDevices));
    load();
    navigator.mediaDevices.addEventListener('devicechange', load);
    return () => navigator.mediaDevices.removeEventListener('devicechange', load);
  }, [capture.camera.value]); // A browser lists the cameras only once the user has allowed one.

  const chooseSpeaker = (id: string): Promise<unknown> =>
    speaker.setSinkId(id).then(
      () => setSpeakerId(id),
      () => (problem.value = 'speaker'),
    );
  const choice = (
    kind: MediaDeviceKind,
    label: string,
    current: string | undefined,
    choose: (id: string) => Promise<unknown>,
  ): JSX.Element | false => {
    const ofKind = devices.filter((device) => device.kind === kind && device.deviceId !== '');
    return (
      ofKind.length > 0 && (
        <label>
          <span>{label}</span>
          <select
            value={current || ofKind[0]?.deviceId}
            onChange={({ currentTarget }) => void choose(currentTarget.value)}
          >
            {ofKind.map(({ deviceId, label: name }, i) => (
              <option key={deviceId} value={deviceId}>
                {name || `${label} ${String(i + 1)}`}
              </option>
            ))}
          </select>
        </label>
      )
    );
  };
  const [microphone, camera] = [capture.microphone.value, capture.camera.value];
  return (
    <div class="call-devices" role="group" aria-label={t.devices}>
      {choice('audioinput', t.microphone, microphone?.getSettings().deviceId, (id) => capture.open('microphone', id))}
      {camera && choice('videoinput', t.camera, camera.getSettings().deviceId, (id) => capture.open('camera', id))}
      {'setSinkId' in speaker && choice('audiooutput', t.speaker, speakerId, chooseSpeaker)}
    </div>
  );
}
