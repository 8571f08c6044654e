// One HTTP request to one server.
import { ChasquiError } from '../base/error.js';
import { unlessAborted } from '../base/within.js';

// No response arrived, not even from a proxy.
export class UnreachableError extends ChasquiError {}

// Sends a request whose response is small, and buffers that response. Throws UnreachableError if the request fails,
// `request.signal` aborts, or no response arrives within `timeoutMs`.
//
// AbortSignal.any() cannot be used here: it needs Safari 17.4, and Node.js 20 garbage-collects an
// AbortSignal.timeout() that only a combined signal references, so the timeout never fires.
export async function ask(server: string, path: string, request: RequestInit, timeoutMs: number): Promise<Response> {
  const stop = new AbortController();
  const abort = (): void => stop.abort();
  const timer = setTimeout(() => stop.abort(new Error(`no response for ${String(timeoutMs / 1000)} s`)), timeoutMs);
  request.signal?.addEventListener('abort', abort);
  if (request.signal?.aborted) abort();
  try {
    const response = await unlessAborted(stop.signal, fetch(server + path, { ...request, signal: stop.signal }));
    // The status and the headers count even if the body is cut.
    const body = await unlessAborted(stop.signal, response.text()).catch(() => '');
    return new Response(body || null, { status: response.status, headers: response.headers });
  } catch (error) {
    const cause: unknown = error instanceof Error ? (error.cause ?? error) : error;
    const why = cause instanceof Error ? cause.message || cause.name : String(cause);
    throw new UnreachableError('UNAVAILABLE', `cannot reach ${server}: ${why}`);
  } finally {
    clearTimeout(timer);
    request.signal?.removeEventListener('abort', abort);
  }
}

// Reads a JSON body. Throws UNAVAILABLE if the connection is cut after the headers, or if the body is not JSON.
export async function jsonOf(server: string, response: Response): Promise<Record<string, unknown>> {
  try {
    return (await response.json()) as Record<string, unknown>;
  } catch {
    throw new ChasquiError('UNAVAILABLE', `incomplete or invalid response from ${server}: check the server URL`);
  }
}
