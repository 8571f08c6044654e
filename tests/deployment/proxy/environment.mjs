// The settings that `check` passes, and functions to run programs, send requests and wait.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

export const programs = process.env.CHASQUI_BIN_DIR;
export const releasedPrograms = process.env.CHASQUI_RELEASED_DIR;
export const proxyName = process.env.CHASQUI_PROXY;
export const folder = process.env.CHASQUI_TEST_DIR;
export const dataFolder = join(folder, 'data');
export const certificate = join(folder, 'certificate.pem');
export const timeoutMs = 180_000;

const children = [];
process.on('exit', () => children.forEach((child) => child.kill('SIGKILL')));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

// Starts a program that appends its output to NAME.log. The program is killed when the test exits.
export function start(name, program, args, env = {}) {
  const log = openSync(join(folder, `${name}.log`), 'a');
  const child = spawn(program, args, { stdio: ['ignore', log, log], env: { ...process.env, ...env } });
  closeSync(log);
  children.push(child);
  return child;
}

// Returns the program's stdout, and fails unless the program exits with 0.
export async function run(program, args) {
  const result = promisify(execFile)(program, args, { timeout: timeoutMs, killSignal: 'SIGKILL' });
  children.push(result.child);
  const { stdout } = await result.catch((error) => assert.fail(`${error.message}${error.stdout}`));
  return stdout;
}

// Sends a GET request on a new connection.
export async function get(url, options = {}) {
  const client = url.startsWith('https:') ? https : http;
  const request = client.get(url, { agent: false, signal: AbortSignal.timeout(timeoutMs), ...options });
  const [response] = await once(request, 'response');
  return { status: response.statusCode, body: await text(response) };
}

export async function until(description, condition) {
  for (const deadline = Date.now() + timeoutMs; Date.now() < deadline; await sleep(100)) {
    const result = await condition();
    if (result) return result;
  }
  assert.fail(`timed out after ${timeoutMs} ms waiting until ${description}: see the logs in ${folder}`);
}

export function untilOk(url, options) {
  return until(`${url} returns 200`, async () => (await get(url, options).catch(() => undefined))?.status === 200);
}
