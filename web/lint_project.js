// lint_project.js TSCONFIG: checks the types of a TypeScript project, and runs ESLint on its files. web/lint calls it
// in the repository's root. Both checks share one compiler program, so each type is computed only once.
import { resolve } from 'node:path';

import { ESLint } from 'eslint';
import ts from 'typescript';

/** @param {readonly ts.Diagnostic[]} diagnostics */
function report(diagnostics) {
  const host = { getCanonicalFileName: String, getCurrentDirectory: () => process.cwd(), getNewLine: () => '\n' };
  process.stdout.write(ts.formatDiagnostics(diagnostics, host));
  if (diagnostics.length > 0) process.exitCode = 1;
}

const config = ts.getParsedCommandLineOfConfigFile(resolve(process.argv[2]), undefined, {
  ...ts.sys,
  onUnRecoverableConfigFileDiagnostic: (diagnostic) => report([diagnostic]),
});
if (!config) process.exit();
const program = ts.createProgram({
  rootNames: config.fileNames,
  options: config.options,
  configFileParsingDiagnostics: config.errors,
});
report(ts.getPreEmitDiagnostics(program));

const eslint = new ESLint({
  overrideConfigFile: 'web/eslint.config.js',
  overrideConfig: { languageOptions: { parserOptions: { programs: [program] } } },
  warnIgnored: false,
});
const results = await eslint.lintFiles(config.fileNames);
if (results.some(({ messages }) => messages.length > 0)) {
  console.log(await (await eslint.loadFormatter()).format(results));
  process.exitCode = 1;
}
