// The suite of all stores on a folder, in memory and on SQLite, and the faults that only SQLite has.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { temporaryFolder } from '../../../tests/harness/node/processes.mjs';
import { About_Kind } from '../src/gen/proto/client_pb.js';
import { setHost } from '../src/native/host.js';
import type { Store } from '../src/platform.js';
import { openSqliteArchive } from '../src/storage/sqlite_archive.js';
import { SqliteConnection } from '../src/storage/sqlite_connection.js';
import { StoreFolder } from '../src/storage/store_folder.js';
import { memoryStorage } from '../src/storage/store_memory.js';
import { sqliteStorage } from '../src/storage/store_sqlite.js';
import { SqliteProcess } from './sqlite_process.js';
import { archiveCases, remark, runCase, storeCases, text, type Stores } from './store_suite.js';

const folder = temporaryFolder();
const pathOf = (name: string): string => join(folder, `${name}.db`);
let latest: SqliteProcess;
const sqlite = sqliteStorage((name) => Promise.resolve((latest = new SqliteProcess(pathOf(name)))));
setHost({ storage: sqlite, random: randomBytes });

const folders: Stores = {
  open: (name) => StoreFolder.open(join(folder, name)),
  forget: (name) => StoreFolder.forget(join(folder, name)),
};
for (const [kind, stores] of Object.entries({ folder: folders, memory: memoryStorage(), sqlite })) {
  for (const [name, play] of Object.entries({ ...storeCases, ...(stores === sqlite && archiveCases) }))
    test(`${kind}: ${name}`, () => runCase(stores, name, play));
}

// IndexedDB repeats a transaction that has failed. This archive rolls each one back, and then runs it again.
async function withRepeatedWrites(name: string, store: Store): Promise<Store> {
  const connection = await SqliteConnection.open(() => Promise.resolve(new SqliteProcess(pathOf(name))));
  const archive = await openSqliteArchive(
    (body) => connection.transact('read', body),
    async (body) => {
      const failing = connection.transact('write', (rows) => body(rows).then(() => Promise.reject(new Error('abort'))));
      await assert.rejects(failing, /abort/);
      return connection.transact('write', body);
    },
  );
  const [close, reopen] = [store.close.bind(store), store.reopen.bind(store)];
  return Object.assign(store, {
    archive,
    close: () => connection.close().then(close),
    reopen: async () => withRepeatedWrites(name, await reopen()),
  });
}
const repeating: Stores = { ...sqlite, open: async (name) => withRepeatedWrites(name, await sqlite.open(name)) };
for (const [name, play] of Object.entries(archiveCases))
  test(`repeated writes: ${name}`, () => runCase(repeating, `repeated_${name}`, play));

test('retention_reads_only_the_conversations_that_have_something_to_erase', async (context) => {
  const store = await sqlite.open('retention');
  const { archive } = store;
  assert(archive);
  for (let i = 0; i < 200; i++) archive.add(`chat ${String(i)}`, text(100 + i));
  archive.eraseBefore(50);
  await archive.settled();
  const query = context.mock.method(latest, 'query');
  archive.eraseBefore(101);
  await archive.settled();
  assert(query.mock.callCount() < 20, `${String(query.mock.callCount())} statements`);
  assert.equal(archive.conversation('chat 0')?.erasedUpTo, 100);
  await store.close();
});

function isOnDisk(name: string, content: string): boolean {
  const files = readdirSync(folder).filter((file) => file.startsWith(`${name}.db`));
  return files.some((file) => readFileSync(join(folder, file)).includes(content));
}

test('erased_content_leaves_the_files_of_sqlite', async () => {
  const store = await sqlite.open('erased');
  const secrets = ['in a message', 'in the journal', 'in a file'];
  store.archive?.add('a', text(1, 'in a message'));
  await store.append([Buffer.from('in the journal')], []);
  await store.keepFile(new Blob(['in a file'.repeat(500_000)]));
  assert.deepEqual(secrets.filter(isOnDisk.bind(null, 'erased')), secrets);
  store.archive?.add('a', remark(2, 1, About_Kind.DELETION));
  await store.replace([]);
  await store.forgetFiles(() => false);
  assert.deepEqual(secrets.filter(isOnDisk.bind(null, 'erased')), []);
  assert(statSync(pathOf('erased')).size < 100_000);
  await store.close();
});

test('a_second_process_displaces_the_first', async () => {
  const [first, second] = [await sqlite.open('shared'), await sqlite.open('shared')];
  await assert.rejects(first.append([Buffer.from('stale')], []), { code: 'ABORTED' });
  await first.close();
  await assert.rejects(first.reopen(), { code: 'ABORTED' });
  await second.append([Buffer.from('current')], []);
  await second.close();
  const third = await second.reopen();
  assert.deepEqual(third.records, [new TextEncoder().encode('current')]);
  await third.close();
});

