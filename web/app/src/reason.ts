// Why something did not work, as a person is told: by what was tried and the code of the refusal, in the page's
// language. Where there are no words for it, the server's own sentence says more than none.
import type { ChasquiError } from '@chasqui/client';

import { texts } from './i18n.js';

type Words = Record<string, string | undefined>;

// Its class is loaded later than what asks here.
export function isRefusal(error: unknown): error is ChasquiError {
  return error instanceof Error && error.name === 'ChasquiError';
}

// Throw this for an action that the page does not try while it is offline.
export class OfflineError extends Error {}

export function isAboutConnection(error: unknown): boolean {
  if (!isRefusal(error)) return error instanceof OfflineError;
  return error.code === 'UNAVAILABLE' || error.code === 'DEADLINE_EXCEEDED';
}

export function reasonOf(error: unknown): string {
  if (isRefusal(error) && error.subject) return texts.value.unknownIdentity(error.subject);
  if (isRefusal(error)) return (texts.value.reasons as Words)[error.reason ?? ''] ?? refusalText(error);
  if (!(error instanceof Error)) return String(error);
  return (texts.value.browserRefusals as Words)[error.name] ?? error.message;
}

// What several acts share.
function widerWords(act: string): Words {
  const { refusals } = texts.value;
  if (act.startsWith('group ')) return refusals.group;
  if (act === 'changePassword' || act === 'deleteAccount') return { ...refusals.login, ...refusals.password };
  return act === 'reply' || act === 'edit' ? refusals.send : {};
}

export function refusalText({ act, code, message }: Pick<ChasquiError, 'act' | 'code' | 'message'>): string {
  const { refusals, didNotWork } = texts.value;
  if (act === 'storage' && code === 'RESOURCE_EXHAUSTED') return texts.value.browserRefusals.QuotaExceededError;
  const ofAct = refusals as Record<string, Words | undefined>;
  return ofAct[act]?.[code] ?? widerWords(act)[code] ?? (refusals.any as Words)[code] ?? didNotWork(message);
}
