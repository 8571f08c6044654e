// Runs a login by password or single sign-on, and holds its progress for the login form.
import type { ListedDevice, LoginOptions, SsoAttempt } from '@chasqui/client';
import { signal } from '@preact/signals';

import { loadClient } from '../client.js';
import { isRefusal } from '../reason.js';
import { logIn } from '../session_lifecycle.js';
import { keepChosenName } from './chosen_name.js';
import { invitationLink, resetHandle, takeLink } from './link.js';
import { loadServerSettings } from './server_settings.js';

interface Progress {
  isBusy?: boolean;
  isSso?: boolean;
  error?: unknown;
  devices?: ListedDevice[]; // One of them must be logged out.
}
interface PendingSso {
  attempt: SsoAttempt;
  endsDevice: number | undefined;
  hash: string; // the chat or group link that the user had opened
}

const ssoKey = 'chasqui sso';

export const progress = signal<Progress>({});

async function run(isSso: boolean, step: () => Promise<void>): Promise<void> {
  progress.value = { isBusy: true };
  try {
    await step();
    progress.value = {};
  } catch (error) {
    const devices = isRefusal(error) ? error.during(isSso ? 'sso' : 'login').devices : [];
    progress.value = { isSso, error, devices };
    void loadServerSettings(); // A change of the settings may have caused the refusal.
  }
}

async function logInAndForgetLinks(start: Parameters<typeof logIn>[0]): Promise<void> {
  await logIn(async (...args) => {
    const account = await start(...args);
    invitationLink.value = resetHandle.value = '';
    return account;
  });
}

// `name` is the display name of a new account.
export function logInByPassword(
  kind: 'register' | 'login',
  credentials: Omit<LoginOptions, 'store'>,
  name = '',
): Promise<void> {
  return run(false, () =>
    logInAndForgetLinks(async (Account, device) => {
      const account = await Account[kind]({ ...credentials, ...device });
      if (name) keepChosenName(account, name);
      return account;
    }),
  );
}

// Leaves the page for the identity provider.
export function startSso(endsDevice?: number): Promise<void> {
  return run(true, async () => {
    const attempt = await (await loadClient()).Account.startSso();
    sessionStorage.setItem(ssoKey, JSON.stringify({ attempt, endsDevice, hash: location.hash } satisfies PendingSso));
    location.assign(attempt.url);
  });
}

// Completes the login if the identity provider has sent the browser back to this page.
export function finishSso(): void {
  const callback = takeLink('sso');
  if (!callback) return;
  const pending = JSON.parse(sessionStorage.getItem(ssoKey) ?? 'null') as PendingSso | null;
  sessionStorage.removeItem(ssoKey);
  history.replaceState(null, '', `/${pending?.hash ?? ''}`);
  void run(true, () =>
    logInAndForgetLinks(async (Account, device) => {
      if (pending) return Account.loginBySso({ ...pending, ...device, callback });
      const { ChasquiError } = await loadClient();
      throw new ChasquiError('INVALID_ARGUMENT', 'this tab did not start the login: start again').during('ssoCallback');
    }),
  );
}
