// One run of hermes/app.js on Hermes. This class performs the app's I/O, and kill() ends all of it at once.
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { closeSync, openSync, readFileSync, readSync, statSync } from 'node:fs';
import { createInterface } from 'node:readline';

import { WebSocket } from 'ws';

import { end, startPiped } from '../../../tests/harness/node/processes.mjs';
import { SqliteProcess } from './sqlite_process.js';

interface Blob64 {
  base64: string;
}
// The union of the members of all requests.
interface Request {
  what: string;
  id: number;
  name: string;
  text: string;
  ms: number;
  number: number;
  statement: unknown;
  path: string;
  offset: number;
  length: number;
  url: string;
  method: string;
  headers: Record<string, string>;
  body: string | Blob64 | null;
  protocol: string;
  socket: number;
  bytes: Blob64;
}

const encode = (bytes: Uint8Array): Blob64 => ({ base64: Buffer.from(bytes).toString('base64') });
export const decode = ({ base64 }: Blob64): Buffer<ArrayBuffer> => Buffer.from(base64, 'base64');
// The REPL reads only ASCII.
const literal = (text: string): string =>
  JSON.stringify(text).replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);

export interface PhoneFiles {
  hermes: string;
  bundle: string;
  database: string;
}

// Emits the app's events, and `patch` with the offset and size of each upload chunk that the server has answered.
export class Phone extends EventEmitter {
  readonly #engine: ChildProcessWithoutNullStreams;
  readonly #sqlite: SqliteProcess;
  readonly #sockets = new Map<number, WebSocket>();
  readonly #killed = new AbortController();
  readonly #ready: Promise<unknown[]>;
  readonly #isOffline: boolean;
  #commands = 0;

  constructor({ hermes, bundle, database }: PhoneFiles, isOffline = false) {
    super();
    this.#isOffline = isOffline;
    this.#sqlite = new SqliteProcess(database);
    this.#engine = startPiped(hermes, ['-w']);
    this.#engine.stdin.on('error', () => undefined); // It may have been killed.
    this.#engine.stderr.on('data', (text: Buffer) => process.stderr.write(text));
    this.#ready = once(this, 'ready');
    createInterface(this.#engine.stdout).on('line', (line) => {
      const at = line.indexOf('@@{');
      if (at >= 0) void this.#serve(JSON.parse(line.slice(at + 2)) as Request);
      else if (!/(undefined|>> )$/.test(line)) console.error(`Hermes: ${line.slice(0, 500)}`);
      if (at < 0 && line.includes('Uncaught')) this.emit('error', new Error(line));
    });
    this.#engine.stdin.write(`void (0, eval)(${literal(readFileSync(bundle, 'utf8'))})\n`);
  }

  start(signUp?: object): Promise<{ hasWebAssembly: boolean }> {
    return this.run('start', { entropy: [...randomBytes(8_192)], signUp });
  }
  async run<Result>(name: string, args = {}): Promise<Result> {
    const [id] = await this.#ready;
    const number = ++this.#commands;
    this.#respond(id as number, JSON.stringify({ name, args, number }));
    const [{ result, error }] = (await once(this, `result ${String(number)}`)) as [{ result: Result; error?: string }];
    if (error !== undefined) throw new Error(error);
    return result;
  }
  get cpuSeconds(): number {
    const fields = readFileSync(`/proc/${String(this.#engine.pid)}/stat`, 'utf8').split(' ');
    return (Number(fields[13]) + Number(fields[14])) / 100;
  }
  async kill(): Promise<void> {
    this.#killed.abort();
    for (const socket of this.#sockets.values()) socket.terminate();
    await Promise.all([end(this.#engine, 'SIGKILL'), this.#sqlite.kill()]);
  }

  #respond(id: number, json: string): void {
    if (!this.#killed.signal.aborted) this.#engine.stdin.write(`respond(${String(id)}, ${literal(json)})\n`);
  }
  async #serve(request: Request): Promise<void> {
    if (this.#killed.signal.aborted) return;
    try {
      const response = await this.#perform(request);
      if (response) this.#respond(request.id, typeof response === 'string' ? response : JSON.stringify(response));
    } catch (error) {
      this.#respond(request.id, JSON.stringify({ error: String(error) }));
    }
  }
  #perform(request: Request): Promise<object | string> | object | void {
    const { what, id, path } = request;
    if (what === 'ready') this.emit('ready', id);
    if (what === 'result') this.emit(`result ${String(request.number)}`, request);
    if (what === 'event') this.emit(request.name, request.text);
    if (what === 'log') console.error(`app: ${request.text}`);
    if (what === 'timer') setTimeout(() => this.#respond(id, '{}'), request.ms).unref();
    if (what === 'send') this.#sockets.get(request.socket)?.send(decode(request.bytes));
    if (what === 'close') this.#sockets.get(request.socket)?.close();
    if (what === 'connect') return this.#connect(request);
    if (what === 'sql') return this.#sqlite.exchange(JSON.stringify(request.statement));
    if (what === 'http') return this.#fetch(request);
    if (what === 'size') return { size: statSync(path).size };
    if (what !== 'read') return;
    const [file, bytes] = [openSync(path, 'r'), Buffer.alloc(request.length)];
    const count = readSync(file, bytes, 0, bytes.length, request.offset);
    closeSync(file);
    return { bytes: encode(bytes.subarray(0, count)) };
  }
  #connect({ id, url, protocol }: Request): object | void {
    if (this.#isOffline) return { code: 1006, reason: 'offline' };
    const respond = (response: object): void => this.#respond(id, JSON.stringify(response));
    const socket = new WebSocket(url, protocol, { origin: new URL(url.replace('ws', 'http')).origin });
    this.#sockets.set(id, socket);
    socket.on('open', () => respond({ isOpen: true }));
    socket.on('message', (bytes: Buffer) => respond({ bytes: encode(bytes) }));
    socket.on('error', ({ message }) => respond({ code: 1006, reason: message }));
    socket.on('close', (code) => respond({ code, reason: '' }));
  }
  async #fetch({ url, method, headers, body }: Request): Promise<object> {
    if (this.#isOffline) throw new Error('offline');
    const content = typeof body === 'object' && body ? decode(body) : body;
    const response = await fetch(url, { method, headers, body: content, signal: this.#killed.signal });
    if (method === 'PATCH') this.emit('patch', Number(new Headers(headers).get('Upload-Offset')), content?.length);
    const lines = [...response.headers].map(([name, value]) => `${name}: ${value}\r\n`).join('');
    return { status: response.status, headers: lines, body: encode(new Uint8Array(await response.arrayBuffer())) };
  }
}
