// Fetching link previews from a loopback site, and sending them in messages.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { sea } from '../../web/app/tests/sea.ts';
import { assertHas } from './harness/assertions.ts';
import { fails } from './harness/client.ts';
import { Server } from './harness/server.ts';
import { Site } from './harness/site.ts';
import { newUsers } from './harness/users.ts';

const [site, privateSite] = [await Site.start(), await Site.start()];
const server = await Server.start({ ...site.settings, 'outbound.allow': [privateSite.origin] });
const [ana, beto] = await newUsers(server);

const png = sea();
const pngHeaders = { 'Content-Type': 'image/png' };
const pageWithImage = (image: string): string =>
  site.publish(`<meta charset="utf-8"><title>Ignored</title><meta property="og:title" content="Año &amp; día">
    <meta property="og:description" content="By the sea"><meta property="og:image" content="${image}">`);
const url = pageWithImage(new URL(site.publish(png, pngHeaders)).pathname);
const preview = { url, title: 'Año & día', description: 'By the sea', image: png.toString('base64') };
const sendWith = (link_preview: typeof preview, text = `See ${link_preview.url}`) =>
  ana.call('send_message', { to: beto.handle, text, link_preview });

test('a_preview_has_the_title_description_and_image_of_its_page', async () => {
  assertHas(await ana.call('get_settings'), { link_previews: true });
  assert.deepEqual(await ana.call('preview_link', { url }), preview);
  assert.equal(site.requests.length, 2);
  for (const { rawHeaders } of site.requests)
    assert.doesNotMatch(rawHeaders.join(), /authorization|forwarded|cookie|ana_/i);
});

test('a_pasted_or_redirected_link_keeps_its_address', async () => {
  assert.deepEqual(await ana.call('preview_link', { url: ` ${url}\n` }), preview);
  const short = site.publish('', { Location: url }, 302);
  assert.deepEqual(await ana.call('preview_link', { url: short }), { ...preview, url: short });
});

test('a_fetched_preview_with_long_texts_fits_a_message', async () => {
  const long = '語'.repeat(1000);
  const page = site.publish(`<meta charset="utf-8"><title>${long}</title><meta name="description" content="${long}">`);
  const fetched = await ana.call('preview_link', { url: page });
  assert.match(fetched.title, /^語+…?$/);
  await sendWith({ ...preview, ...fetched });
});

test('an_unusable_image_is_omitted', async () => {
  for (const image of [
    `${site.origin}/missing`,
    site.publish('<svg/>', pngHeaders),
    site.publish(Buffer.concat([png], 2 ** 20 + 1), pngHeaders),
    privateSite.publish(png, pngHeaders),
  ]) {
    assertHas(await ana.call('preview_link', { url: pageWithImage(image) }), {
      title: preview.title,
      image: undefined,
    });
  }
  assert.equal(privateSite.requests.length, 0);
});

test('a_private_site_is_not_contacted_and_looks_like_any_other_failure', async () => {
  const hidden = privateSite.publish('<title>Private</title>');
  const details = new Set<string>();
  for (const link of [
    hidden,
    site.publish('', { Location: hidden }, 302),
    site.publish('<title>Error</title>', {}, 500),
    site.publish('<p>No title</p>'),
    site.publish(png, pngHeaders),
  ]) {
    details.add((await fails(ana.call('preview_link', { url: link }), 404)).detail.replace(link, ''));
  }
  assert.equal(details.size, 1);
  assert.equal(privateSite.requests.length, 0);
});

test('a_malformed_link_is_rejected', async () => {
  for (const link of ['', 'not a link', url.replace('http', 'ftp'), url + 'x'.repeat(2048)]) {
    await fails(ana.call('preview_link', { url: link }), 400);
  }
});

test('a_line_break_in_a_link_stays_part_of_its_path', async () => {
  await fails(ana.call('preview_link', { url: `${site.origin}/a\r\nX: 1` }), 404);
  assert.equal(decodeURIComponent(site.requests.at(-1)?.url ?? ''), '/a\r\nX: 1');
});

test('the_reader_gets_the_stored_preview_and_the_site_gets_no_request', async () => {
  const requests = site.requests.length;
  const { conversation, seq } = await sendWith(preview);
  assertHas(await beto.call('get_message', { conversation, seq }), { link_preview: preview });
  assertHas((await beto.list('list_messages', { conversation }))[0], { link_preview: preview });
  assertHas(await beto.call('get_message', await ana.send(beto.handle, url)), { link_preview: undefined });
  assert.equal(site.requests.length, requests);
  await ana.call('delete_message', { conversation, seq });
  assertHas(await beto.call('get_message', { conversation, seq }), { is_erased: true, link_preview: undefined });
});

test('an_edit_keeps_the_preview_as_long_as_the_link', async () => {
  const { conversation, seq } = await sendWith(preview);
  await ana.call('edit_message', { conversation, seq, text: `Read ${url}` });
  assertHas(await beto.call('get_message', { conversation, seq }), { link_preview: preview });
  await ana.call('edit_message', { conversation, seq, text: 'Never mind' });
  assertHas(await beto.call('get_message', { conversation, seq }), { link_preview: undefined });
});

test('a_message_rejects_a_preview_beyond_the_limits', async () => {
  const imageOf = (size: number): string => Buffer.concat([png], size).toString('base64');
  await sendWith({ url, title: 'x'.repeat(256), description: 'x'.repeat(512), image: imageOf(16 * 1024) });
  await fails(sendWith(preview, 'The link is missing'), 400);
  for (const change of [
    { url: 'javascript:0' },
    { title: '' },
    { title: 'x'.repeat(257) },
    { description: 'x'.repeat(513) },
    { image: imageOf(16 * 1024 + 1) },
    { image: btoa('<svg/>') },
    { image: '%%%' },
  ]) {
    await fails(sendWith({ ...preview, ...change }), 400);
  }
});

test('fetching_is_limited_for_each_user', async () => {
  await server.restart({ 'limits.link_preview_user_burst': 2, 'limits.link_preview_user_refill_ms': 600_000 });
  await ana.call('preview_link', { url });
  await ana.call('preview_link', { url });
  await fails(ana.call('preview_link', { url }), 429);
  await beto.call('preview_link', { url });
});

test('nothing_is_fetched_while_previews_are_off', async () => {
  await server.restart({ 'link_previews.enabled': false });
  const requests = site.requests.length;
  assert.match((await fails(ana.call('preview_link', { url }), 403)).detail, /link_previews/);
  await sendWith(preview);
  assert.equal(site.requests.length, requests);
});
