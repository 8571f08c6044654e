// Starts Debian's Firefox with fake devices.
import { spawn } from 'node:child_process';

import { launch } from 'puppeteer-core';

// Firefox cannot play audio without an output device, so the test provides a silent one.
export function startSpeaker(folder, socket) {
  const modules = ['module-null-sink', `module-native-protocol-unix socket=${socket} auth-anonymous=1`];
  const options = ['-n', '--exit-idle-time=-1', '--realtime=no', '--high-priority=no'];
  const env = { PATH: process.env.PATH, HOME: folder, XDG_RUNTIME_DIR: folder };
  return spawn('pulseaudio', [...options, ...modules.map((name) => `--load=${name}`)], { env, stdio: 'ignore' });
}

export function launchFirefox(speakerSocket, preferences) {
  return launch({
    env: { ...process.env, PULSE_SERVER: `unix:${speakerSocket}` },
    browser: 'firefox',
    executablePath: process.env.CHASQUI_FIREFOX,
    defaultViewport: { width: 1200, height: 900 },
    timeout: 120_000,
    extraPrefsFirefox: {
      'media.navigator.streams.fake': true,
      'media.navigator.permission.disabled': true,
      'network.dns.disabled': true, // The tests need only 127.0.0.1.
      ...preferences,
    },
  });
}
