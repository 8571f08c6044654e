// The console's types are committed, so that the web build needs no server. This test keeps them current.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import { consoleTypes, consoleTypesPath } from './harness/console_types.ts';
import { documentText } from './harness/openapi.ts';

test('the_console_has_the_types_of_the_document', async () => {
  const isCurrent = readFileSync(consoleTypesPath, 'utf8') === (await consoleTypes(documentText));
  assert(isCurrent, 'web/app/src/admin/types.ts is outdated: run tests/api/check build/release types');
});
