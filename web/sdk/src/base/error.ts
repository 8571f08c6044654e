// What went wrong, in words for a person, with a code for the program.
import { Code, type ErrorDetails_Reason } from '../gen/proto/client_pb.js';

export type ErrorCode = keyof typeof Code;
export type ErrorReason = keyof typeof ErrorDetails_Reason;

export interface ListedDevice {
  number: number;
  name: string;
  lastSeen: Date;
}

/** The error of a failed call or message. The wording of its English `message` can change, so do not parse it. */
export class ChasquiError extends Error {
  override readonly name = 'ChasquiError';
  /**
   * `UNAVAILABLE`, `ABORTED` and `RESOURCE_EXHAUSTED` may be temporary. After `FAILED_PRECONDITION`, something must
   * change first. The other codes are final. An argument of the wrong type or range gives `INVALID_ARGUMENT`.
   */
  readonly code: ErrorCode;
  /** How long to wait before you retry, or 0 if the server gave no advice. */
  readonly retryAfterMs: number;
  /**
   * The operation that failed, such as `send`, `edit`, `group add` or `user` (a lookup), or `''`. Combine it with
   * `code` to show your own or translated error text.
   */
  act = '';
  /** The specific cause, such as `TOTP_REQUIRED`, `SUSPENDED` or `LINK_INVALID`, if the server named one. */
  declare reason?: ErrorReason;
  /** The subject of a single sign-on identity that has no account. An administrator needs it to link one. */
  declare subject?: string;
  /** The ID of its entry in `account.refusals`, if an action was refused. */
  declare refusalId?: string;
  /** If a login exceeds the device limit, these are the account's devices. Pass the number of one as `endsDevice`. */
  devices: ListedDevice[] = [];

  constructor(code: ErrorCode, message: string, retryAfterMs = 0) {
    super(message);
    this.code = code;
    this.retryAfterMs = retryAfterMs;
  }
  // Whoever knows best what it was says so first.
  during(act: string): this {
    this.act ||= act;
    return this;
  }
  toJSON(): object {
    return { ...this, message: this.message };
  }
}

// The server is still working on a file, and may need `allowedMs` for that in all.
export class PendingError extends ChasquiError {
  readonly allowedMs: number;

  constructor(message: string, allowedMs: number) {
    super('UNAVAILABLE', message);
    this.allowedMs = allowedMs;
  }
}

// An error as plain data, which can be stored or sent to another tab.
export type PlainError = Pick<ChasquiError, 'code' | 'message' | 'reason'>;

export function errorFrom({ code, message, reason }: PlainError): ChasquiError {
  return Object.assign(new ChasquiError(code, message), reason && { reason });
}

export function errorOf(status: { code: Code; message: string }): ChasquiError {
  return new ChasquiError(codeName(status.code), status.message);
}

export function codeName(code: number): ErrorCode {
  return (Code[code] as ErrorCode | undefined) ?? 'UNKNOWN';
}

export function asError(thrown: unknown): ChasquiError {
  if (thrown instanceof ChasquiError) return thrown;
  const { name, code } = (thrown ?? {}) as { name?: unknown; code?: unknown };
  if (name === 'QuotaExceededError' || code === 'ENOSPC' || code === 'EDQUOT')
    return new ChasquiError(
      'RESOURCE_EXHAUSTED',
      'the storage of this device is full: free some space and try again',
    ).during('storage');
  return new ChasquiError('INTERNAL', thrown instanceof Error ? thrown.message : String(thrown));
}

export function listenerError(cause: unknown, event: string): ChasquiError {
  const reason = cause instanceof Error ? cause.message : typeof cause === 'string' ? cause : 'see the cause';
  const error = new ChasquiError('UNKNOWN', `a "${event}" listener failed: ${reason}`);
  return Object.assign(error.during('listener'), { cause });
}

export function closedError(): ChasquiError {
  return new ChasquiError('FAILED_PRECONDITION', 'this account is closed: call Account.open() to reopen it');
}

export function totpSetupError(): ChasquiError {
  const error = new ChasquiError(
    'PERMISSION_DENIED',
    'this server requires two-factor authentication: call account.api.beginTotp() and confirmTotp(), and then reopen ' +
      'the account',
  );
  error.reason = 'TOTP_SETUP_REQUIRED';
  return error;
}

export function lostError(number: number | bigint | undefined): ChasquiError {
  return new ChasquiError(
    'DATA_LOSS',
    `message ${String(number)} was lost when the server was restored from a backup: send a new message`,
  );
}

// Answers of HTTP: problem+json, or a proxy's page.
export async function problemOf(response: Pick<Response, 'status' | 'headers' | 'text'>): Promise<ChasquiError> {
  const text = await response.text().catch(() => '');
  let problem: Record<string, unknown> = {};
  try {
    const parsed: unknown = JSON.parse(text);
    if (typeof parsed === 'object' && parsed !== null) problem = parsed as Record<string, unknown>;
  } catch {
    // no JSON: the status alone tells
  }
  const said = (name: string): string => (typeof problem[name] === 'string' ? problem[name] : '');
  const message = said('detail') || said('title') || `the server responded with HTTP ${String(response.status)}`;
  const allowedMs = Number(response.headers.get('Chasqui-Pending-Ms'));
  if (allowedMs > 0) return new PendingError(message, allowedMs);
  const mayPass = response.status >= 500 || response.status === 429;
  const code = said('code') in Code ? (said('code') as ErrorCode) : mayPass ? 'UNAVAILABLE' : 'UNKNOWN';
  const retryAfterMs = typeof problem['retry_after_ms'] === 'number' ? problem['retry_after_ms'] : 0;
  const error = new ChasquiError(code, message, retryAfterMs);
  if (said('reason')) error.reason = said('reason') as ErrorReason;
  if (said('subject')) error.subject = said('subject');
  if (code === 'RESOURCE_EXHAUSTED') error.devices = listedDevices(problem['devices'], message);
  return error;
}

function listedDevices(devices: unknown, message: string): ListedDevice[] {
  if (Array.isArray(devices)) {
    const listed = devices as { device: number; name: string; last_seen_ms: number }[];
    return listed.map((one) => ({ number: one.device, name: one.name, lastSeen: new Date(one.last_seen_ms) }));
  }
  // An older server lists them only in the text: `3 "Firefox, Linux" (seen 12 days ago)`.
  const all = message.matchAll(/(\d+) "(.*?)"(?: \(seen (\d+) days? ago\))?(?=, \d+ "|[^"]*$)/gs);
  return [...all].map(([, number = '', name = '', days = '0']) => ({
    number: Number(number),
    name,
    lastSeen: new Date(Date.now() - Number(days) * 86_400_000),
  }));
}
