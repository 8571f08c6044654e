// The stripMetadata option sends the same bytes as the command line, or nothing.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';

import type { Account, Conversation } from '@chasqui/client';

import { options } from './bot_fixture.js';
import { Server } from './server.js';

const location = '+48.8577+002.2950/';
const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');

function segment(marker: number, body: string): Buffer {
  return Buffer.concat([Buffer.from([0xff, marker, 0, body.length + 2]), latin1(body)]);
}
function box(type: string, ...children: Buffer[]): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(4), latin1(type), ...children]);
  bytes.writeUInt32BE(bytes.length);
  return bytes;
}

const photo = Buffer.concat([
  latin1('\xff\xd8'),
  segment(0xe1, `http://ns.adobe.com/xap/1.0/\0<exif:GPSLatitude>${location}</exif:GPSLatitude>`),
  segment(0xc0, '\x08\0\x01\0\x01\x01\x01\x11\0'),
  segment(0xda, '\x01\x01\0\0\x3f\0'),
  latin1('pixels\xff\xd9'),
]);
const video = Buffer.concat([
  box('ftyp', latin1('isom\0\0\0\0isom')),
  box('mdat', Buffer.alloc(5_000_000, 'pixels')),
  box('moov', box('mvhd', Buffer.alloc(100)), box('udta', box('©xyz', latin1(`\0\x12\0\0${location}`)))),
]);

let server: Server;
let beto: Account;
let toBeto: Conversation;

before(async () => {
  server = await Server.start({ 'limits.profile': 'bench' });
  beto = await server.register('beto');
  toBeto = await (await server.register('ana')).conversation('beto');
  server.chasqui('carla', 'register', 'carla');
});
after(() => server.stop());

async function receiveFiles(): Promise<Buffer[]> {
  const { files } = await beto.once('message');
  return Promise.all(files.map(async (file) => Buffer.from(await file.bytes())));
}

test('a_photo_and_a_video_are_cleaned_as_the_command_line_cleans_them', options, async () => {
  for (const [name, bytes] of Object.entries({ 'photo.jpg': photo, 'video.mp4': video })) {
    const path = server.store(name);
    writeFileSync(path, bytes);
    server.chasqui('carla', 'send', 'beto', '--file', path, 'caption');
    const [expected] = await receiveFiles();
    assert(expected && expected.includes('pixels') && !expected.includes(location));
    await toBeto.send('', { files: [path, bytes], stripMetadata: true }).until('accepted');
    assert.deepEqual(
      (await receiveFiles()).map((file) => file.equals(expected)),
      [true, true],
    );
  }
});

test('files_are_unchanged_by_default', options, async () => {
  toBeto.send('', { files: [photo] });
  assert.deepEqual(await receiveFiles(), [photo]);
});

test('a_thumbnail_is_cleaned_and_later_text_waits_for_its_turn', options, async () => {
  toBeto.send('first', { files: [{ data: Buffer.from('plain text'), preview: photo }], stripMetadata: true });
  toBeto.send('second');
  const preview = Buffer.from((await beto.once('message')).files[0]?.preview ?? []);
  assert(preview.includes('pixels') && !preview.includes(location));
  assert.equal((await beto.once('message')).text, 'second');
});

test('a_file_that_cannot_be_cleaned_is_not_sent', options, async () => {
  const damaged = { data: video.subarray(0, -1), name: 'damaged.mp4' };
  toBeto.send('', { files: [photo, damaged], stripMetadata: true });
  toBeto.send('next');
  const { code, act, message } = await toBeto.account.once('error');
  assert.deepEqual([code, act], ['FAILED_PRECONDITION', 'stripMetadata']);
  assert.match(message, /damaged\.mp4/);
  assert.equal((await beto.once('message')).text, 'next');
});
