// Reports and the retention period.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';

import { until } from '../harness/node/until.mjs';
import { assertHas } from './harness/assertions.ts';
import { ApiError, fails, Operator, type Schemas } from './harness/client.ts';
import { download, sendFile } from './harness/files.ts';
import { Server } from './harness/server.ts';
import { connect, hashOf, newAdmin, newUser, newUsers, register } from './harness/users.ts';

const server = await Server.start();
const admin = await newAdmin(server);

async function findReport(id: string, resolved = false): Promise<Schemas['Report'] | undefined> {
  return (await admin.list('list_reports', { resolved, limit: 1 })).find((report) => report.id === id);
}

test('a_report_keeps_its_evidence_until_it_is_resolved', async () => {
  const [ana, beto] = await newUsers(server);
  const message = await beto.send(ana.handle, 'rude');
  await beto.call('edit_message', { ...message, text: 'polite' });
  const { id } = await ana.call('create_report', { ...message, reason: 'Insult' });
  await beto.call('delete_message', message);
  const report = await findReport(id);
  assertHas(report, { reason: 'Insult', original_text: 'rude', resolution: undefined });
  assert.deepEqual(
    [report.reporter.handle, report.user.handle, report.message?.text],
    [ana.handle, beto.handle, 'polite'],
  );
  await fails(admin.texts(message.conversation), 403);

  await admin.call('resolve_report', { id, delete_message: true });
  assert.equal(await findReport(id), undefined);
  const resolved = await findReport(id, true);
  assertHas(resolved, { resolution: 'deleted', resolved_by: admin.handle });
  assert.doesNotMatch(JSON.stringify(resolved), /rude|polite/);
  assertHas((await admin.list('list_audit'))[0], { action: 'report.resolve', actor: admin.handle });
});

test('a_dismissal_changes_nothing_and_is_final', async () => {
  const [ana, beto] = await newUsers(server);
  const { id } = await ana.call('create_report', await beto.send(ana.handle, 'harmless'));
  await admin.call('resolve_report', { id });
  await assert.rejects(admin.call('resolve_report', { id, delete_message: true, suspend_user: true }), ApiError);
  assertHas(await findReport(id, true), { resolution: 'dismissed' });
  assert.deepEqual(await beto.texts(ana.handle), ['harmless']);
});

test('a_reported_person_is_suspended', async () => {
  const [ana, beto] = await newUsers(server);
  const { id } = await ana.call('create_report', { user: beto.handle });
  await fails(admin.call('resolve_report', { id, delete_message: true }), 400);
  await admin.call('resolve_report', { id, suspend_user: true });
  assertHas(await findReport(id, true), { resolution: 'suspended', message: undefined });
  await fails(beto.call('get_me'), 401);
});

test('bad_reports_are_rejected', async () => {
  const [ana, beto] = await newUsers(server);
  const { conversation } = await beto.send(ana.handle, 'hi');
  for (const report of [{}, { conversation }, { seq: 1 }, { user: beto.handle, reason: 'x'.repeat(2001) }])
    await fails(ana.call('create_report', report), 400);
  for (const report of [{ user: 'nobody' }, { conversation, seq: 2 }])
    await fails(ana.call('create_report', report), 404);
});

test('the_message_of_a_blocked_author_is_deleted_from_the_reporters_device', async (t) => {
  const [ana, beto] = [await register(server), await newUser(server)];
  const phone = await connect(t, ana);
  const [shown, message] = await Promise.all([phone.once('message'), beto.send(ana.handle, 'rude')]);
  await (await phone.conversation(beto.handle)).block();
  const { id } = await ana.call('create_report', message);
  await admin.call('resolve_report', { id, delete_message: true, suspend_user: true });
  assertHas(await findReport(id, true), { resolution: 'deleted_and_suspended' });
  assertHas(await ana.call('get_message', message), { is_erased: true });
  await until('the device has erased the message', () => shown.text !== 'rude');
});

