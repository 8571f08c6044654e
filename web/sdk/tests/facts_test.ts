// Stored facts, refused actions and finding people, on servers with the default limits.
import assert from 'node:assert/strict';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';

import { Account, type ChasquiError, type Group } from '@chasqui/client';

import type { Settings } from '../../../tests/harness/node/server.mjs';
import { FactStore } from '../src/accounts/fact_store.js';
import type { Store } from '../src/platform.js';
import { backups } from './backups.js';
import { eventually, folderContains, options } from './bot_fixture.js';
import { password, Server } from './server.js';

const often = { seconds: 1 };

async function start(context: TestContext, settings: Settings = {}): Promise<[Server, Account, Account]> {
  const server = await Server.start(settings);
  context.after(() => server.stop());
  return [server, await server.register('ana'), await server.register('beto')];
}
async function secondDevice(server: Server): Promise<Account> {
  return server.use(await Account.login({ server: server.url, handle: 'ana', password, store: server.store('phone') }));
}

test('facts_are_unknown_at_first_follow_other_devices_and_are_the_same_offline', options, async (context) => {
  const [server, ana, beto] = await start(context);
  const phone = await secondDevice(server);
  await (await phone.conversation('beto')).setTimer(3_600).until('accepted');
  const followAll = async (account: Account): Promise<() => unknown[]> => {
    const { privacy, devices, details, grants, server: settings } = account.facts;
    const chat = account.facts.chat(await account.conversation(beto.me));
    const all = [privacy, devices, details, grants, settings, chat, account.facts.profile(account.me)];
    for (const fact of all) fact.follow(often);
    return () => all.map(({ value }) => value);
  };
  assert.equal(ana.facts.privacy.value, undefined);
  const values = await followAll(ana);
  await eventually(() => !values().includes(undefined));
  await phone.setPrivacy({ presence: 'nobody' });
  await phone.setProfile({ name: ' Ana María ' });
  assert.equal(phone.me.name, 'Ana María');
  await eventually(() => ana.facts.privacy.value?.presence === 'nobody' && ana.me.name === 'Ana María');

  await server.kill();
  await ana.close();
  const offline = await server.open('ana');
  assert.equal(JSON.stringify((await followAll(offline))()), JSON.stringify(values()));
  assert(offline.facts.devices.value?.[1]?.since instanceof Date);
  await offline.close();

  await server.start();
  await phone.setPrivacy({ presence: 'contacts' });
  await (await phone.conversation('beto')).block();
  const back = await server.open('ana');
  back.facts.privacy.follow();
  const chat = await back.conversation('beto');
  await eventually(() => back.facts.privacy.value?.presence === 'contacts' && chat.isBlocked);
  await chat.unblock();
  assert.deepEqual([chat.isBlocked, chat.isRequest], [false, false]);
  await Promise.all([phone.once('ended'), back.endDevice(2)]);
  await eventually(() => back.facts.devices.value?.length === 1);
  await back.logOut();
  assert.deepEqual(
    readdirSync(server.store('ana')).filter((name) => name.endsWith('.json')),
    [],
  );
});

test('a_followed_profile_changes_without_a_username_lookup_and_respects_a_block', options, async (context) => {
  const [server, ana, beto] = await start(context, { 'limits.lookup_user_burst': 1 });
  const [{ exact: person, error } = assert.fail()] = await ana.findPeople('@Beto');
  assert(person && !error);
  assert.equal((await ana.findPeople('carla'))[0]?.error?.code, 'RESOURCE_EXHAUSTED');
  const profile = ana.facts.profile(person);
  profile.follow(often);
  const statuses: unknown[] = [];
  ana.on('status', ({ status }) => statuses.push(status));

  await beto.setProfile({ name: 'Beto Quispe', picture: Buffer.from('ffd8ff00', 'hex') });
  await eventually(() => person.name === 'Beto Quispe' && profile.value?.pictureId?.length === 64);
  await (await beto.conversation(ana.me)).block();
  await eventually(() => person.name === '' && profile.value?.pictureId === '');
  await beto.close();
  for (const action of ['suspend', 'restore']) {
    const changed = ana.once('status');
    await server.admin('POST', `/v1/admin/users/beto/${action}`, {});
    await changed;
  }
  await server.admin('DELETE', '/v1/admin/users/beto');
  await eventually(() => person.status === 'deleted');
  assert.deepEqual(statuses, ['suspended', undefined, 'deleted']);
  await server.kill();
  await ana.close();
  const { other } = await (await server.open('ana')).conversation('beto');
  assert.deepEqual(other, { id: person.id, handle: 'beto', name: '', status: 'deleted' });
});

