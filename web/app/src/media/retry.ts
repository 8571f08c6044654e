// The retry policy for media: a bounded backoff, which starts again whenever the connection returns.
import { connection } from '../session.js';

const retriesMax = 8;
const firstDelayMs = 500;
const delayMsMax = 15_000;

// Returns the delay after `retries` earlier retries, or undefined to wait for the next reconnect.
export function retryDelayMs(retries: number): number | undefined {
  if (retries >= retriesMax) return undefined;
  return (Math.min(firstDelayMs * 2 ** retries, delayMsMax) * (1 + Math.random())) / 2;
}

// Calls `listener` whenever the network or the server connection returns. Returns a function that unsubscribes.
export function onReconnect(listener: () => void): () => void {
  let wasOnline = connection.peek().isOnline;
  const unsubscribe = connection.subscribe(({ isOnline }) => {
    if (isOnline && !wasOnline) listener();
    wasOnline = isOnline;
  });
  addEventListener('online', listener);
  return () => {
    unsubscribe();
    removeEventListener('online', listener);
  };
}
