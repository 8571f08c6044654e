// The ways to sign up and log in that the server offers. The login form needs them before the SDK has loaded.
import { signal } from '@preact/signals';

export interface Settings {
  registration: 'open' | 'invite' | 'closed';
  password_login: boolean;
  directory: boolean;
  sso_name?: string;
  push?: boolean;
  link_previews?: boolean;
}

const defaults: Settings = { registration: 'open', password_login: true, directory: false };
const formDelayMsMax = 2_000;
const retryMs = 5_000;

// Undefined at first. The defaults apply while the server is slow or unreachable.
export const serverSettings = signal<Settings | undefined>(undefined);
let retryTimer: ReturnType<typeof setTimeout> | undefined;

export async function loadServerSettings(): Promise<void> {
  const applyDefaults = (): void => void (serverSettings.value ??= defaults);
  setTimeout(applyDefaults, formDelayMsMax);
  try {
    const response = await fetch('/v1/settings');
    if (response.ok) serverSettings.value = (await response.json()) as Settings;
    else if (response.status === 404)
      serverSettings.value = defaults; // an older server
    else throw new Error(`HTTP ${String(response.status)}`);
  } catch {
    applyDefaults();
    clearTimeout(retryTimer);
    retryTimer = setTimeout(() => void loadServerSettings(), retryMs);
  }
}