test('the_timer_and_pins_follow_events_and_a_restore', options, async (context) => {
  const [server, ana, beto] = await start(context);
  const toAna = await beto.conversation('ana');
  const message = await toAna.send('pin me').until('accepted');
  const chat = ana.facts.chat(await ana.conversation('beto'));
  assert.deepEqual(await chat.refresh(), { timerSeconds: 0, pins: [], asOf: 1 });
  const restore = await (backups['the_restore_command'] ?? assert.fail())(server);
  toAna.setTimer(60);
  await message.pin();
  await eventually(() => chat.value?.asOf === 3);
  assert.deepEqual(chat.value, { timerSeconds: 60, pins: [1], asOf: 3 });
  await message.unpin();
  await eventually(() => chat.value?.pins.length === 0);

  await Promise.all([ana.once('restored'), restore()]);
  assert.equal(chat.value, undefined);
  chat.follow();
  await eventually(() => chat.value?.timerSeconds === 0);
});

test('a_refusal_changes_no_fact_and_is_listed_until_it_is_dismissed', options, async (context) => {
  const [server, ana, beto] = await start(context);
  const { id } = await beto.createGroup({ title: 'Choir', members: [ana.me] });
  await ana.facts.chat(await ana.conversation(id)).refresh();
  await server.kill();
  (await ana.conversation(id)).setTimer(60);
  await ana.close({ timeoutMs: 0 });

  const again = await server.open('ana');
  again.on('error', () => undefined);
  assert.deepEqual(
    again.pending.map(({ action }) => action),
    ['timer'],
  );
  await Promise.all([again.once('refusals'), server.start()]);
  const group = (await again.conversation(id)) as Group;
  const rejected = (await group.edit({ title: 'Mine' }).catch((error: unknown) => error)) as ChasquiError;
  await assert.rejects(again.setProfile({ name: 'two\nlines' }));
  await assert.rejects(group.send('a secret', { files: [server.store('missing')] }).until('stored'));
  assert.deepEqual([again.facts.chat(group).value?.timerSeconds, again.me.name, again.pending], [0, '', []]);
  await again.dismissRefusal(rejected.refusalId ?? '');
  await again.close();

  const later = await server.open('ana');
  assert.deepEqual(
    later.refusals.map(({ action, conversation, error }) => [action, conversation?.id, error.code]),
    [
      ['timer', id, 'PERMISSION_DENIED'],
      ['setProfile', undefined, 'INVALID_ARGUMENT'],
      ['send', id, 'NOT_FOUND'],
    ],
  );
  assert(!(await folderContains(server.store('ana'), 'a secret')));
});

test('a_waiting_action_says_whether_it_survives_and_a_join_request_is_no_refusal', async (context) => {
  const [server, ana, beto] = await start(context);
  const chat = await ana.conversation('beto');
  assert.equal((await ana.facts.chat(chat).refresh()).timerSeconds, 0, 'a chat without messages has no timer');
  const link = await (await beto.createGroup({ title: 'Club' })).createLink({ asksApproval: true });
  await assert.rejects(
    ana.join(link),
    (error: ChasquiError) => error.code === 'FAILED_PRECONDITION' && !error.refusalId,
  );

  await Promise.all([ana.once('connection', ({ isOnline }) => !isOnline), server.kill()]);
  const actions = [chat.setTimer(60).until('accepted'), ana.setPrivacy({ adds: 'nobody' }), ana.setPrivacy()];
  const listed = await ana.once('pending');
  assert.deepEqual(
    listed.map(({ action, survivesRestart }) => [action, survivesRestart]),
    [
      ['timer', true],
      ['setPrivacy', false],
    ],
  );
  await Promise.all([...actions, ana.once('pending', ({ length }) => length === 0), server.start()]);
  assert.deepEqual(ana.refusals, []);
});

