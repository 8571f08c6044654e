// Highlights code in a Web Worker, which is downloaded when the first block needs it.
//
// A regular expression of a grammar can take very long on crafted input, and only a worker can be interrupted. After
// any failure, the code simply stays plain.
import type { Token } from './grammars.js';

declare const startHighlighter: () => Worker; // by boot.js, which holds the Trusted Types policy

interface Job {
  code: string;
  language: string;
  done: (tokens: Token[]) => void;
}

const waitingMax = 200; // The oldest job is dropped.
const loadMsMax = 60_000;
const jobMsMax = 3_000;
const idleMsMax = 60_000;

const waiting = new Set<Job>();
let worker: Worker | undefined;
let current: Job | 'loading' | undefined;
let timer: ReturnType<typeof setTimeout> | undefined;

function stopAfter(delayMs: number): void {
  clearTimeout(timer);
  timer = setTimeout(stop, delayMs);
}

function stop(): void {
  clearTimeout(timer);
  if (current === 'loading') waiting.clear();
  worker?.terminate();
  worker = current = undefined;
  runNext();
}

function start(): void {
  current = 'loading';
  stopAfter(loadMsMax);
  try {
    worker = startHighlighter();
  } catch {
    return stop();
  }
  worker.onerror = (event) => {
    event.preventDefault();
    stop();
  };
  worker.onmessage = ({ data }: MessageEvent<Token[]>) => {
    // The reader must see the message's text, whatever a grammar makes of it.
    if (typeof current === 'object' && data.map(([text]) => text).join('') === current.code) current.done(data);
    current = undefined;
    stopAfter(idleMsMax);
    runNext();
  };
}

// The newest job runs first, because its block is the most likely to be on the screen.
function runNext(): void {
  const job = current ? undefined : [...waiting].at(-1);
  if (!job) return;
  if (!worker) return start();
  waiting.delete(job);
  current = job;
  stopAfter(jobMsMax);
  worker.postMessage({ code: job.code, language: job.language });
}

// Calls `done` at most once. Returns a function that cancels the job unless it has started.
export function highlightCode(code: string, language: string, done: Job['done']): () => void {
  const job = { code, language: language.toLowerCase(), done };
  const [oldest] = waiting;
  if (oldest && waiting.size >= waitingMax) waiting.delete(oldest);
  waiting.add(job);
  runNext();
  return () => void waiting.delete(job);
}
