// Rewrites the console's types from the document that generate.ts has saved.
import { writeFileSync } from 'node:fs';

import { consoleTypes, consoleTypesPath } from './console_types.ts';
import { documentText } from './openapi.ts';

writeFileSync(consoleTypesPath, await consoleTypes(documentText));
