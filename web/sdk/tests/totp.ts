// An authenticator app for the tests (RFC 6238 with SHA-1, six digits and 30-second steps).
import { createHmac } from 'node:crypto';

const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';

// A code works only once, so pass `stepsAhead = 1` to get a second one without waiting.
export function totpCode(secret: string, stepsAhead = 0): string {
  const bits = [...secret.replace(/[ =]/g, '')].map((digit) => alphabet.indexOf(digit).toString(2).padStart(5, '0'));
  const key = Buffer.from((bits.join('').match(/.{8}/g) ?? []).map((byte) => parseInt(byte, 2)));
  const step = Buffer.alloc(8);
  step.writeUInt32BE(Math.floor(Date.now() / 30_000) + stepsAhead, 4);
  const digest = createHmac('sha1', key).update(step).digest();
  return String((digest.readUInt32BE(digest.readUInt8(19) % 16) & 0x7fffffff) % 1_000_000).padStart(6, '0');
}
