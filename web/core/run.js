// run.js PROGRAM.wasm [ARGUMENT...]: runs a program for wasm32-wasi, and ends as it does. It sees no file.
import { readFileSync } from 'node:fs';
import { WASI } from 'node:wasi';

const args = process.argv.slice(2);
const wasi = new WASI({ version: 'preview1', args });
const { instance } = await globalThis.WebAssembly.instantiate(readFileSync(args[0]), wasi.getImportObject());
process.exitCode = wasi.start(instance);
