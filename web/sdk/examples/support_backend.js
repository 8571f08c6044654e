// A shop with a support chat. Only this backend knows the application's token. Create the token with:
//   chasqui admin bot token shop --scope embed,groups --confined
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';

const { CHASQUI_SERVER: server, CHASQUI_TOKEN: token, SUPPORT_AGENT: agent, PORT: port = 3000 } = process.env;
if (!/^https?:\/\/[^,\s]+$/.test(server) || !token || !agent) {
  console.error('Set CHASQUI_SERVER to one URL (of a node or a load balancer), CHASQUI_TOKEN and SUPPORT_AGENT.');
  process.exit(2);
}
const html = `<!doctype html><html lang="en"><meta charset="utf-8"><title>Support</title>
  <meta name="viewport" content="width=device-width">
  <main style="max-width: 30rem; margin: auto; font-family: system-ui"><h1>How can we help?</h1>
    <form><input name="question" aria-label="Your question" required> <button>Ask</button></form>
    <chasqui-chat hidden></chasqui-chat></main>
  <script type="module" src="/page.js"></script><script type="module" src="${server}/embed.js"></script>`;
const files = new Map([
  ['/', ['text/html', html]],
  ['/page.js', ['text/javascript', readFileSync(new URL('support_page.js', import.meta.url))]],
]);
const customers = new Map(); // by session cookie; use your own login and database instead

async function call(method, path, body) {
  const headers = { Authorization: `Bearer ${token}` };
  const response = await fetch(server + path, { method, headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`${path} failed`, { cause: await response.json() });
  return response.json();
}

async function logIn(request, response, mayStart) {
  let session = /\bshop_session=([\w-]+)/.exec(request.headers.cookie ?? '')?.[1];
  if (!customers.has(session)) {
    if (!mayStart) return response.writeHead(204).end();
    session = randomUUID();
    customers.set(session, randomUUID());
    response.setHeader('Set-Cookie', `shop_session=${session}; HttpOnly; SameSite=Strict`);
  }
  const id = customers.get(session);
  const login = await call('POST', '/v1/embedded/logins', { external_id: id, name: 'Customer' });
  // With an external ID, a repeated request returns the same group.
  const group = { external_id: id, title: `Support ${id.slice(0, 4)}`, members: [login.handle, agent] };
  const { conversation, invited } = await call('POST', '/v1/groups', group);
  if (invited?.length) console.warn(`${agent} was only invited: let the bot add this user to groups`);
  response.end(JSON.stringify({ token: login.token, conversation }));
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