test('typed_text_yields_candidates_and_the_directory_continues', options, async (context) => {
  const [server, ana, beto] = await start(context, { 'accounts.directory': true });
  await beto.setProfile({ name: 'Maria Jose' });
  await server.register('maria');
  const find = async (text: string, lookUp = true): Promise<unknown[]> =>
    (await ana.findPeople(text, { lookUp })).map(({ exact, others, error }) => [
      exact?.handle,
      others.map(({ handle }) => handle),
      error?.code,
    ]);
  assert.deepEqual(await find('Maria Jose'), [[undefined, ['beto'], undefined]]);
  assert.deepEqual(await find('maria', false), [['maria', ['beto'], undefined]]);
  assert.deepEqual(ana.conversations, []);
  const listed: string[] = [];
  let cursor: string | undefined;
  do {
    const { people, next } = await ana.api.directoryPage('', { limit: 2, cursor });
    listed.push(...people.map(({ handle }) => handle));
    cursor = next;
  } while (cursor);
  assert.deepEqual(listed, ['ana', 'beto', 'maria']);

  await Promise.all([ana.once('connection'), server.kill()]);
  assert.deepEqual(await find('@beto @nobody'), [
    ['beto', [], undefined],
    [undefined, [], 'UNAVAILABLE'],
  ]);
});

test('an_organization_resolves_sixty_usernames_in_one_call', options, async (context) => {
  const [server, ana] = await start(context, { 'accounts.trust': 'organization' });
  const handles = Array.from({ length: 60 }, (_, i) => `staff${String(i)}`);
  for (const handle of handles) await server.admin('POST', '/v1/admin/bots', { handle }); // no password to hash
  const members = (await ana.findPeople(handles.join(', '))).flatMap(({ exact }) => exact ?? []);
  assert.deepEqual(
    members.map(({ handle }) => handle),
    handles,
  );
  assert.equal((await (await ana.createGroup({ title: 'All staff', members })).info()).members.length, 61);

  await ana.close();
  rmSync(join(server.store('ana'), 'facts.json'));
  await server.kill();
  writeFileSync(join(server.store('ana'), 'names.json'), '{"7": "old", "8": ["newer", "A name", "bot"]}');
  await (await server.open('ana')).close();
  const found = await (await server.open('ana')).findPeople('old, newer');
  assert.deepEqual(
    found.map(({ exact }) => exact),
    [
      { id: '7', handle: 'old', name: '' },
      { id: '8', handle: 'newer', name: 'A name', isBot: true },
    ],
    'the names of a released version are migrated',
  );
});

test('a_slow_read_does_not_undo_a_change_and_reads_stay_within_their_budget', async () => {
  const store = { saveNote: () => Promise.resolve() } as unknown as Store;
  const read: string[] = [];
  const facts = new FactStore(
    store,
    (key) => Promise.resolve(read.push(key)),
    () => undefined,
  );
  const slow = facts.read('privacy', Promise.resolve('old'));
  facts.set('privacy', 'new');
  await slow;
  await assert.rejects(facts.read('privacy', Promise.reject(new Error('broken'))));
  assert.equal(facts.get('privacy'), 'new');

  const wanted = Array.from({ length: 100 }, (_, i) => ({ key: `profile/${String(i)}`, ageMsMax: 1_000 * (100 - i) }));
  facts.revalidate(wanted);
  assert.deepEqual([read.length, read[0]], [20, 'profile/99']);
  await facts.close();
});
