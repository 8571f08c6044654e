// The package in Chromium, with several tabs: browser_page.ts, served beside a real server under one address.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, chownSync } from 'node:fs';
import { createServer, request, type IncomingMessage, type Server as WebServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { extname, join, normalize } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { end } from '../../../tests/harness/node/processes.mjs';
import { chromiumFlags } from './chromium.js';
import { Server } from './server.js';

const web = fileURLToPath(new URL('../../../', import.meta.url));
const nobody = 65534;
const types: Record<string, string> = { '.js': 'text/javascript', '.html': 'text/html', '.wasm': 'application/wasm' };
const imports = {
  '#platform': '/sdk/dist/src/platform_web.js',
  '@chasqui/client': '/sdk/dist/src/index.js',
  '@bufbuild/protobuf': '/node_modules/@bufbuild/protobuf/dist/esm/index.js',
  '@bufbuild/protobuf/codegenv2': '/node_modules/@bufbuild/protobuf/dist/esm/codegenv2/index.js',
};
const head = `<!doctype html><script type="importmap">${JSON.stringify({ imports })}</script><body>`;
const pages: Record<string, string> = {
  '/': `${head}<script type="module" src="/sdk/dist/tests/browser_page.js"></script>`,
  '/storage.html': `${head}<script type="module" src="/sdk/dist/tests/storage_page.js"></script>`,
  '/stores.html': `${head}<script type="module" src="/sdk/dist/tests/stores_page.js"></script>`,
  '/search.html': `${head}<script type="module" src="/sdk/dist/tests/search_page.js"></script>`,
  '/recent.html': `${head}<script type="module" src="/sdk/dist/tests/recent_page.js"></script>`,
  '/tab.html': `${head}<script>window.sdk = import('@chasqui/client');</script>`,
};

// Pages and modules; /v1/ goes on to the server, connections too.
function serve(server: Server, done: (text: string) => void): WebServer {
  const pass = (from: IncomingMessage): { host: string; port: string } => {
    const { hostname, port } = new URL(server.url);
    from.headers.host = `${hostname}:${port}`;
    return { host: hostname, port };
  };
  const pageServer = createServer((asked, answer) => {
    const path = new URL(asked.url ?? '/', 'http://page').pathname;
    if (path.startsWith('/v1/')) {
      const on = request({ ...pass(asked), path: asked.url, method: asked.method, headers: asked.headers }, (reply) => {
        answer.writeHead(reply.statusCode ?? 500, reply.headers);
        reply.pipe(answer);
      });
      on.on('error', () => answer.destroy());
      asked.pipe(on);
    } else if (path === '/done') {
      let text = '';
      asked.on('data', (part: Buffer) => {
        text += part.toString();
      });
      asked.on('end', () => {
        answer.end();
        done(text);
      });
    } else {
      const file = join(web, normalize(path));
      const found = pages[path] ?? (types[extname(path)] ? tryRead(file) : undefined);
      answer.writeHead(found === undefined ? 404 : 200, { 'Content-Type': types[extname(path)] ?? 'text/html' });
      answer.end(found);
    }
  });
  pageServer.on('upgrade', (asked: IncomingMessage, socket) => {
    const { host, port } = pass(asked);
    const on = connect(Number(port), host, () => {
      const fields = Object.entries(asked.headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
      on.write(`GET ${asked.url ?? ''} HTTP/1.1\r\n${fields.join('')}\r\n`);
      on.pipe(socket).pipe(on);
    });
    on.on('error', () => socket.destroy());
    socket.on('error', () => on.destroy());
  });
  return pageServer;
}
function tryRead(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch {
    return undefined;
  }
}

test('tabs_of_a_browser_share_an_account', { timeout: 120_000 }, () => runPage('/'));
test('a_browser_store_survives_faults_and_erases_deleted_content', { timeout: 120_000 }, () =>
  runPage('/storage.html'),
);
test('a_browser_store_passes_the_suite_of_all_stores', { timeout: 120_000 }, () => runPage('/stores.html'));
test('the_search_index_agrees_with_the_archive', { timeout: 120_000 }, () => runPage('/search.html'));
test('a_browser_shows_recent_messages_first', { timeout: 120_000 }, () =>
  runPage('/recent.html', { 'limits.profile': 'bench' }),
);

async function runPage(path: string, settings = {}): Promise<void> {
  const server = await Server.create();
  const folder = mkdtempSync(join(tmpdir(), 'chasqui-chromium-'));
  let pageServer: WebServer | undefined;
  try {
    const text = await new Promise<string>((resolve, reject) => {
      const pages = (pageServer = serve(server, resolve));
      pages.listen(0, '127.0.0.1', () => {
        const origin = `http://127.0.0.1:${String((pages.address() as AddressInfo).port)}`;
        server.restart({ 'http.origins': [origin], ...settings }).then(() => {
          browse(origin + path, folder, reject);
        }, reject);
      });
    });
    assert.match(text, /\nok$/, text);
  } finally {
    await end(browser, 'SIGKILL');
    pageServer?.closeAllConnections();
    pageServer?.close();
    await server.stop();
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
  }
}

let browser: ReturnType<typeof spawn> | undefined;

// Not as root, so that the browser's sandbox works.
function browse(url: string, folder: string, failed: (why: Error) => void): void {
  const isRoot = process.getuid?.() === 0;
  if (isRoot) chownSync(folder, nobody, nobody);
  chmodSync(folder, 0o700);
  const options = [
    '--headless=new',
    `--user-data-dir=${folder}/profile`,
    '--no-first-run',
    '--disable-gpu',
    '--disable-background-networking',
    ...chromiumFlags,
    url,
  ];
  browser = spawn('chromium', options, {
    ...(isRoot ? { uid: nobody, gid: nobody } : {}),
    cwd: folder,
    env: { PATH: process.env['PATH'], HOME: folder, TMPDIR: folder },
    stdio: 'ignore',
  });
  browser.on('error', failed);
  browser.on('exit', (code) => {
    failed(new Error(`chromium ended with ${String(code)}`));
  });
}
