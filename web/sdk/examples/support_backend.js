// A shop with a support chat. Only this backend knows the application's token. Create the token with:
//   chasqui admin bot token shop --scope embed,groups --confined
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';

import { buildSync } from 'esbuild';

const { CHASQUI_SERVER: server, CHASQUI_TOKEN: token, SUPPORT_AGENT: agent, PORT: port = 3000 } = process.env;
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

async function logIn(request, response) {
  const cookie = /\bshop_session=([\w-]+)/.exec(request.headers.cookie ?? '')?.[1];
  const session = customers.has(cookie) ? cookie : randomUUID();
  const customer = customers.get(session) ?? { id: randomUUID() };
  const login = await call('POST', '/v1/embedded/logins', { external_id: customer.id, name: 'Customer' });
  const group = { title: `Support ${customer.id.slice(0, 4)}`, members: [login.handle, agent] };
  const once = { 'Idempotency-Key': customer.id };
  customer.conversation ??= (await call('POST', '/v1/groups', group, once)).conversation;
  customers.set(session, customer);
  response.setHeader('Set-Cookie', `shop_session=${session}; HttpOnly; SameSite=Strict`);
  response.end(JSON.stringify({ server, user: login.user, token: login.token, conversation: customer.conversation }));
}

const bot = await call('GET', '/v1/me');
if (!bot.is_confined) console.warn(`Visitors can reach every user: run "chasqui admin bot confine ${bot.handle}"`);

createServer(async (request, response) => {
  try {
    if (request.method === 'POST' && request.url === '/chat-login') return await logIn(request, response);
    const [type, body] = files.get(request.url) ?? ['text/plain'];
    response.writeHead(body ? 200 : 404, { 'Content-Type': type }).end(body);
  } catch (error) {
    console.error(error);
    response.writeHead(error.cause?.reason === 'SUSPENDED' ? 403 : 502).end();
  }
}).listen(port, '127.0.0.1', () => console.log(`Open http://127.0.0.1:${port}`));
