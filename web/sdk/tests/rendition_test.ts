// The renditions of photos are kept, copied and erased with their message, and never make it fail.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';

import type { Account, Conversation, Message } from '@chasqui/client';

import { programPath } from '../../../tests/harness/node/processes.mjs';
import { until } from '../../../tests/harness/node/until.mjs';
import { password, Server } from './server.js';

const indexes = Array.from({ length: 10 }, (_, i) => String(i));
const [photos, renditions] = [indexes.map((i) => `photo ${i}`), indexes.map((i) => `small ${i}`)];
let server: Server;
let ana: Account;
let carla: Account;
let toBeto: Conversation;

// Beto uses the command line.
function beto(...words: string[]): string {
  const options = ['--server', server.url, '--home', server.store('home-beto')];
  return execFileSync(programPath('chasqui'), [...options, ...words], { encoding: 'utf8' });
}
function sendPhotos(conversation: Conversation): Promise<Message> {
  const files = indexes.map((i) => ({
    name: `${i}.jpg`,
    type: 'image/jpeg',
    data: Buffer.from(`photo ${i}`),
    rendition: new Blob([`small ${i}`], { type: 'image/webp' }),
  }));
  return conversation.send('ten', { files }).until('accepted');
}
// Returns the contents of the photos and of their renditions. A failed download gives its code.
function contentsOf({ files }: Message): Promise<string[][]> {
  const read = (all: Message['files']): Promise<string[]> =>
    Promise.all(
      all.map((one) =>
        one.bytes().then(
          (bytes) => Buffer.from(bytes).toString(),
          ({ code }: { code: string }) => code,
        ),
      ),
    );
  return Promise.all([read(files), read(files.flatMap(({ rendition }) => rendition ?? []))]);
}
function lastOf(conversation: Conversation, text: string): Promise<Message> {
  return until(text, async () => (await conversation.history()).findLast((one) => one.text === text), 20_000);
}

before(async () => {
  server = await Server.start({ 'limits.profile': 'bench' });
  [ana, carla] = [await server.register('ana'), await server.register('carla')];
  writeFileSync(server.store('password'), `${password}\n`, { mode: 0o600 });
  beto('register', 'beto', '--password-file', server.store('password'));
  toBeto = await ana.conversation('beto');
  await (await carla.conversation('beto')).accept();
});
after(() => server.stop());

test('ten_photos_keep_their_renditions_through_a_new_caption_and_a_forward', async () => {
  const sent = await sendPhotos(await ana.conversation('carla'));
  await sent.edit('recaptioned');
  const received = await lastOf(await carla.conversation('ana'), 'recaptioned');
  assert.deepEqual(await contentsOf(received), [photos, renditions]);
  const copy = await (await carla.conversation('carla')).forward(received).until('accepted');
  const kept = received.files[0]?.rendition ?? assert.fail();
  await sent.delete();
  await assert.rejects(kept.bytes(), { code: 'NOT_FOUND' });
  assert.deepEqual(await contentsOf(copy), [photos, renditions]);
});

test('the_command_line_forwards_and_recaptions_ten_photos', async () => {
  const sent = await sendPhotos(toBeto);
  beto('forward', 'ana', String(sent.number), 'carla');
  const chat = await carla.conversation('beto');
  const copy = await lastOf(chat, 'ten');
  const expected = [photos, renditions];
  assert.deepEqual(await contentsOf(copy), expected);
  beto('edit', 'carla', String(copy.number), 'from beto');
  assert.deepEqual(await contentsOf(await lastOf(chat, 'from beto')), expected);
  const again = await (await carla.conversation('carla')).forward(copy).until('accepted');
  assert.deepEqual((await contentsOf(again))[0], photos);
});
