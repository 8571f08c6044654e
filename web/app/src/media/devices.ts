// Helpers for the camera and the microphone, which calls, photos and voice messages share.

export function stopTracks(stream: MediaStream | undefined): void {
  for (const track of stream?.getTracks() ?? []) track.stop();
}

export function cameraIdsOf(devices: MediaDeviceInfo[]): string[] {
  return devices.filter(({ kind }) => kind === 'videoinput').map(({ deviceId }) => deviceId);
}

// Chooses the camera to flip to. A phone lists each lens as a device, so it switches sides. A computer goes to its next
// camera.
export function nextCamera(current: MediaStreamTrack | undefined, ids: string[]): MediaTrackConstraints {
  const { facingMode = '', deviceId = '' } = current?.getSettings() ?? {};
  const opposite = { user: 'environment', environment: 'user' }[facingMode];
  if (opposite && matchMedia('(pointer: coarse)').matches) return { facingMode: { exact: opposite } };
  return { deviceId: { exact: ids[(ids.indexOf(deviceId) + 1) % ids.length] ?? '' } };
}
