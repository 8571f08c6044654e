// Completes the link to an identity after the browser has returned from the provider.
import type { Account } from '@chasqui/client';
import { signal } from '@preact/signals';

import { identityReturn } from '../login/identity_return.js';
import { isRefusal, reasonOf, refusalText } from '../reason.js';
import { details, refreshDetails } from './details.js';
import { identityTexts } from './identity_texts.js';

// The outcome, which stays above the chats until the user dismisses it or the identity is unlinked.
export const identityResult = signal<{ text: string; isLinked: boolean } | undefined>(undefined);

function failureOf(error: unknown): string {
  if (!isRefusal(error)) return reasonOf(error);
  if (error.code === 'ALREADY_EXISTS') return identityTexts().taken;
  if (error.code === 'FAILED_PRECONDITION') return identityTexts().expired;
  if (error.reason || error.act === 'ssoCallback') return reasonOf(error);
  // The other refusals are those of a login by single sign-on.
  return refusalText({ act: 'sso', code: error.code, message: error.message });
}

async function confirm(account: Account): Promise<void> {
  const returned = identityReturn.peek();
  if (!returned) return;
  identityReturn.value = undefined;
  try {
    await account.api.confirmIdentityLink(returned);
    await refreshDetails();
    identityResult.value = { text: identityTexts().nowLinked, isLinked: true };
  } catch (error) {
    identityResult.value = { text: identityTexts().notLinked(failureOf(error)), isLinked: false };
  }
}

// Returns the function that clears the outcome when the session ends.
export function finishIdentityLink(account: Account): () => void {
  void confirm(account);
  const stop = details.subscribe((loaded) => {
    if (loaded?.hasSso === false && identityResult.peek()?.isLinked) identityResult.value = undefined;
  });
  return () => {
    stop();
    identityResult.value = undefined;
  };
}
