// @chasqui/client, which loads the client core: both are on their way already (boot.js).
type Client = typeof import('@chasqui/client');

declare const CORE: string; // by bundle.js: where the client core is; empty: the SDK finds it

let loading: Promise<Client> | undefined;

export function loadClient(): Promise<Client> {
  loading ??= load().catch((error: unknown) => {
    loading = undefined; // there was no connection: it is asked for again
    throw error;
  });
  return loading;
}
async function load(): Promise<Client> {
  const client = await import('@chasqui/client');
  if (CORE) client.useCore(CORE);
  return client;
}
