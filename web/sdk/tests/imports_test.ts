// Fails on any import cycle in web/sdk/src. Type imports, re-exports and dynamic imports all count.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import ts from 'typescript';

// Import names that package.json maps to source files.
const aliases: Record<string, string[]> = {
  '#platform': ['platform_node.ts', 'platform_web.ts', 'platform_native.ts'],
  '#inline_core': ['inline_core.ts', 'inline_core_development.ts'],
  '@chasqui/client': ['index.ts'],
};

function importsOf(file: string, source: string): string[] {
  return ts.preProcessFile(source).importedFiles.flatMap(({ fileName }) => {
    if (fileName.endsWith('_script.mjs')) return []; // generated, and without imports
    if (fileName.startsWith('.')) return [join(dirname(file), fileName.replace(/\.js$/, '.ts'))];
    assert(fileName in aliases || !fileName.startsWith('#'), `${file} imports ${fileName}: add it to the aliases`);
    return aliases[fileName] ?? [];
  });
}

// `sources` maps each path to its text. Returns cycles as "a.ts -> b.ts -> a.ts", at least one if any exists.
function findCycles(sources: Record<string, string>): string[] {
  const cycles: string[] = [];
  const visited = new Set<string>();
  const visit = (file: string, path: string[]): void => {
    if (path.includes(file)) cycles.push([...path.slice(path.indexOf(file)), file].join(' -> '));
    if (visited.has(file)) return;
    visited.add(file);
    const source = sources[file];
    assert(source !== undefined, `${file} is imported but is not a source file`);
    for (const next of importsOf(file, source)) visit(next, [...path, file]);
  };
  for (const file of Object.keys(sources)) visit(file, []);
  return cycles;
}

test('the_sdk_has_no_import_cycle', () => {
  const root = fileURLToPath(new URL('../../src/', import.meta.url));
  const files = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.ts'));
  assert(files.includes('account.ts'));
  const sources = Object.fromEntries(files.map((file) => [file, readFileSync(join(root, file), 'utf8')]));
  assert.deepEqual(findCycles(sources), []);
});

test('a_cycle_is_found_through_every_kind_of_import', () => {
  for (const statement of [
    "import './a.js';",
    "import { a } from './a.js';",
    "import type { A } from './a.js';",
    "export type { A } from './a.js';",
    "export * from './a.js';",
    "type A = import('./a.js').A;",
    "await import('./a.js');",
  ]) {
    const platforms = { 'platform_node.ts': '', 'platform_native.ts': '', 'platform_web.ts': statement };
    const sources = { 'a.ts': "import '#platform';", ...platforms };
    assert.deepEqual(findCycles(sources), ['a.ts -> platform_web.ts -> a.ts'], statement);
  }
});
