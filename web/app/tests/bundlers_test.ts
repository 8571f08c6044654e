// The packed SDK in new Vite and Next.js projects without any configuration, with the manual's React example.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { after, test } from 'node:test';

import { freePort } from '../../../tests/harness/node/free_port.mjs';
import { end, start } from '../../../tests/harness/node/processes.mjs';
import { until } from '../../../tests/harness/node/until.mjs';
import { Server } from '../../sdk/tests/server.js';
import { exampleOf } from './manual.js';
import { laptop, openBrowser, Visitor } from './people.js';

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
if (!(major > 22 || (major === 22 && minor >= 12) || (major === 20 && minor >= 19))) {
  console.log(`skipped: Vite needs Node.js 20.19, or 22.12 or later, but this is ${process.version}`);
  process.exit(77);
}

const packages = ['react@19.3.1', 'react-dom@19.3.1', 'vite@8.4.6', 'next@16.5.3'];
const port = String(await freePort());
const siteUrl = `http://127.0.0.1:${port}`;
const server = await Server.start({ 'http.origins': [siteUrl] });
await server.admin('POST', '/v1/admin/bots', { handle: 'shop' });
const shop = await until('the feature level', () =>
  server
    .admin<{ token: string }>('POST', '/v1/admin/bots/shop/tokens', { scopes: ['embed', 'groups'] })
    .catch(() => undefined),
);
const logIn = (): Promise<{ token: string; handle: string }> =>
  server.callAs(shop.token, 'POST', '/v1/embedded/logins', { external_id: 'ana', name: 'Ana' });
const { conversation } = await server.callAs<{ conversation: string }>(shop.token, 'POST', '/v1/groups', {
  title: 'Order',
  members: [(await logIn()).handle],
});

const project = server.store('project');
const files = {
  'package.json': '{"private": true, "type": "module"}',
  'Messages.jsx': exampleOf('reference/sdk.md', 'Messages.jsx'),
  'app/page.jsx': `'use client';
    import '@chasqui/client/element';
    import { Account } from '@chasqui/client';
    import { useEffect, useState } from 'react';
    import { Messages } from '../Messages.jsx';
    const [server, id] = ${JSON.stringify([server.url, conversation])};
    const token = async () => (await (await fetch('/chat-token', { method: 'POST' })).json()).token;
    export default function Page() {
      const [chat, setChat] = useState();
      const open = async () => (await Account.loginEmbedded({ server, token })).conversation(id);
      useEffect(() => void open().then(setChat), []);
      return <main><chasqui-chat server={server} token-url="/chat-token" conversation={id} />
        {chat && <Messages conversation={chat} />}</main>;
    }`,
  'app/layout.jsx':
    'export default function Layout({ children }) { return <html lang="en"><body>{children}</body></html>; }',
  'index.html': '<!doctype html><div id="root"></div><script type="module" src="/main.jsx"></script>',
  'main.jsx': `import { StrictMode } from 'react';
    import { createRoot } from 'react-dom/client';
    import Page from './app/page.jsx';
    createRoot(document.getElementById('root')).render(<StrictMode><Page /></StrictMode>);`,
};
for (const [path, text] of Object.entries(files)) {
  mkdirSync(dirname(join(project, path)), { recursive: true });
  writeFileSync(join(project, path), text);
}
const env = { NEXT_TELEMETRY_DISABLED: '1' };
const run = (program: string, ...words: string[]): Buffer =>
  execFileSync(program, words, { cwd: project, env: { ...process.env, ...env } });
run('npm', 'pack', '--silent', '--ignore-scripts', resolve('../sdk'));
const archive = readdirSync(project).filter((name) => name.endsWith('.tgz'));
run('npm', 'install', '--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline', ...archive, ...packages);
const browser = await openBrowser();
after(async () => {
  await browser.close();
  await server.stop();
});

const vite = { program: 'vite', address: ['--host', '127.0.0.1', '--port', port] };
const next = { program: 'next', address: ['--hostname', '127.0.0.1', '--port', port] };
for (const { program, address, command } of [
  { ...vite, command: 'dev' },
  { ...vite, command: 'preview' },
  { ...next, command: 'start' },
]) {
  test(`${program}_${command}_needs_no_configuration`, async (t) => {
    const path = join(project, 'node_modules/.bin', program);
    if (command !== 'dev') run(path, 'build');
    const site = start(program, path, [command, project, ...address], env);
    t.after(() => end(site, 'SIGTERM'));
    await until('the site', () => fetch(siteUrl).catch(() => undefined), 60_000);
    const ana = await Visitor.arrive(browser, siteUrl, {
      ...laptop,
      prepare: async (context) =>
        void (await context.route(/chat-token/, async (route) => route.fulfill({ json: await logIn() }))),
    });
    await ana.write(`hello from ${command}`);
    await ana.reads(`Ana: hello from ${command} (accepted)`);
    assert.deepEqual(ana.faults, []);
    await ana.page.context().close();
  });
}
