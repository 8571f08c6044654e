// Supplies the URL of an attachment to an image or a player, and replaces it when a download fails, a link expires or
// a node goes down.
import { signal } from '@preact/signals';
import { useEffect, useMemo, useRef } from 'preact/hooks';

import { onEntries } from '../composer/outbox.js';
import { isRefusal } from '../reason.js';
import type { Attachment } from './kinds.js';
import { loadFile, TooLargeToDownload, type Wanted } from './load.js';
import { onReconnect, retryDelayMs } from './retry.js';
import { makeSeekable } from './webm.js';

const silentRetries = 3;
const decodeFailuresMax = 3;
const checkTimeoutMs = 10_000;

export interface Loaded {
  url: string;
  data?: Blob; // absent if the file is streamed
  version: number; // Two links that are signed in the same second have the same URL.
}

export class Source {
  readonly loaded = signal<Loaded | undefined>(undefined);
  readonly problem = signal<'failed' | 'unavailable' | 'unsupported' | 'deferred' | undefined>(undefined);
  readonly #read: (isAskedFor: boolean) => Promise<Blob | string>;
  readonly #isOnServer: () => boolean;
  #version = 0; // Only the latest attempt may publish its result.
  #retries = 0;
  #decodeFailures = 0;
  #needsLoad = true;
  #isLoading = false;
  #isAskedFor = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  // `read` returns the contents or a link. Its failures are reported and retried only for a file on the server.
  constructor(read: (isAskedFor: boolean) => Promise<Blob | string>, isOnServer = () => false) {
    this.#read = read;
    this.#isOnServer = isOnServer;
  }

  // Starts loading with a fresh retry budget, unless the current URL works.
  readonly retry = (): void => {
    if (!this.#needsLoad) return;
    this.#retries = 0;
    this.problem.value = undefined;
    void this.#load();
  };

  // Loads a file that was deferred because of its size.
  readonly askFor = (): void => {
    this.#isAskedFor = true;
    this.retry();
  };

  // Call this when the element shows or plays data.
  readonly onProgress = (): void => {
    this.#retries = this.#decodeFailures = 0;
  };

  // Call this when the element reports an error that does not tell a bad file from a bad link.
  readonly onError = (): void => {
    void this.#diagnose();
  };

  // Call this when a stream breaks or stalls.
  renew(): void {
    if (this.#isLoading || this.#timer !== undefined) return;
    this.#needsLoad = true;
    const delayMs = retryDelayMs(this.#retries++);
    if (this.#retries > silentRetries) this.problem.value = 'failed';
    if (delayMs !== undefined) this.#timer = setTimeout(() => void this.#load(), delayMs);
  }

  async renewIfBroken(): Promise<void> {
    const loaded = this.loaded.peek();
    if (loaded && !(await isReachable(loaded.url)) && loaded.version === this.#version) this.renew();
  }

  close(): void {
    this.#version++;
    clearTimeout(this.#timer);
    URL.revokeObjectURL(this.loaded.peek()?.url ?? '');
  }

  async #load(): Promise<void> {
    const version = ++this.#version;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#isLoading = true;
    const [result] = await Promise.allSettled([
      this.#read(this.#isAskedFor).then(async (file) => (file instanceof Blob ? makeSeekable(file) : file)),
    ]);
    if (version !== this.#version) return;
    this.#isLoading = false;
    if (result.status === 'fulfilled') {
      const { value } = result;
      this.#needsLoad = false;
      this.problem.value = undefined;
      URL.revokeObjectURL(this.loaded.peek()?.url ?? '');
      this.loaded.value =
        typeof value === 'string' ? { url: value, version } : { url: URL.createObjectURL(value), data: value, version };
    } else if (result.reason instanceof TooLargeToDownload) {
      this.problem.value = 'deferred';
    } else if (this.#isOnServer()) {
      this.renew();
      this.problem.value = isRefusal(result.reason) && result.reason.code === 'NOT_FOUND' ? 'unavailable' : 'failed';
    }
  }

  // The file is at fault if it is complete, or if the element keeps failing on links that work.
  async #diagnose(): Promise<void> {
    const loaded = this.loaded.peek();
    if (!loaded) return;
    if (!loaded.data) this.#decodeFailures = (await isReachable(loaded.url)) ? this.#decodeFailures + 1 : 0;
    if (loaded.version !== this.#version) return;
    if (loaded.data || this.#decodeFailures >= decodeFailuresMax) this.problem.value = 'unsupported';
    else this.renew();
  }
}

async function isReachable(url: string): Promise<boolean> {
  try {
    const timeout = AbortSignal.timeout(checkTimeoutMs);
    const response = await fetch(url, { headers: { Range: 'bytes=0-0' }, cache: 'no-store', signal: timeout });
    await response.body?.cancel();
    return response.ok;
  } catch {
    return false;
  }
}

export function sourceOf(
  { message, index }: Pick<Attachment, 'message' | 'index'>,
  wanted = (): Wanted => ({}),
): Source {
  return new Source(
    (isAskedFor) => loadFile(message, index, { ...wanted(), ...(isAskedFor && { downloadBytesMax: Infinity }) }),
    () => message.number !== undefined,
  );
}

// Nothing is downloaded until `isWanted` is true.
export function useSource(
  { message, index }: Pick<Attachment, 'message' | 'index'>,
  isWanted = true,
  wanted: Wanted = {},
): Source {
  const latest = useRef(wanted);
  latest.current = wanted;
  const source = useMemo(() => sourceOf({ message, index }, () => latest.current), [message, index]);
  useEffect(() => source.close.bind(source), [source]);
  useEffect(() => {
    if (!isWanted) return undefined;
    if (message.number !== undefined) source.retry();
    // Another tab's message can appear before its outbox entry has its number.
    const stops = [onReconnect(source.retry), ...(message.number === undefined ? [onEntries(source.retry)] : [])];
    return () => stops.forEach((stop) => stop());
  }, [source, isWanted, message.number, wanted.downloadBytesMax]);
  return source;
}
