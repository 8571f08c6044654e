// Starts and ends the child processes of a test, and creates its temporary folders. None of them outlives the test.
//
// CHASQUI_BIN_DIR is the folder of the programs under test. If CHASQUI_TEST_DIR is set, logs and configuration files
// are written there and remain after the test.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { timeoutMs } from './until.mjs';

/** @import { ChildProcess, ChildProcessWithoutNullStreams } from 'node:child_process' */

/** @type {ChildProcess[]} */
const children = [];
/** @type {string[]} */
const temporaryFolders = [];
let outputFolder = process.env['CHASQUI_TEST_DIR'];

process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL');
  for (const folder of temporaryFolders) rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

// With these arguments of setpriv, the kernel kills the child even if the test is killed and runs no exit handler.
const diesWithParent = ['--pdeathsig', 'KILL', '--'];

/**
 * Returns the path of a program or library under test.
 * @param {string} name
 * @returns {string}
 */
export function programPath(name) {
  const folder = process.env['CHASQUI_BIN_DIR'];
  assert(folder, `cannot find ${name} because CHASQUI_BIN_DIR is not set: run the test with its check script`);
  return join(folder, name);
}

/**
 * Returns the path for a log or a configuration file.
 * @param {string} name
 * @returns {string}
 */
export function outputPath(name) {
  outputFolder ||= temporaryFolder();
  return join(outputFolder, name);
}

/**
 * Creates a folder that is removed when the test exits.
 * @returns {string}
 */
export function temporaryFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'chasqui-'));
  temporaryFolders.push(folder);
  return folder;
}

/**
 * Starts a program that appends its output to `outputPath("NAME.log")`. It does not keep the test from exiting.
 * @param {string} name
 * @param {string} program
 * @param {string[]} args
 * @param {NodeJS.ProcessEnv} [env] Changes to the test's environment.
 * @returns {ChildProcess}
 */
export function start(name, program, args, env = {}) {
  const log = openSync(outputPath(`${name}.log`), 'a');
  const child = spawn('setpriv', [...diesWithParent, program, ...args], {
    stdio: ['ignore', log, log],
    env: { ...process.env, ...env },
  });
  closeSync(log);
  child.unref();
  children.push(child);
  return child;
}

/**
 * Starts a program whose stdin, stdout and stderr are pipes to the test.
 * @param {string} program
 * @param {string[]} args
 * @returns {ChildProcessWithoutNullStreams}
 */
export function startPiped(program, args) {
  const child = spawn('setpriv', [...diesWithParent, program, ...args]);
  children.push(child);
  return child;
}

/**
 * Runs a program and returns its stdout. Fails unless the program exits with 0.
 * @param {string} program
 * @param {string[]} args
 * @returns {Promise<string>}
 */
export function run(program, args) {
  return new Promise((resolve, reject) => {
    const options = /** @type {const} */ ({ timeout: timeoutMs, killSignal: 'SIGKILL' });
    const child = execFile('setpriv', [...diesWithParent, program, ...args], options, (error, stdout) => {
      if (error) reject(new Error(`${error.message}${stdout}`));
      else resolve(stdout);
    });
    children.push(child);
  });
}

/**
 * Sends `signal` to a child unless it has already exited, and waits for its exit.
 * @param {ChildProcess | undefined} child
 * @param {NodeJS.Signals} signal
 * @returns {Promise<void>}
 */
export async function end(child, signal) {
  if (!child || hasExited(child)) return;
  child.ref();
  child.kill(signal);
  await once(child, 'exit');
}

/**
 * @param {ChildProcess} child
 * @returns {boolean}
 */
export function hasExited(child) {
  return child.exitCode !== null || child.signalCode !== null;
}