test('the_message_of_a_departed_or_deleted_author_is_deleted', async () => {
  const [ana, beto, carla] = await newUsers(server);
  const conversation = await ana.createGroup(beto, carla);
  const messages = [await beto.send(conversation, 'rude'), await carla.send(conversation, 'ruder')];
  await beto.call('remove_member', { conversation, user: beto.handle });
  await admin.call('delete_user', { user: carla.handle });
  for (const message of messages) {
    await admin.call('resolve_report', { id: (await ana.call('create_report', message)).id, delete_message: true });
    const events = await ana.list('list_messages', { conversation });
    assertHas(
      events.find(({ target_seq }) => target_seq === message.seq),
      { type: 'deletion', by_moderator: true },
    );
  }
  assert.deepEqual(await ana.texts(conversation), []);
});

test('file_access_covers_one_administrator_and_the_reported_message', async () => {
  const [ana, beto] = await newUsers(server);
  const conversation = await ana.createGroup(beto);
  const [{ seq }, other] = [
    await sendFile(beto, conversation, 'reported'),
    await sendFile(beto, conversation, 'other'),
  ];
  await beto.call('edit_message', { conversation, seq, text: 'new caption' });
  const { id } = await ana.call('create_report', { conversation, seq });
  const url = (await findReport(id))?.message?.attachments[0]?.url;
  assert(url);
  await fails(download(admin, url), 403);
  await admin.call('open_report_files', { id });
  assertHas((await admin.list('list_audit'))[0], { action: 'report.file_access', actor: admin.handle });
  assert.equal(await download(admin, url), 'reported');
  await fails(download(admin, other.url), 403);
  await fails(download(await newAdmin(server), url), 403);
  await server.restart({}, 11 * 60);
  await fails(download(admin, url), 403);
});

test('retention_erases_what_the_preview_counted_and_nothing_newer', async () => {
  // The sweep at startup must already trust the shifted clock, because the next one is a day later.
  const aging = await Server.start({ 'limits.clock_jump_ms_max': 100 * 86_400_000 });
  const operator = new Operator(aging);
  const preview = async (period_s: number): Promise<number[]> => {
    const pages = await operator.pages('preview_retention', { period_s });
    return (['messages', 'files', 'file_bytes'] as const).map((key) => pages.reduce((sum, page) => sum + page[key], 0));
  };
  const isOnDisk = (content: string): boolean =>
    readdirSync(`${aging.data}/files`, { recursive: true })
      .join()
      .includes(hashOf(Buffer.from(content)).slice(8));
  const day = 86_400;
  const [ana, beto] = await newUsers(aging);
  const group = await ana.createGroup(beto);
  for (let i = 0; i < 6; i++) await Promise.all(Array.from({ length: 25 }, () => ana.send(beto.handle, 'old')));
  const old = await sendFile(ana, group, 'old file');
  await aging.restart({}, 40 * day);
  await ana.send(beto.handle, 'new');
  const recent = await sendFile(ana, group, 'new file');

  assert.deepEqual(await operator.call('get_retention'), { period_s: 0 });
  assert.deepEqual(await preview(30 * day), [151, 1, 8]);
  for (const period of [50 * day, 2 ** 32 - 1]) assert.deepEqual(await preview(period), [0, 0, 0]);
  assert(isOnDisk('old file'));
  await operator.call('set_retention', { period_s: 30 * day });
  await until('the old messages are erased', async () => (await preview(30 * day))[0] === 0);
  assert.deepEqual(await beto.texts(ana.handle), ['new']);
  await fails(download(beto, old.url), 404);
  // File times ignore the shifted clock, so earlier sweeps would have removed the uploads as abandoned.
  await aging.restart({ 'limits.file_sweep_ms': 200 }, 42 * day); // An unreferenced file has a day of grace.
  await until('the old file has left the disk', () => !isOnDisk('old file'));
  assert.equal(await download(beto, recent.url), 'new file');

  await aging.restart({}, 80 * day);
  assert.deepEqual(await operator.call('get_retention'), { period_s: 30 * day });
  await until('the period applies after a restart', async () => (await beto.texts(ana.handle)).length === 0);
  assert.deepEqual(await beto.roles(group), { [ana.id]: 'owner', [beto.id]: 'member' });
});
