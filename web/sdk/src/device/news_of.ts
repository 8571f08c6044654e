// What the client core says and the device has nothing to add to.
import { fromBinary } from '@bufbuild/protobuf';

import { toHex } from '../base/bytes.js';
import { ChasquiError, codeName, totpSetupError } from '../base/error.js';
import { ErrorDetails_Reason, EventSchema, Gate, GoAway_Reason } from '../gen/proto/client_pb.js';
import type { ChatSettings } from '../gen/proto/client_pb.js';
import type { Conversation, Ended as CoreEnded, Happening } from '../gen/web/core/web_pb.js';
import type { ConversationState, EndCause, KeptConversation, News, StoredChatSettings } from './news.js';
import { quietOf } from '../push/quiet.js';
import { settingEntries } from '../accounts/setting.js';

function settingsOf(settings: ChatSettings | undefined): StoredChatSettings | undefined {
  if (!settings) return undefined;
  const { mutedUntilMs, deletedSeq, starred } = settings;
  return {
    ...settings,
    mutedUntilMs: Number(mutedUntilMs),
    deletedSeq: Number(deletedSeq),
    starred: starred.map(Number),
  };
}

export function newsOf({ body, status }: Happening): News | undefined {
  switch (body.case) {
    case 'marksMoved': {
      const { conversation, user, deliveredSeq, readSeq } = body.value;
      const marks = { deliveredSeq: Number(deliveredSeq), readSeq: Number(readSeq) };
      return { kind: 'marks', conversation: toHex(conversation), user, ...marks };
    }
    case 'receiptsCounted': {
      const { conversation, seq, delivered, read, of } = body.value;
      return { kind: 'counts', conversation: toHex(conversation), seq: Number(seq), delivered, read, of };
    }
    case 'passiveChanged':
      return { kind: 'passive', conversation: toHex(body.value.conversation), users: body.value.users };
    case 'unreadMoved': {
      const { conversation, unread, mentions } = body.value;
      return { kind: 'unread', conversation: toHex(conversation), unread: Number(unread), mentions: Number(mentions) };
    }
    case 'presence': {
      const { user, isOnline, lastSeenMs } = body.value;
      return { kind: 'presence', user, isOnline, lastSeenMs: Number(lastSeenMs) };
    }
    case 'typing': {
      const { conversation, user, isOver } = body.value;
      return { kind: 'typing', conversation: toHex(conversation), user, isOver };
    }
    case 'partialText': {
      const { conversation, user, text, afterSeq, isOver } = body.value;
      return { kind: 'stream', conversation: toHex(conversation), user, text, afterSeq: Number(afterSeq), isOver };
    }
    case 'gateMoved': {
      const { conversation, gate, isInvitation } = body.value;
      return { kind: 'gate', conversation: toHex(conversation), gate, isInvitation };
    }
    case 'quiet':
      return { kind: 'quiet', quiet: quietOf(body.value) };
    case 'settings':
      return { kind: 'settings', settings: settingEntries(body.value) };
    case 'hiddenMoved':
      return { kind: 'hidden', conversation: toHex(body.value) };
    case 'chatChanged': {
      const { conversation, settings, isConfirmed, isHide } = body.value;
      const code = codeName(status?.code ?? 0);
      const reason = code === 'UNIMPLEMENTED' ? 'the server is too old: upgrade it' : (status?.message ?? '');
      const refusal = status?.code ? { action: isHide ? 'hide' : 'changeChat', code, reason } : undefined;
      return { kind: 'chat', conversation: toHex(conversation), settings: settingsOf(settings), isConfirmed, refusal };
    }
    default:
      return undefined;
  }
}

export function endOf(
  { reason, message, isUnknownDevice, refusal }: CoreEnded,
  isGuest: boolean,
): [ChasquiError, EndCause] {
  if (refusal === ErrorDetails_Reason.TOTP_SETUP_REQUIRED) return [totpSetupError(), 'totp-setup'];
  if (reason === GoAway_Reason.SESSION_REPLACED) {
    const why = 'another client connected as this device with a copy of its store: use only one copy';
    return [new ChasquiError('FAILED_PRECONDITION', why), 'replaced'];
  }
  const error = new ChasquiError('UNAUTHENTICATED', message || 'this device has been logged out: log in again');
  if (reason !== GoAway_Reason.REVOKED) return [error, 'other'];
  if (!isUnknownDevice) return [error, 'revoked'];
  if (refusal === ErrorDetails_Reason.LOGIN_EXPIRED) return [error, 'expired'];
  if (!isGuest) return [error, 'unknown-device'];
  // The server keeps no record of a guest's login that has made room for a newer one.
  return [new ChasquiError('UNAUTHENTICATED', 'the server no longer has this login: get a new token'), 'expired'];
}

// An answer, which is of that kind.
type Body<Case extends Happening['body']['case']> = Extract<Happening['body'], { case: Case }>;

export function bodyOf<Case extends NonNullable<Happening['body']['case']>>(
  happening: Happening,
  kind: Case,
): Body<Case> {
  if (happening.body.case !== kind)
    throw new ChasquiError(
      'INTERNAL',
      `unexpected response: expected ${kind}, received ${String(happening.body.case)}`,
    );
  return happening.body as Body<Case>;
}

// A conversation as the core has it, and as far as it is kept here.
export function stateOf(one: Conversation, kept: Partial<KeptConversation> = {}): ConversationState {
  const { title, picture, last = [], marks = [], gaps = [] } = kept;
  return {
    conversation: toHex(one.conversation),
    taken: Number(one.taken),
    unread: Number(one.unread),
    mentions: Number(one.unreadMentions),
    gate: one.gate,
    isInvitation: one.isInvitation,
    hidden: one.hidden.map(Number),
    settings: settingsOf(one.settings),
    lastSeq: kept.lastSeq ?? (one.gate === Gate.BLOCKED ? 0 : Number(one.taken)),
    title,
    picture,
    last: last.map((event) => fromBinary(EventSchema, event)),
    marks,
    gaps,
  };
}

// The state of a conversation that the core does not know.
export function emptyState(conversation: string): ConversationState {
  return { conversation, taken: 0, unread: 0, mentions: 0, gate: Gate.OPEN, isInvitation: false, hidden: [] };
}
