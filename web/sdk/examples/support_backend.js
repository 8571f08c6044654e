// A shop with a support chat. Only this backend knows the application's token. Create the token with:
//   chasqui admin bot token shop --scope embed,groups --confined
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';

import { buildSync } from 'esbuild';

const { CHASQUI_SERVER: server, CHASQUI_TOKEN: token, SUPPORT_AGENT: agent, PORT: port = 3000 } = process.env;
if (!/^https?:\/\/[^,\s]+$/.test(server) || !token || !agent) {
  console.error('Set CHASQUI_SERVER to one URL (of a node or a load balancer), CHASQUI_TOKEN and SUPPORT_AGENT.');
  process.exit(2);
}
const { resolve } = createRequire(import.meta.url);
const script = buildSync({ entryPoints: [resolve('./support_page.js')], bundle: true, format: 'esm', write: false });
const html = `<!doctype html><html lang="en"><meta charset="utf-8"><title>Support</title>
  <meta name="viewport" content="width=device-width"><ul aria-live="polite"></ul><p role="alert"></p>
  <form><input aria-label="Message" required disabled></form><script type="module" src="/page.js"></script>`;
const files = new Map([
  ['/', ['text/html', html]],
  ['/page.js', ['text/javascript', script.outputFiles[0].text]],
  ['/chasqui.wasm', ['application/wasm', readFileSync(resolve('@chasqui/client/chasqui.wasm'))]],
]);
const customers = new Map(); // by session cookie; use your own login and database instead

async function call(method, path, body, headers = {}) {
  headers.Authorization = `Bearer ${token}`;
  const response = await fetch(server + path, { method, headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`${path} failed`, { cause: await response.json() });
  return response.json();
}

// The keys make it safe to repeat this after a failure.
async function createChat(id, guest) {
  const group = { title: `Support ${id.slice(0, 4)}`, members: [guest, agent] };
  const { conversation, invited } = await call('POST', '/v1/groups', group, { 'Idempotency-Key': id });
  // Ticks wait for every member, and this bot reads nothing. When it leaves, the agent becomes the owner.
  const membership = `/v1/groups/${conversation}/members/${bot.handle}`;
  if (invited?.length) console.warn(`${agent} was only invited: let the bot add this user to groups`);
  else await call('DELETE', membership, undefined, { 'Idempotency-Key': `${id}-leave` });
  return conversation;
}

async function logIn(request, response, mayStart) {
  let session = /\bshop_session=([\w-]+)/.exec(request.headers.cookie ?? '')?.[1];
  if (!customers.has(session)) {
    if (!mayStart) return response.writeHead(204).end();
    session = randomUUID();
    customers.set(session, { id: randomUUID() });
    response.setHeader('Set-Cookie', `shop_session=${session}; HttpOnly; SameSite=Strict`);
  }
  const customer = customers.get(session);
  const login = await call('POST', '/v1/embedded/logins', { external_id: customer.id, name: 'Customer' });
  customer.conversation ??= await createChat(customer.id, login.handle);
  response.end(JSON.stringify({ server, user: login.user, token: login.token, conversation: customer.conversation }));
}

const bot = await call('GET', '/v1/me');
if (!bot.is_confined) console.warn(`Visitors can reach every user: run "chasqui admin bot confine ${bot.handle}"`);

createServer(async (request, response) => {
  try {
    const [path, query] = request.url.split('?');
    if (request.method === 'POST' && path === '/chat-login') return await logIn(request, response, query === 'start');
    const [type, body] = files.get(path) ?? ['text/plain'];
    response.writeHead(body ? 200 : 404, { 'Content-Type': type }).end(body);
  } catch (error) {
    console.error(error);
    response.writeHead(error.cause?.reason === 'SUSPENDED' ? 403 : 502).end();
  }
}).listen(port, '127.0.0.1', () => console.log(`Open http://127.0.0.1:${port}`));
