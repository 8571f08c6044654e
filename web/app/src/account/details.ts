// The role and login methods of the open account. They are unknown while offline and on an older server.
import type { Account, AccountDetails } from '@chasqui/client';
import { computed, signal } from '@preact/signals';

import { loadServerSettings } from '../login/server_settings.js';
import { connection } from '../session.js';

export const details = signal<AccountDetails | undefined>(undefined);
// Raised by refreshAccess(). The lists of devices and grants reload when it changes.
export const grantsVersion = signal(0);

const refreshMs = 5 * 60_000;

let followed: Account | undefined;
let requests = 0; // Only the response to the latest request counts.

// Reloads the details and every open list of devices or grants. Call it after each change to any of them.
export async function refreshAccess(): Promise<void> {
  const api = followed?.api;
  if (!api) return;
  const request = ++requests;
  grantsVersion.value = grantsVersion.peek() + 1;
  const loaded = await api.me().catch(() => undefined); // The chat works without them.
  if (!loaded || request !== requests) return;
  details.value = loaded;
  // During a rolling restart, a node that does not require TOTP yet may have accepted the connection. If the rule
  // covers chatting, the server refuses this request, and the SDK then ends the account with the cause "totp-setup".
  if (loaded.mustSetUpTotp) await api.grants().catch(() => undefined);
}

// The server does not announce changes, so this refreshes at each connection, when the tab becomes visible, and
// periodically while it is visible. Returns the function that stops this.
export function followDetails(account: Account): () => void {
  followed = account;
  const stop = computed(() => connection.value.isOnline).subscribe((isOnline) => {
    if (isOnline) void Promise.all([refreshAccess(), loadServerSettings()]);
  });
  const refreshIfVisible = (): void => {
    if (!document.hidden && connection.peek().isOnline) void refreshAccess();
  };
  const timer = setInterval(refreshIfVisible, refreshMs);
  document.addEventListener('visibilitychange', refreshIfVisible);
  return () => {
    stop();
    clearInterval(timer);
    document.removeEventListener('visibilitychange', refreshIfVisible);
    followed = undefined;
    requests++;
    details.value = undefined;
  };
}
