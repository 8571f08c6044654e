// Locates and compiles the WebAssembly modules. Hermes cannot parse `import.meta`, so platform_native.ts must not
// import this file.
import { asError, ChasquiError } from './base/error.js';
import { core } from './core_module.js';
import type { Module } from './platform.js';

function moduleOf(compiled: WebAssembly.Module): Module {
  return async (resolve) => {
    const imports: Record<string, Record<string, unknown>> = {};
    for (const { module, name } of WebAssembly.Module.imports(compiled)) (imports[module] ??= {})[name] = resolve(name);
    return (await WebAssembly.instantiate(compiled, imports as WebAssembly.Imports)).exports;
  };
}

export async function compileMetadata(): Promise<Module> {
  const { wasmBase64 } = await import('./gen/metadata_wasm.js');
  return moduleOf(await WebAssembly.compile(Uint8Array.from(atob(wasmBase64), (letter) => letter.charCodeAt(0))));
}

let compiled: Promise<Module> | undefined;

export function compileCore(
  fetchModule: (from: URL, isDefault: boolean) => Promise<WebAssembly.Module>,
): Promise<Module> {
  compiled ??= (async () => {
    if (core instanceof WebAssembly.Module) return core;
    if (core instanceof ArrayBuffer || ArrayBuffer.isView(core)) return WebAssembly.compile(core);
    // A CommonJS bundle has no import.meta.
    if (core === undefined && !import.meta.url) throw new Error('this bundle does not know its own URL');
    if (core === undefined) return fetchModule(new URL('./chasqui.wasm', import.meta.url), true);
    return fetchModule(new URL(core, typeof location === 'undefined' ? import.meta.url : location.href), false);
  })().then(moduleOf, (error: unknown) => {
    compiled = undefined; // there was no connection: it is asked for again
    if (error instanceof TypeError) throw error; // fetch() reports a network failure in this way.
    throw new ChasquiError(
      'FAILED_PRECONDITION',
      `cannot load chasqui.wasm (${asError(error).message}): serve that file, and pass its URL to useCore()`,
    );
  });
  return compiled;
}
