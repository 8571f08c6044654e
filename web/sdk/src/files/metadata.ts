// Removes location and camera metadata with the command line's implementation (web/core/metadata.cc).
import { platform } from '#platform';
import type { Module } from '../platform.js';
import { blobOf } from './platform_files.js';

export interface StrippedFile {
  data: Blob;
  /** The MIME type, detected from the content, or `''` if it is unknown. */
  type: string;
  /** If it is `unsupported`, `data` may still contain a location. */
  status: 'stripped' | 'unchanged' | 'unsupported';
  /** Why the file is unsupported. */
  reason: string;
}

interface Exports {
  memory: WebAssembly.Memory;
  _initialize(): void;
  scan(sizeBytes: number): void;
}

interface LoadedRange {
  offset: number;
  bytes: Uint8Array;
}

class MissingRange extends Error {
  readonly offset: number;
  readonly count: number;

  constructor(offset: number, count: number) {
    super('this part of the file is not loaded yet');
    this.offset = offset;
    this.count = count;
  }
}

const notSupported = 52; // ENOSYS
const readAheadBytesMax = 256 * 2 ** 20;
let compiled: Module | undefined;

async function scan(module: Module, data: Blob, loaded: LoadedRange[]): Promise<StrippedFile> {
  const result: StrippedFile = { data, type: '', status: 'unchanged', reason: '' };
  const parts: (Blob | Uint8Array)[] = [];
  let position = 0;
  const memory = (pointer: number, size: number): Uint8Array => new Uint8Array(wasm.memory.buffer, pointer >>> 0, size);
  const host: Record<string, unknown> = {
    read(offset: number, target: number, count: number): void {
      const range = loaded.find((each) => each.offset <= offset && offset + count <= each.offset + each.bytes.length);
      if (!range) throw new MissingRange(offset, count);
      memory(target, count).set(range.bytes.subarray(offset - range.offset, offset - range.offset + count));
    },
    cut(offset: number, count: number, isBlank: number, bytes: number, size: number): void {
      parts.push(data.slice(position, offset), isBlank ? new Uint8Array(count) : memory(bytes, size).slice());
      position = offset + count;
    },
    describe(type: number, typeSize: number, risk: number, riskSize: number): void {
      result.type = new TextDecoder().decode(memory(type, typeSize));
      result.reason = new TextDecoder().decode(memory(risk, riskSize));
    },
  };
  const wasm = (await module((name) => host[name] ?? ((): number => notSupported))) as Exports;
  wasm._initialize();
  wasm.scan(data.size);
  if (parts.length > 0) {
    result.data = blobOf([...parts, data.slice(position)], result.type);
    result.status = 'stripped';
  }
  if (result.reason) result.status = 'unsupported';
  return result;
}

// Nothing is re-encoded, and the color profile and the orientation are kept.
export async function stripMetadata(data: Blob): Promise<StrippedFile> {
  const module = (compiled ??= await platform.metadataModule());
  // The module reads synchronously and a Blob does not, so the scan restarts whenever it needs more of the file. The
  // read-ahead grows to keep restarts few, and the media data of an ordinary MP4 file is never loaded.
  const loaded: LoadedRange[] = [];
  for (let readAhead = 2 ** 16; ; readAhead = Math.min(4 * readAhead, readAheadBytesMax)) {
    try {
      return await scan(module, data, loaded);
    } catch (error) {
      if (!(error instanceof MissingRange)) throw error;
      const { offset, count } = error;
      const bytes = new Uint8Array(await blobOf([data.slice(offset, offset + count + readAhead)]).arrayBuffer());
      if (bytes.length < count) throw new Error('the file changed while it was being read: attach it again');
      loaded.push({ offset, bytes });
    }
  }
}
