// MD5 (RFC 1321), which a bucket with Object Lock demands and browsers do not provide. Nothing relies on its security.
import type { FileSource } from '../platform.js';

const blockBytes = 64;
const chunkBytes = 1024 * 1024;
const shifts = [7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21];
const sines = Int32Array.from({ length: 64 }, (_, step) => Math.abs(Math.sin(step + 1)) * 2 ** 32);

type State = [number, number, number, number];

function addBlock(state: State, bytes: DataView, offset: number): State {
  let [a, b, c, d] = state;
  for (let step = 0; step < 64; step++) {
    const round = step >> 4;
    const mixed =
      round === 0 ? (b & c) | (~b & d) : round === 1 ? (d & b) | (~d & c) : round === 2 ? b ^ c ^ d : c ^ (b | ~d);
    const word = round === 0 ? step : round === 1 ? 5 * step + 1 : round === 2 ? 3 * step + 5 : 7 * step;
    const sum = (a + mixed + (sines[step] ?? 0) + bytes.getInt32(offset + 4 * (word & 15), true)) | 0;
    const shift = shifts[4 * round + (step & 3)] ?? 0;
    a = d;
    d = c;
    c = b;
    b = (b + ((sum << shift) | (sum >>> (32 - shift)))) | 0;
  }
  return [(state[0] + a) | 0, (state[1] + b) | 0, (state[2] + c) | 0, (state[3] + d) | 0];
}

// Returns the digest in base64, as Content-MD5 has it. The result is meaningless if `signal` has aborted.
export async function md5Of(source: Pick<FileSource, 'sizeBytes' | 'read'>, signal: AbortSignal): Promise<string> {
  const { sizeBytes } = source;
  const paddedBytes = Math.ceil((sizeBytes + 9) / blockBytes) * blockBytes;
  let state: State = [0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476];
  for (let begin = 0; begin < paddedBytes && !signal.aborted; begin += chunkBytes) {
    const end = Math.min(begin + chunkBytes, paddedBytes);
    const chunk = new Uint8Array(end - begin);
    const view = new DataView(chunk.buffer);
    if (begin < sizeBytes) chunk.set(await source.read(begin, Math.min(end, sizeBytes)));
    if (begin <= sizeBytes && sizeBytes < end) chunk[sizeBytes - begin] = 0x80;
    if (end === paddedBytes) view.setBigUint64(chunk.length - 8, BigInt(sizeBytes) * 8n, true);
    for (let offset = 0; offset < chunk.length; offset += blockBytes) state = addBlock(state, view, offset);
  }
  return btoa(String.fromCharCode(...state.flatMap((word) => [0, 8, 16, 24].map((shift) => (word >> shift) & 255))));
}
