// Links that carry a secret in their fragment. This module removes the secret from the address bar and the history.
import { signal, type Signal } from '@preact/signals';

export function hasSecretLink(): boolean {
  return /^#(device|invite|reset|sso)=/.test(location.hash);
}

// Returns the page's URL if it is a link of this kind.
export function takeLink(kind: 'device' | 'invite' | 'reset' | 'sso'): string | undefined {
  const { hash, href } = location;
  if (!hash.startsWith(`#${kind}=`)) return undefined;
  history.replaceState(null, '', '/');
  return href;
}

// The link survives a reload of this tab, until the signal is set to ''.
function pendingLink(kind: 'invite' | 'reset'): Signal<string> {
  const key = `chasqui ${kind}`;
  const link = signal(takeLink(kind) ?? sessionStorage.getItem(key) ?? '');
  link.subscribe((value) => (value ? sessionStorage.setItem(key, value) : sessionStorage.removeItem(key)));
  return link;
}

// The user has an account, so the first screen offers to log in, even if the link fails.
export const cameByDeviceLink = location.hash.startsWith('#device=');
// True if a device link was not used, because somebody is already logged in.
export const isDeviceLinkIgnored = signal(false);

export const invitationLink = pendingLink('invite');
export const resetLink = pendingLink('reset');
// The username whose password was just set with a link. The login form starts with it.
export const resetHandle = signal('');

// The confirmation stays on the screen, but a reload does not offer the used link again.
export function markResetDone(handle: string): void {
  resetHandle.value = handle;
  sessionStorage.removeItem('chasqui reset');
}
