// web/build generates this module from metadata.wasm with web/core/to_script.js.
export function instantiate(resolve: (name: string) => unknown): unknown;
