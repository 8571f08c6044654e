// Uploads by the libraries that pages and apps use for tus, to a real server (`check` starts this).
//
// What they have brought is what the command line brings: the same hash for the same bytes.
import assert from 'node:assert/strict';
import { File } from 'node:buffer';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import Uppy from '@uppy/core';
import Tus from '@uppy/tus';
import * as tus from 'tus-js-client';

import { programPath } from '../harness/node/processes.mjs';
import { Server } from '../harness/node/server.mjs';

globalThis.File ??= File; // Uppy needs this global, which Node.js 18 lacks.

const { folder, url } = await Server.start();
const password = join(folder, 'password');
writeFileSync(password, 'a long password\n', { mode: 0o600 });

function chasqui(who, ...words) {
  return execFileSync(programPath('chasqui'), ['--server', url, '--home', join(folder, who), ...words], {
    encoding: 'utf8',
  });
}

for (const who of ['ana', 'beto']) chasqui(who, 'register', who, '--password-file', password);
const me = JSON.parse(readFileSync(join(folder, 'ana', 'credentials.json'), 'utf8'));
const headers = { Authorization: `Bearer ${me.user}.${me.device}.${me.secret}` };
chasqui('ana', 'send', 'beto', 'hello');
const { conversation } = JSON.parse(chasqui('ana', 'history', 'beto', '--json').trim().split('\n').at(-1));

// The hash by which a message names these bytes.
function hashBySending(bytes) {
  const path = join(folder, 'film.bin');
  writeFileSync(path, bytes);
  chasqui('ana', 'send', 'beto', '--file', path);
  return JSON.parse(chasqui('ana', 'history', 'beto', '--json').trim().split('\n').at(-1)).files[0].hash;
}

test('tus-js-client goes on where it was interrupted', async () => {
  const film = randomBytes(5 << 20);
  const hash = await new Promise((resolve, reject) => {
    let blob;
    let isInterrupted = false;
    const upload = new tus.Upload(film, {
      endpoint: `${url}/v1/uploads`,
      headers,
      metadata: { conversation },
      chunkSize: 1 << 20,
      retryDelays: [0, 100, 500],
      onError: reject,
      onAfterResponse: (_request, response) => {
        blob = response.getHeader('Chasqui-Blob') ?? blob;
      },
      onChunkComplete: (_chunk, sent) => {
        if (isInterrupted || sent < 2 << 20) return;
        isInterrupted = true;
        void upload.abort().then(() => upload.start());
      },
      onSuccess: () => {
        assert(isInterrupted);
        resolve(blob);
      },
    });
    upload.start();
  });
  assert.equal(hash, hashBySending(film));
});

test('uppy uploads, and hears in words what is refused', async () => {
  const picture = randomBytes(300_000);
  const bring = async (meta) => {
    const uppy = new Uppy().use(Tus, { endpoint: `${url}/v1/uploads`, headers, chunkSize: 100_000, retryDelays: [] });
    let hash;
    uppy.getPlugin('Tus').setOptions({
      onAfterResponse: (_request, response) => {
        hash = response.getHeader('Chasqui-Blob') ?? hash;
      },
    });
    const data = Object.assign(Buffer.from(picture), { size: picture.length }); // outside a page there is no File
    uppy.addFile({ name: 'llama.jpg', type: 'image/jpeg', data, meta });
    return { result: await uppy.upload(), hash: () => hash };
  };
  const { result, hash } = await bring({ conversation });
  assert.equal(result.failed.length, 0, JSON.stringify(result.failed));
  assert.equal(hash(), hashBySending(picture));
  const refused = await bring({});
  assert.equal(refused.result.failed.length, 1);
  assert.match(String(refused.result.failed[0].error), /must contain the conversation ID/);
});
