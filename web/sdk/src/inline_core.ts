// "#inline_core" for a production build, which loads chasqui.wasm as a file. See inline_core_development.ts.
export function inlineCore(): Promise<Uint8Array<ArrayBuffer> | undefined> {
  return Promise.resolve(undefined);
}
