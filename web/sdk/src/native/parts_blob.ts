// As much of a Blob as the SDK needs. React Native's own Blob cannot be made from bytes or from a file.
import { ChasquiError } from '../base/error.js';

export interface Part {
  size: number;
  read(from: number, to: number): Promise<Uint8Array>;
}

class PartsBlob {
  readonly size: number;
  readonly type: string;
  readonly [Symbol.toStringTag] = 'Blob';
  readonly #parts: Part[];

  constructor(parts: Part[], type: string) {
    this.#parts = parts;
    this.size = parts.reduce((sum, { size }) => sum + size, 0);
    this.type = type;
  }

  slice(from = 0, to = this.size): PartsBlob {
    const start = Math.min(from, this.size);
    const size = Math.max(0, Math.min(to, this.size) - start);
    return new PartsBlob([{ size, read: (first, end) => this.read(start + first, start + end) }], '');
  }
  async arrayBuffer(): Promise<ArrayBuffer> {
    return (await this.read(0, this.size)).buffer;
  }

  async read(from: number, to: number): Promise<Uint8Array<ArrayBuffer>> {
    const bytes = new Uint8Array(to - from);
    let start = 0;
    for (const part of this.#parts) {
      const [first, end] = [Math.max(from - start, 0), Math.min(to - start, part.size)];
      if (first < end) {
        const read = await part.read(first, end);
        if (read.length !== end - first)
          throw new ChasquiError('DATA_LOSS', 'the file changed while it was being read: attach it again');
        bytes.set(read, start + first - from);
      }
      start += part.size;
    }
    return bytes;
  }
}

function partOf(data: Blob | Uint8Array): Part {
  if (data instanceof PartsBlob) return data;
  if (ArrayBuffer.isView(data)) {
    const copy = new Uint8Array(data); // The application may reuse its buffer.
    return { size: copy.length, read: (from, to) => Promise.resolve(copy.subarray(from, to)) };
  }
  // React Native's Blob has no arrayBuffer(), but its Response can read one.
  const bufferOf = (blob: Partial<Blob>): Promise<ArrayBuffer> =>
    blob.arrayBuffer?.() ?? new Response(blob as Blob).arrayBuffer();
  return { size: data.size, read: async (from, to) => new Uint8Array(await bufferOf(data.slice(from, to))) };
}

export function blobOfParts(parts: (Blob | Uint8Array)[], type = ''): Blob {
  return new PartsBlob(parts.map(partOf), type) as unknown as Blob;
}

// Reads `part` only when its bytes are needed.
export function lazyBlob(part: Part): Blob {
  return new PartsBlob([part], '') as unknown as Blob;
}
