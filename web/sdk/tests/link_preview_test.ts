// Link previews, from a site on loopback to the reader's store.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';

import { Account, type LinkPreview, type Message } from '@chasqui/client';

import { eventually, folderContains, newBot, options, type Pair } from './bot_fixture.js';
import { Server } from './server.js';

// A PNG of one pixel.
const png = 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGNgAAAAAgABSK+kcQAAAABJRU5ErkJggg==';
const image = new Uint8Array(Buffer.from(png, 'base64'));
const html = `<title>Tide tables</title><meta property="og:description" content="Lima">
  <meta property="og:image" content="/tides.png">`;
const site = createServer(({ url }, response) => {
  if (url === '/tides.png') response.writeHead(200, { 'Content-Type': 'image/png' }).end(image);
  else response.writeHead(url === '/tides' ? 200 : 404, { 'Content-Type': 'text/html' }).end(html);
});
const server = await Server.create({ 'limits.profile': 'bench' });
let ana: Account;
let pair: Pair;
let url: string;
let linkPreview: LinkPreview;

before(async () => {
  await once(site.listen(0, '127.0.0.1'), 'listening');
  const origin = `http://127.0.0.1:${String((site.address() as AddressInfo).port)}`;
  url = `${origin}/tides`;
  linkPreview = { url, title: 'Tide tables', description: 'Lima', image };
  await server.configure({ 'link_previews.enabled': true, 'link_previews.allow': [origin] });
  ana = await server.register('ana');
  pair = await newBot(server, ana);
});
after(async () => {
  site.close();
  await server.stop();
});

// Resolves with the reader's copy.
async function received(message: Message): Promise<Message> {
  await message.until('accepted');
  return pair.bot.once('message', ({ number }) => number === message.number);
}

test('a_fetched_preview_reaches_the_reader_and_is_forwarded', options, async () => {
  const { push, linkPreviews } = await Account.serverSettings({ server: server.url });
  assert.deepEqual({ push, linkPreviews }, { push: true, linkPreviews: true });
  await assert.rejects(ana.previewLink(`${url}/missing`), { code: 'NOT_FOUND' });
  const sent = pair.toBot.send(`See ${url}.`, { linkPreview: await ana.previewLink(` ${url}\n`) });
  assert.deepEqual(sent.linkPreview, linkPreview);
  assert.deepEqual((await received(sent)).linkPreview, linkPreview);
  assert.deepEqual((await received(pair.toBot.forward(sent))).linkPreview, linkPreview);
});

test('an_edit_keeps_the_preview_only_with_its_link', options, async () => {
  const sent = pair.toBot.send(url, { linkPreview });
  await received(sent);
  const titleAfter = async (...edit: Parameters<Message['edit']>): Promise<string | undefined> =>
    (await Promise.all([pair.bot.once('update'), sent.edit(...edit)]))[0].linkPreview?.title;
  assert.equal(await titleAfter(`Look (${url})!`), 'Tide tables');
  assert.equal(await titleAfter(`${url}/other`), undefined);
  assert.equal(await titleAfter(url, { linkPreview: { url, title: 'New' } }), 'New');
  assert.equal(await titleAfter(url, { linkPreview: null }), undefined);
});

test('a_misplaced_preview_is_refused_and_a_large_one_is_reduced', options, async () => {
  const { toBot } = pair;
  assert.throws(() => toBot.send('no link', { linkPreview }), /lacks the previewed link/);
  assert.throws(() => toBot.send(url, { linkPreview, files: [image] }), /with files/);
  assert.throws(() => toBot.send('data:,x', { linkPreview: { url: 'data:,x', title: 'x' } }), /http or https/);
  const large = { url, title: 'Large', image: Buffer.concat([image], 16 * 1024 + 1) };
  assert.deepEqual((await received(toBot.send(url, { linkPreview: large }))).linkPreview, { url, title: 'Large' });
  assert.equal((await received(toBot.send(`${url} `.padEnd(65_536, 'x'), { linkPreview }))).linkPreview, undefined);
});

test('a_preview_is_erased_with_its_message', options, async () => {
  const title = 'A private title';
  const sent = pair.toBot.send(url, { linkPreview: { url, title } });
  const copy = await received(sent);
  await sent.delete();
  await eventually(() => copy.linkPreview === undefined);
  for (const store of ['ana', pair.name])
    await eventually(async () => !(await folderContains(server.store(store), title)));
});

test('previews_are_off_by_default', options, async () => {
  await server.configure({});
  assert.equal((await Account.serverSettings({ server: server.url })).linkPreviews, false);
  await ana.devices(); // waits until the server is ready
  await assert.rejects(ana.previewLink(url), { code: 'PERMISSION_DENIED' });
});
