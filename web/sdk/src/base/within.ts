// What comes in time; undefined: it comes later.
export async function within<Value>(ms: number, promise: Promise<Value>): Promise<Value | undefined> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => {
      resolve(undefined);
    }, ms);
  });
  return Promise.race([promise, late]).finally(() => {
    clearTimeout(timer);
  });
}

// Rejects as soon as `signal` aborts. Passing the signal to fetch() is not enough: in Debian 12's Node.js 18, fetch()
// ignores it after a garbage collection. The signal must belong to one request, because the listener stays.
export function unlessAborted<Value>(signal: AbortSignal, promise: Promise<Value>): Promise<Value> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject((signal.reason as Error | undefined) ?? new Error('no response'));
    signal.addEventListener('abort', abort);
    if (signal.aborted) abort();
    promise.then(resolve, reject);
  });
}
