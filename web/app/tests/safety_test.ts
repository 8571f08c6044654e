// What people send stays what they sent: nothing of it runs, though their files come from the page's own origin.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import type { Browser } from 'playwright-core';

import { Server } from '../../sdk/tests/server.js';
import { laptop, openBrowser, Visitor } from './people.js';

let server: Server;
let browser: Browser;

before(async () => {
  server = await Server.start();
  browser = await openBrowser();
});
after(async () => {
  await browser.close();
  await server.stop();
});

test('a_message_never_becomes_markup_and_a_file_never_a_script', async () => {
  const eva = await server.register('eva');
  const ana = await Visitor.arrive(browser, `${server.url}/#@eva`, laptop);
  await ana.register('ana');
  await ana.write('hi');
  const conversation = await eva.conversation('ana');
  const markup = '<img src=x onerror="document.title=1"><script>document.title=2</script> javascript:alert(1)';
  conversation.send(markup);
  const script = Buffer.from('document.title = 3');
  const sent = conversation.send('', { files: [{ data: script, name: 'a.js', type: 'text/javascript' }] });
  await sent.until('accepted');
  await ana.sees(markup);
  assert.equal(await ana.page.locator('.bubble img, .bubble a').count(), 0);

  // Even if something got into the page's document, or could name a file as a script.
  const [message] = await conversation.history({ limit: 1 });
  const file = message?.content.kind === 'files' ? message.content.files[0] : undefined;
  const address = (await file?.url()) ?? '';
  assert.match(address, /\/v1\/files\//);
  const session = await ana.page.context().newCDPSession(ana.page);
  const expression = `(async () => {
    const tried = [];
    const attempt = (what, act) => { try { act(); tried.push(what + ' passed'); } catch { tried.push(what); } };
    attempt('markup', () => { document.createElement('div').innerHTML = '<b>x</b>'; });
    attempt('script', () => { document.createElement('script').src = ${JSON.stringify(address)}; });
    attempt('policy', () => { trustedTypes.createPolicy('other', {}); });
    attempt('eval', () => { (0, eval)('1'); });
    await navigator.serviceWorker.register(${JSON.stringify(address)})
      .then(() => tried.push('worker passed'), () => tried.push('worker'));
    return tried.join();
  })()`;
  const { result } = await session.send('Runtime.evaluate', {
    expression,
    awaitPromise: true,
    returnByValue: true,
    allowUnsafeEvalBlockedByCSP: false, // the debugger may, unless it says so
  });
  assert.equal(result.value, 'markup,script,policy,eval,worker');
  assert.match(await ana.page.title(), /Chasqui$/);
  assert.deepEqual(await ana.page.context().cookies(), []);
});

test('only_the_clients_own_files_are_served_and_with_their_policies', async () => {
  const page = await fetch(server.url);
  const policy = page.headers.get('Content-Security-Policy') ?? '';
  assert.match(policy, /script-src 'sha256-[^']+' 'strict-dynamic' 'wasm-unsafe-eval';/);
  assert.doesNotMatch(policy, /unsafe-inline|'unsafe-eval'|https?:/);
  assert.equal(page.headers.get('X-Content-Type-Options'), 'nosniff');
  const tag = page.headers.get('ETag') ?? '';
  assert.equal((await fetch(server.url, { headers: { 'If-None-Match': tag } })).status, 304);
  assert.equal((await fetch(server.url, { method: 'POST' })).status, 405);
  assert.equal((await fetch(`${server.url}/nothing`)).status, 404);
  assert.equal((await fetch(`${server.url}/readyz`)).status, 200);
});
