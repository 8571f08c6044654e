// Join requests, invitations, invite links and the description that a device stores.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { after, before, test } from 'node:test';

import { Account, parseGroupLink, type Group } from '@chasqui/client';

import { until } from '../../../tests/harness/node/until.mjs';
import { password, Server } from './server.js';

let server: Server;
let ana: Account;
let beto: Account;
let club: Group;
const limits = { timeout: 60_000 };
const groupOf = async (account: Account): Promise<Group> => (await account.conversation(club.id)) as Group;
const ask = (account: Account, link: string): Promise<void> =>
  assert.rejects(account.join(link), { code: 'FAILED_PRECONDITION' });

before(async () => {
  server = await Server.start();
  [ana, beto] = await Promise.all([server.register('ana'), server.register('beto')]);
  server.chasqui('carla', 'register', 'carla');
  club = await ana.createGroup({ title: 'Club', description: 'Sundays', members: ['beto'] });
});
after(() => server.stop());

test('a_link_is_found_in_what_people_paste', () => {
  const link = `${club.id}.${'ab'.repeat(16)}`;
  const url = `https://chat.example.org/#join=${link}`;
  const forms = [` ${link}\n`, `<${link}>`, link.toUpperCase(), `chasqui group join ${link}`, `Join: ${url}. Bye`];
  for (const pasted of [...forms, encodeURIComponent(url)]) assert.equal(parseGroupLink(pasted), link, pasted);
  for (const other of [url.slice(0, -1), `${link}0`, `find ${link}`, 'Club'])
    assert.equal(parseGroupLink(other), undefined);
});

test('a_shared_link_is_created_once_and_can_be_previewed_and_revoked', limits, async () => {
  const links = await Promise.all(Array.from({ length: 11 }, () => club.shareLink()));
  const [link = ''] = links;
  assert.equal(new Set(links).size, 1);
  const url = `${server.url}/#join=${link}`;
  assert.match(server.chasqui('carla', 'group', 'preview', url), /^Club\nmembers: 2\n$/);
  server.chasqui('carla', 'group', 'join', `<${url}>`);
  const carla = (await club.info()).members.find(({ person }) => person.handle === 'carla')?.person;
  assert(carla);
  const [open] = club.linksOpenTo(carla) ?? [];
  assert.deepEqual([open?.link, open?.uses], [link, 1]);
  await club.revokeLink(open?.id ?? '');
  await until('the link is gone', () => club.inviteLinks?.length === 0);
  await assert.rejects((await server.register('late')).previewGroup(url), { code: 'PERMISSION_DENIED' });
});

test('admins_learn_of_a_request_on_every_device_even_after_being_offline', limits, async () => {
  const store = server.store('ana-phone');
  const first = await Account.login({ server: server.url, handle: 'ana', password, store });
  const link = await club.shareLink({ asksApproval: true });
  const onPhone = await groupOf(first);
  await until('the phone has the group', () => onPhone.inviteLinks?.length === 1);
  assert.equal(onPhone.inviteLinks?.[0]?.link, undefined);
  await first.close();

  await club.setRole('carla', 'admin');
  const chat = server.chasquiBeside('carla', 'chat', club.id);
  let lines = '';
  chat.stdout.on('data', (chunk: Buffer) => (lines += chunk.toString()));
  await until('the chat is open', () => lines.includes('online as'));
  const dani = await server.register('dani');
  const preview = { id: club.id, title: 'Club', memberCount: 3, asksApproval: true, isMember: false };
  assert.deepEqual(await dani.previewGroup(link), { ...preview, hasRequested: false });
  const [told] = await Promise.all([ana.once('joinRequest'), ask(dani, link)]);
  assert.deepEqual([told.group, told.person.handle, club.joinRequestCount], [club, 'dani', 1]);
  assert.equal(told.isBacklog, false);
  await until('the chat shows the request', () => lines.includes('@dani asks to join "Club"'));
  chat.stdin.end();
  await once(chat, 'exit');
  assert.deepEqual((await (await groupOf(beto)).info()).requests, []);

  const phone = await server.open('ana-phone');
  const found = phone.once('joinRequest');
  const reopened = await groupOf(phone);
  assert.equal((await found).isBacklog, true);
  await until('the phone counts the request', () => reopened.joinRequestCount === 1);
  await club.answer('dani', false);
  await until('it is answered everywhere', () => reopened.joinRequestCount === 0 && club.joinRequestCount === 0);
});

test('an_invitation_names_its_group_and_is_declined_on_all_devices', limits, async () => {
  const eva = await server.register('eva');
  server.chasqui('eva', 'login', 'eva', '--password-file', server.store('password'));
  await eva.setPrivacy({ adds: 'nobody' });
  const [invited] = await Promise.all([eva.once('groupInfo'), club.add('eva')]);
  assert.deepEqual([invited.name, invited.invitation?.by?.handle], ['Club', 'ana']);
  assert.deepEqual([await invited.storedInfo(), invited.may('send')], [undefined, false]);
  assert.match(server.chasqui('eva', 'requests'), /"Club", from ana/);
  server.chasqui('eva', 'group', 'decline', club.id);
  await until('the invitation is gone', () => eva.conversations.length === 0);
  await invited.declineInvitation();
  assert.equal((await club.info()).invitations.length, 1);
});

test('a_change_has_its_details_on_the_sending_device_too', limits, async () => {
  const heard = [ana, beto].map((account) => account.once('group', ({ what }) => what === 'setPermissions'));
  await club.setPermissions({ add: 'owner', edit: 'admin' });
  for (const { change } of await Promise.all(heard)) {
    const changed = (): unknown => (change?.content.kind === 'change' ? change.content.changedPermissions : undefined);
    await until('the event has arrived', changed);
    assert.deepEqual(changed(), { add: 'owner' });
  }
});

test('mutes_and_links_end_by_the_servers_clock', limits, async (context) => {
  const realNow = Date.now.bind(Date);
  context.mock.method(Date, 'now', () => realNow() + 86_400_000);
  const [fede, gabi] = await Promise.all([server.register('fede'), server.register('gabi')]);
  await Promise.all([fede.untilSynced(), gabi.untilSynced()]);
  const group = await fede.createGroup({ title: 'Tomorrow', members: [gabi.me] });
  await group.mute(gabi.me, 3_600);
  await group.createLink({ lastsSeconds: 3_600 });
  const seen = (await gabi.conversation(group.id)) as Group;
  await Promise.all([group.info(), seen.info()]);
  const mutedUntil = group.knownInfo?.members.find(({ role }) => role === 'member')?.mutedUntil;
  assert(Math.abs(Number(mutedUntil) - realNow() - 3_600_000) < limits.timeout);
  assert.deepEqual([seen.may('send'), group.inviteLinks?.[0]?.works], [false, true]);
});

test('the_description_and_the_links_are_the_same_offline_and_are_erased_with_the_store', limits, async () => {
  const link = await club.shareLink({ asksApproval: true });
  const online = await club.info();
  await ana.close();
  await server.kill();
  const offline = await server.open('ana');
  const stored = await groupOf(offline);
  assert.deepEqual(await stored.storedInfo(), online);
  assert.equal(await stored.shareLink({ asksApproval: true }), link);
  assert.equal(stored.may('dissolve'), true);
  assert.equal(((await offline.conversation('8'.repeat(32))) as Group).may('send'), undefined);
  await offline.close({ timeoutMs: 0 });
  await Account.forget({ store: server.store('ana') });
  assert(!readdirSync(server.store('ana')).includes('groups.json'));
});
