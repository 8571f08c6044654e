// The features and login methods that the server offers. The login form needs them before the SDK has loaded.
import { computed, signal } from '@preact/signals';

export interface Settings {
  registration: 'open' | 'invite' | 'closed';
  password_login: boolean;
  directory: boolean;
  sso_name?: string;
  push?: boolean;
  link_previews?: boolean;
  calls?: boolean;
}

const defaults: Settings = { registration: 'open', password_login: true, directory: false };
const formDelayMsMax = 2_000;
const retryMs = 5_000;

const fetched = signal<Settings | undefined>(undefined);
const isOverdue = signal(false);
let retryTimer: ReturnType<typeof setTimeout> | undefined;

// The stored fact of the open account, which account/details.ts sets.
export const storedSettings = signal<Settings | undefined>(undefined);
// Undefined while they are unknown.
export const serverSettings = computed(() => storedSettings.value ?? fetched.value);
// While the server is slow or unreachable, the login form offers a password, and the server decides.
export const loginSettings = computed(() => serverSettings.value ?? (isOverdue.value ? defaults : undefined));

export async function loadServerSettings(): Promise<void> {
  setTimeout(() => (isOverdue.value = true), formDelayMsMax);
  try {
    const response = await fetch('/v1/settings');
    if (response.ok) fetched.value = (await response.json()) as Settings;
    else if (response.status === 404)
      fetched.value = defaults; // an older server
    else throw new Error(`HTTP ${String(response.status)}`);
  } catch {
    isOverdue.value = true;
    clearTimeout(retryTimer);
    retryTimer = setTimeout(() => void loadServerSettings(), retryMs);
  }
}
