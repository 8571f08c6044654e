// "#inline_core" for a bundler's development server. Vite's moves a package's scripts away from its other files, so the
// URL of chasqui.wasm leads nowhere. A JavaScript module always moves with them.
export async function inlineCore(): Promise<Uint8Array<ArrayBuffer> | undefined> {
  const { wasmBase64 } = await import('./gen/core_wasm.js');
  return Uint8Array.from(atob(wasmBase64), (character) => character.charCodeAt(0));
}
