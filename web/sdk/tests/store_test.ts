// A store outlives whatever ends its program.
import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';

import { JournalFile } from '../src/storage/journal_file.js';
import { lockFolder } from '../src/storage/lock_file.js';
import { parseServers } from '../src/net/servers.js';

const folder = mkdtempSync(join(tmpdir(), 'chasqui-store-'));
after(() => {
  rmSync(folder, { recursive: true, force: true });
});
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

test('a_torn_end_is_cut_and_kept_aside', async () => {
  const path = join(folder, 'journal');
  const { journal } = await JournalFile.open(path);
  await journal.append([bytes('one'), bytes('two')]);
  await journal.close();
  const whole = readFileSync(path);
  appendFileSync(path, whole.subarray(16, 25)); // half of a record
  const again = await JournalFile.open(path);
  assert.deepEqual(
    again.records.map((record) => Buffer.from(record).toString()),
    ['one', 'two'],
  );
  assert.deepEqual(readFileSync(`${path}.torn`), whole.subarray(16, 25));
  await again.journal.append([bytes('three')]);
  await again.journal.replace([bytes('all')]);
  await again.journal.append([bytes('more')]);
  await again.journal.close();
  const last = await JournalFile.open(path);
  assert.deepEqual(
    last.records.map((record) => Buffer.from(record).toString()),
    ['all', 'more'],
  );
  await last.journal.close();
});

test('a_changed_byte_ends_what_is_read', async () => {
  const path = join(folder, 'rotten');
  const { journal } = await JournalFile.open(path);
  await journal.append([bytes('one'), bytes('two')]);
  await journal.close();
  const file = readFileSync(path);
  file[file.length - 1] = 0;
  writeFileSync(path, file);
  const again = await JournalFile.open(path);
  assert.equal(again.records.length, 1);
  await again.journal.close();
  writeFileSync(path, 'something else');
  await assert.rejects(JournalFile.open(path), /is not a journal/);
});

test('one_program_at_a_time_has_a_folder', async () => {
  writeFileSync(join(folder, 'lock.dead'), '999999999 1'); // of a process that was killed
  const release = await lockFolder(folder);
  await assert.rejects(lockFolder(folder), /in use/);
  await release();
  await (
    await lockFolder(folder)
  )();
});

test('servers_are_written_as_people_paste_them', () => {
  assert.deepEqual(parseServers(' http://a:8080/ , https://B.example'), ['http://a:8080', 'https://b.example']);
  for (const wrong of ['a:8080', 'ftp://a', 'http://a/path', ' ', 'http://a?x=1']) {
    assert.throws(() => parseServers(wrong), /http:\/\/HOST:PORT/, wrong);
  }
});
