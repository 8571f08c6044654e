// to_script.js INPUT.wasm OUTPUT.mjs: translates a WebAssembly module to JavaScript, for engines that cannot run it.
//
// wasm2js writes a module that is one instance. The output of this script exports `instantiate(resolve)` instead, which
// creates a new instance on each call, and gets each imported function from `resolve(name)`.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';

import { transformSync } from 'esbuild';

const [input, output] = process.argv.slice(2);
const features = ['bulk-memory', 'sign-ext', 'mutable-globals', 'nontrapping-float-to-int'];
const translated = execFileSync('wasm2js', [...features.map((name) => `--enable-${name}`), '-O1', input], {
  encoding: 'utf8',
  maxBuffer: 2 ** 26,
});

const imports = WebAssembly.Module.imports(new WebAssembly.Module(readFileSync(input)));
const namespaceOf = (from) =>
  imports.flatMap(({ module, name }) => (module === from ? `${name}: resolveImport('${name}')` : [])).join();
// Binaryen 108 imports each function by name, and later versions import whole namespaces.
const body = translated
  .replace(/^import \{ (\w+) \} from '\w+';/gm, "var $1 = resolveImport('$1');")
  .replace(/^import \* as (\w+) from '(\w+)';/gm, (_, name, from) => `var ${name} = { ${namespaceOf(from)} };`)
  .replace(/^export var .*/gm, '');
if (!body.includes('var retasmFunc ='))
  throw new Error('this version of wasm2js has an unknown output format: adapt web/core/to_script.js');
const source = `export function instantiate(resolveImport) { ${body}; return retasmFunc; }`;
writeFileSync(output, transformSync(source, { format: 'esm', minify: true, target: 'es2015' }).code);
