// Bytes as text, and ids as bytes.

export function toHex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

// undefined: these are no hexadecimal digits.
export function fromHex(hex: string): Uint8Array | undefined {
  if (hex.length % 2 !== 0 || !/^[0-9a-f]*$/i.test(hex)) return undefined;
  return Uint8Array.from({ length: hex.length / 2 }, (_, i) => parseInt(hex.slice(2 * i, 2 * i + 2), 16));
}

// Of a conversation's id, which came from us.
export function idBytes(conversation: string): Uint8Array {
  const bytes = fromHex(conversation);
  if (bytes?.length !== 16) throw new RangeError(`invalid conversation ID "${conversation}": expected 32 hex digits`);
  return bytes;
}

// The conversation of two people: both ids, the lower one first.
export function directId(a: bigint, b: bigint): string {
  const [lower, higher] = a < b ? [a, b] : [b, a];
  return lower.toString(16).padStart(16, '0') + higher.toString(16).padStart(16, '0');
}

export function isGroup(conversation: string): boolean {
  return parseInt(conversation.slice(0, 1), 16) >= 8;
}

// The other one of a direct conversation; of one with oneself, oneself.
export function otherOf(conversation: string, me: bigint): bigint {
  const lower = BigInt(`0x${conversation.slice(0, 16)}`);
  const higher = BigInt(`0x${conversation.slice(16)}`);
  return lower === me ? higher : lower;
}

export function base64(text: string): string {
  return btoa(text);
}

// What was read from a larger message is a part of its bytes. Browsers store it, and send it to other tabs, with all
// of them.
export function alone(bytes: Uint8Array): Uint8Array {
  return bytes.length === bytes.buffer.byteLength ? bytes : bytes.slice();
}
