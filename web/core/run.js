// run.js PROGRAM.wasm [ARGUMENT...]: runs a program for wasm32-wasi, and ends as it does. It sees no file.
import { readFileSync } from 'node:fs';
import { WASI } from 'node:wasi';

const args = process.argv.slice(2);
const wasi = new WASI({ version: 'preview1', args });
const imports = { wasi_snapshot_preview1: wasi.wasiImport }; // Node.js 18 has no getImportObject().
const { instance } = await globalThis.WebAssembly.instantiate(readFileSync(args[0]), imports);
process.exitCode = wasi.start(instance);
