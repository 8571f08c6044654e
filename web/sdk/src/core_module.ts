// Locates and compiles chasqui.wasm.
import { rule, typeName } from './base/checks.js';
import { asError, ChasquiError } from './base/error.js';

let core: string | URL | BufferSource | WebAssembly.Module | undefined;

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

let compiled: Promise<WebAssembly.Module> | undefined;

/** @internal */
export function compileCore(
  fetchModule: (from: URL, isDefault: boolean) => Promise<WebAssembly.Module>,
): Promise<WebAssembly.Module> {
  compiled ??= (async () => {
    if (core instanceof WebAssembly.Module) return core;
    if (core instanceof ArrayBuffer || ArrayBuffer.isView(core)) return WebAssembly.compile(core);
    // A CommonJS bundle has no import.meta.
    if (core === undefined && !import.meta.url) throw new Error('this bundle does not know its own URL');
    if (core === undefined) return fetchModule(new URL('./chasqui.wasm', import.meta.url), true);
    return fetchModule(new URL(core, typeof location === 'undefined' ? import.meta.url : location.href), false);
  })().catch((error: unknown) => {
    compiled = undefined; // there was no connection: it is asked for again
    if (error instanceof TypeError) throw error; // fetch() reports a network failure in this way.
    throw new ChasquiError(
      'FAILED_PRECONDITION',
      `cannot load chasqui.wasm (${asError(error).message}): serve that file, and pass its URL to useCore()`,
    );
  });
  return compiled;
}
