// The client core in WebAssembly: web/core/wasm.cc. It knows no network, disk or clock; transport.ts has them.
import { create, fromBinary, toBinary, type MessageInitShape } from '@bufbuild/protobuf';

import { asError, ChasquiError, errorOf } from '../base/error.js';
import { CallSchema, OpenSchema, OutputsSchema, QuestionSchema, type Outputs } from '../gen/web/core/web_pb.js';
import type { Hash, Module } from '../platform.js';

interface Exports {
  memory: WebAssembly.Memory;
  _initialize(): void;
  chasqui_input(bytes: number): number;
  chasqui_output(): number;
  chasqui_output_bytes(): number;
  chasqui_open(): number;
  chasqui_call(client: number): void;
  chasqui_close(client: number): void;
  chasqui_ask(): void;
  chasqui_hash_begin(): number;
  chasqui_hash_add(hash: number): void;
  chasqui_hash_end(hash: number): void;
}

type What = NonNullable<MessageInitShape<typeof CallSchema>['what']>;
export type Call = Exclude<What, { case: undefined }>;
export type Question = NonNullable<MessageInitShape<typeof QuestionSchema>['what']>;

const notSupported = 52; // ENOSYS

// What wasi-libc asks of its host. Only stderr is used: an assertion prints its sentence before it aborts.
function wasi(
  memory: () => WebAssembly.Memory,
  said: (line: string) => void,
): Record<string, (...args: number[]) => number> {
  const zero = (...places: number[]): number => {
    const view = new DataView(memory().buffer);
    for (const place of places) view.setUint32(place, 0, true);
    return 0;
  };
  return {
    fd_write(_fd = 0, vectors = 0, count = 0, written = 0) {
      const view = new DataView(memory().buffer);
      const text = new TextDecoder();
      let bytes = 0;
      let line = '';
      for (let i = 0; i < count; i++) {
        const length = view.getUint32(vectors + 8 * i + 4, true);
        line += text.decode(new Uint8Array(memory().buffer, view.getUint32(vectors + 8 * i, true), length));
        bytes += length;
      }
      view.setUint32(written, bytes, true);
      said(line.trimEnd());
      return 0;
    },
    environ_sizes_get: (count = 0, bytes = 0) => zero(count, bytes),
    environ_get: () => 0,
  };
}

// Throws INVALID_ARGUMENT if a value does not fit its field. The core has then not run, and remains usable.
function encodeCall(what: Call, monoNs: bigint, wallMs: bigint): Uint8Array {
  try {
    return toBinary(CallSchema, create(CallSchema, { monoNs, wallMs, what }));
  } catch (error) {
    throw new ChasquiError('INVALID_ARGUMENT', `invalid argument: ${asError(error).message}`);
  }
}

export class Core {
  readonly #wasm: Exports;

  private constructor(wasm: Exports) {
    this.#wasm = wasm;
  }

  /** @internal */
  static async load(module: Module): Promise<Core> {
    const own: { memory?: WebAssembly.Memory } = {};
    const known = wasi(
      () => own.memory as WebAssembly.Memory,
      (line) => {
        console.error(`chasqui: ${line}`);
      },
    );
    const wasm = (await module((name) => known[name] ?? ((): number => notSupported))) as Exports;
    own.memory = wasm.memory;
    wasm._initialize();
    return new Core(wasm);
  }

  #give(bytes: Uint8Array): void {
    const at = this.#wasm.chasqui_input(bytes.length); // may grow the memory: its buffer is looked up after it
    new Uint8Array(this.#wasm.memory.buffer, at >>> 0, bytes.length).set(bytes);
  }
  #take(): Uint8Array {
    const at = this.#wasm.chasqui_output() >>> 0;
    return new Uint8Array(this.#wasm.memory.buffer, at, this.#wasm.chasqui_output_bytes() >>> 0).slice();
  }

  open(options: MessageInitShape<typeof OpenSchema>): CoreClient {
    this.#give(toBinary(OpenSchema, create(OpenSchema, options)));
    const client = this.#wasm.chasqui_open();
    if (client === 0) {
      const { status } = fromBinary(OutputsSchema, this.#take());
      throw status ? errorOf(status) : new ChasquiError('INTERNAL', 'cannot initialize the client core');
    }
    const call = (what: Call, monoNs: bigint, wallMs: bigint): Outputs => {
      this.#give(encodeCall(what, monoNs, wallMs));
      this.#wasm.chasqui_call(client);
      return fromBinary(OutputsSchema, this.#take());
    };
    return {
      call,
      close: () => {
        this.#wasm.chasqui_close(client);
      },
    };
  }

  ask(what: Question): string {
    this.#give(toBinary(QuestionSchema, create(QuestionSchema, { what })));
    this.#wasm.chasqui_ask();
    return new TextDecoder().decode(this.#take());
  }
  // "@Ana " -> "ana". undefined: invalid username so.
  foldHandle(typed: string): string | undefined {
    return this.ask({ case: 'foldHandle', value: typed.trim() }) || undefined;
  }

  hash(): Hash {
    const hash = this.#wasm.chasqui_hash_begin();
    return {
      add: (bytes) => {
        this.#give(bytes);
        this.#wasm.chasqui_hash_add(hash);
      },
      end: () => {
        this.#wasm.chasqui_hash_end(hash);
        return this.#take();
      },
    };
  }
  hashOf(bytes: Uint8Array): Uint8Array {
    const hash = this.hash();
    hash.add(bytes);
    return hash.end();
  }
}

export interface CoreClient {
  call(what: Call, monoNs: bigint, wallMs: bigint): Outputs;
  close(): void;
}