test('a_full_disk_fails_one_write_and_leaves_no_part_of_it', async () => {
  const store = await sqlite.open('full');
  await store.append([Buffer.from('before')], []);
  await latest.query('PRAGMA max_page_count = 1500');
  await assert.rejects(store.keepFile(new Blob([new Uint8Array(9e6)])), { code: 'RESOURCE_EXHAUSTED' });
  await assert.rejects(store.replace([new Uint8Array(9e6)]), { code: 'RESOURCE_EXHAUSTED' });
  assert.deepEqual(await latest.query('SELECT count(*) AS chunks FROM chunks'), [{ chunks: 0 }]);
  await store.append([Buffer.from('after')], []);
  await store.close();
  const again = await store.reopen();
  assert.equal(Buffer.concat(again.records).toString(), 'beforeafter');
  await again.close();
});

test('a_database_that_is_not_a_current_store_is_refused_and_not_changed', async () => {
  const run = async (name: string, sql: string): Promise<unknown[]> => {
    const database = new SqliteProcess(pathOf(name));
    return database.query(sql).finally(() => database.close());
  };
  await run('foreign', 'CREATE TABLE notes AS SELECT 1 AS own');
  await assert.rejects(sqlite.open('foreign'), /has other data/);
  await assert.rejects(sqlite.forget('foreign'), /has other data/);
  assert.deepEqual(await run('foreign', 'SELECT * FROM notes'), [{ own: 1 }]);
  await (await sqlite.open('future')).close();
  await run('future', 'PRAGMA user_version = 2');
  await assert.rejects(sqlite.open('future'), /format 2, which is too new/);
  writeFileSync(pathOf('damaged'), 'not a database '.repeat(100));
  await assert.rejects(sqlite.open('damaged'), { code: 'DATA_LOSS' });
});

// Never edit these statements: every later version must open such a file.
const format1 = `
  PRAGMA application_id = 1128812873; PRAGMA user_version = 1;
  CREATE TABLE holder AS SELECT 3 AS epoch;
  CREATE TABLE journal (position INTEGER PRIMARY KEY, record BLOB);
  CREATE TABLE notes (name TEXT PRIMARY KEY, text TEXT);
  CREATE TABLE files (reference TEXT PRIMARY KEY, size INTEGER);
  CREATE TABLE chunks (reference TEXT, start INTEGER, bytes BLOB, PRIMARY KEY (reference, start));
  CREATE TABLE messages (conversation TEXT, seq INTEGER, event BLOB, expires INTEGER, PRIMARY KEY (conversation, seq));
  CREATE TABLE remarks (conversation TEXT, about INTEGER, seq INTEGER, event BLOB,
    PRIMARY KEY (conversation, about, seq));
  CREATE TABLE conversations (conversation TEXT PRIMARY KEY, json TEXT);
  CREATE TABLE erasures (conversation TEXT, seq INTEGER, json TEXT, PRIMARY KEY (conversation, seq));
  CREATE INDEX expiring ON messages (expires) WHERE expires IS NOT NULL;
  INSERT INTO journal VALUES (1, x'0102');
  INSERT INTO notes VALUES ('login', '{"handle":"ana"}');
  INSERT INTO files VALUES ('f', 262145);
  INSERT INTO chunks VALUES ('f', 0, zeroblob(262144)), ('f', 262144, x'07');
  INSERT INTO messages VALUES ('a', 1, x'', NULL);
  INSERT INTO remarks VALUES ('a', 1, 2, x'');
  INSERT INTO conversations VALUES ('a',
    '{"conversation":"a","last":[{"$bytes":"AP8="}],
      "lastExpires":{"$infinity":true},"marks":[{"user":{"$bigint":"5"}}]}')`;

test('a_database_of_format_1_opens_whole', async () => {
  const database = new SqliteProcess(pathOf('format_1'));
  for (const statement of format1.split(';')) await database.query(statement);
  await database.close();
  const store = await sqlite.open('format_1');
  assert.deepEqual([store.records, await store.login()], [[Uint8Array.of(1, 2)], { handle: 'ana' }]);
  assert.deepEqual(await (await store.openFile('f')).read(262_143, 262_145), Uint8Array.of(0, 7));
  const kept = { conversation: 'a', last: [Uint8Array.of(0, 255)], lastExpires: Infinity, marks: [{ user: 5n }] };
  assert.deepEqual(store.archive?.conversations(), [kept]);
  const page = await store.archive.page({ conversation: 'a', before: undefined, after: undefined, limit: 9 });
  assert.deepEqual([page.messages.length, page.remarks.length], [1, 1]);
  await store.close();
});
