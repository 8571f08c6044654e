// Runs test files on the platform of React Native, in Node.js. react_native_test.ts adds Hermes and Metro.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { memoryStorage, useHost } from '@chasqui/client/native';

import { run } from '../../../tests/harness/node/processes.mjs';

const pathOf = (name: string): string => fileURLToPath(new URL(`${name}.js`, import.meta.url));
const flags = ['--conditions=react-native', '--import', pathOf('native_host_child')];

for (const name of ['native_cases_child', 'suspend_test', 'timeline_test', 'strip_files_test'])
  test(name, async () => assert.match(await run('node', [...flags, pathOf(name)]), /pass [1-9]/));

test('a_host_is_refused_where_it_would_have_no_effect', () => {
  assert.throws(() => useHost({ storage: memoryStorage(), random: () => new Uint8Array() }), /"react-native"/);
});
