// Adds types to the process functions of the other Node.js test suites.
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import * as environment from '../../deployment/proxy/environment.mjs';

export { end, freePort } from '../../media/processes.mjs';
export { timeoutMs, untilOk } from '../../deployment/proxy/environment.mjs';

type Falsy = false | undefined | null | '' | 0;

export const until: <T>(description: string, condition: () => T | Falsy | Promise<T | Falsy>) => Promise<T> =
  environment.until;
export const run: (program: string, args: string[]) => Promise<string> = environment.run;
export const start: (name: string, program: string, args: string[], env?: object) => ChildProcess = environment.start;

export const programPath = (name: string): string => join(environment.programs ?? '', name);
export const outputPath = (name: string): string => join(environment.folder ?? '', name);

// `check` removes these folders when the test exits.
export const temporaryFolder = (): string => mkdtempSync(join(tmpdir(), 'api-'));
