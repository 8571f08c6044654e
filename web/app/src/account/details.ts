// Keeps the stored facts about the open account and its server up to date.
import type { Account } from '@chasqui/client';
import { computed, effect, signal } from '@preact/signals';

import { watchFact } from '../facts.js';
import { inBackground } from '../in_background.js';
import { storedSettings } from '../login/server_settings.js';
import { connection } from '../session.js';
import { setUnsavedCodes } from './unsaved_codes.js';

const checkSeconds = 300;

const followed = signal<Account | undefined>(undefined);
const isOnline = computed(() => connection.value.isOnline);

// The account's role and login methods. They are unknown until they were first read, and on an older server.
export const details = computed(() => followed.value && watchFact(followed.value.facts.details));

// Resolves once `details` includes the changes that were made before this call, or has the error of a failed read.
export async function refreshDetails(): Promise<void> {
  if (isOnline.peek()) await Promise.allSettled([followed.peek()?.facts.details.refresh()]);
}

// Returns the function that stops this.
export function followDetails(account: Account): () => void {
  const { facts } = account;
  followed.value = account;
  const refreshIfVisible = (): void => inBackground(document.hidden ? undefined : refreshDetails());
  let hadTotp: boolean | undefined;
  const isGuest = computed(() => watchFact(facts.profile(account.me))?.isGuest);
  const isUnconfined = signal(false);
  const stops = [
    facts.details.follow({ seconds: checkSeconds }),
    facts.server.follow({ seconds: checkSeconds }),
    isOnline.subscribe((isConnected) => {
      if (!isConnected) return;
      // The settings must work offline even if the user has never opened them.
      const missing = [facts.privacy, facts.devices].filter(({ value }) => !value);
      for (const fact of [facts.details, facts.server, ...missing]) inBackground(fact.refresh());
    }),
    // The guests of a confined application cannot call. The server disconnects them when the mode changes.
    effect(() => {
      if (!isGuest.value || !isOnline.value) return;
      const me = account.api.call<{ is_confined?: boolean }>('GET', '/v1/me');
      inBackground(me.then(({ is_confined }) => (isUnconfined.value = !is_confined)));
    }),
    effect(() => {
      const server = watchFact(facts.server);
      storedSettings.value = server && {
        registration: server.registration,
        password_login: server.passwordLogin,
        directory: server.directory,
        push: server.push,
        link_previews: server.linkPreviews,
        calls: server.calls === true && (!isGuest.value || isUnconfined.value),
        ...(server.ssoName !== undefined && { sso_name: server.ssoName }),
      };
    }),
    // Recovery codes are void once another device has turned two-factor authentication off.
    details.subscribe((current) => {
      if (hadTotp && current?.hasTotp === false) setUnsavedCodes(undefined);
      hadTotp = current?.hasTotp;
    }),
    // During a rolling restart, a node that does not require TOTP yet may have accepted the connection. If the rule
    // covers chatting, the server refuses this request, and the SDK then ends the account with the cause "totp-setup".
    effect(() => {
      if (isOnline.value && details.value?.mustSetUpTotp) inBackground(account.api.grants());
    }),
  ];
  document.addEventListener('visibilitychange', refreshIfVisible);
  return () => {
    for (const stop of stops) stop();
    document.removeEventListener('visibilitychange', refreshIfVisible);
    followed.value = storedSettings.value = undefined;
  };
}
