// The application's own source of chasqui.wasm.
import { rule, typeName } from './base/checks.js';

/** @internal */
export let core: string | URL | BufferSource | WebAssembly.Module | undefined;

/**
 * Sets the URL, the bytes or the module of `chasqui.wasm`, if your bundler does not copy that file. Call it before you
 * open an account. `object` stands for `WebAssembly.Module`, which a project without the DOM library cannot name.
 */
export function useCore(source: string | URL | ArrayBuffer | ArrayBufferView | object): void {
  const types = ['String', 'URL', 'ArrayBuffer', 'WebAssembly.Module'];
  const fits = (value: unknown): boolean => ArrayBuffer.isView(value) || types.includes(typeName(value));
  rule('a URL, bytes or a WebAssembly.Module', fits)(source, 'useCore(): source');
  core = source;
}
