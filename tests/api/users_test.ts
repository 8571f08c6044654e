// Administration of users, the audit log, profiles and the directory.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { until } from '../harness/node/until.mjs';
import { assertHas, pluck } from './harness/assertions.ts';
import { ApiError, Client, fails, type Input } from './harness/client.ts';
import { Server } from './harness/server.ts';
import {
  connect,
  newAdmin,
  newBot,
  newHandle,
  newUser,
  newUsers,
  password,
  postAccount,
  register,
} from './harness/users.ts';

const server = await Server.start();
const admin = await newAdmin(server);

async function listed(query: Input<'list_users'>): Promise<string[]> {
  return pluck(await admin.list('list_users', query), 'handle');
}

test('the_user_list_is_sorted_paged_searched_and_filtered', async () => {
  const handles = Array.from({ length: 25 }, (_, i) => `staff${10 + i}`);
  for (const handle of handles) await admin.call('create_user', { handle, is_admin: handle === 'staff11' });
  await admin.call('suspend_user', { user: 'staff12' });
  const bot = await newBot(admin);
  for (const limit of [1, 7, 200]) assert.deepEqual(await listed({ limit }), [admin.handle, bot.handle, ...handles]);
  assert.deepEqual(await listed({ q: ' @Staff2', limit: 3 }), handles.slice(10, 20));
  assert.deepEqual(await listed({ q: 'nobody' }), []);
  assert.deepEqual(await listed({ filter: 'admins', limit: 1 }), [admin.handle, 'staff11']);
  assert.deepEqual(await listed({ filter: 'admins', q: 'st' }), ['staff11']);
  assert.deepEqual(await listed({ filter: 'bots' }), [bot.handle]);
  assert.deepEqual(await listed({ filter: 'suspended' }), ['staff12']);
  await admin.call('delete_user', { user: 'staff12' });
  for (const query of [{ filter: 'suspended' }, { q: 'staff12' }] as const) assert.deepEqual(await listed(query), []);
});

test('a_new_user_needs_a_valid_unused_handle_and_a_valid_name', async () => {
  for (const id of ['create_user', 'create_bot'] as const) {
    await fails(admin.call(id, { handle: admin.handle }), 409);
    for (const handle of ['', 'a b c', 'x'.repeat(33)]) await fails(admin.call(id, { handle }), 400);
    await fails(admin.call(id, { handle: 'long_name', name: 'x'.repeat(65) }), 400);
  }
  await fails(admin.call('get_user', { user: 'long_name' }), 404);
});

test('the_role_applies_immediately_and_administrators_cannot_lock_themselves_out', async () => {
  const ana = await newUser(server);
  const user = ana.handle;
  await fails(ana.call('get_health'), 403);
  await admin.call('set_admin', { user, is_admin: true });
  const { cluster, stats } = await ana.call('get_health');
  assertHas<object>({ ...cluster, ...stats }, { shards: 6, ready: true });
  await fails(ana.call('suspend_user', { user }), 400);
  await fails(ana.call('delete_user', { user: `id:${ana.id}` }), 400);
  await fails(ana.call('set_admin', { user, is_admin: false }), 400);
  await admin.call('set_admin', { user, is_admin: false });
  await fails(ana.call('get_health'), 403);
});

test('revoking_a_device_ends_only_that_device', async (t) => {
  const ana = await register(server);
  const ended = (await connect(t, ana)).once('ended');
  const devices = async () => pluck((await admin.call('get_user', { user: ana.handle })).devices, 'id');
  assert.deepEqual(await devices(), [1, 2]);
  await admin.call('revoke_device', { user: ana.handle, device: 2 });
  assert.equal((await ended).cause, 'revoked');
  await fails(admin.call('revoke_device', { user: ana.handle, device: 99 }), 404);
  await assert.rejects(admin.call('revoke_device', { user: ana.handle, device: 0 }), ApiError);
  assert.deepEqual(await devices(), [1]);
  await ana.call('get_me');
});

const deletions: Record<string, (handle: string) => Promise<unknown>> = {
  an_administrator: (user) => admin.call('delete_user', { user }),
  the_user: (handle) => postAccount(server, '/v1/deletion', { handle }),
};
for (const [actor, deleteAccount] of Object.entries(deletions)) {
  test(`groups_keep_an_owner_after_a_deletion_by_${actor}`, async () => {
    const owner = await register(server);
    const [ana, beto] = await newUsers(server);
    const withAdmin = await owner.createGroup(beto, ana);
    await owner.call('set_member_role', { conversation: withAdmin, user: ana.handle, role: 'admin' });
    const message = await owner.send(withAdmin, 'goodbye');
    await owner.createGroup();
    const groups = [withAdmin, await ana.createGroup(owner)];
    for (let i = 0; i < 10; i++) groups.push(await owner.createGroup(ana));
    await deleteAccount(owner.handle);
    await server.restart(); // A crash must not lose the pending departures.

    for (const group of groups) {
      await until('the deleted user has left', async () => !(owner.id in (await ana.roles(group))));
      assert.equal((await ana.roles(group))[ana.id], 'owner');
    }
    assertHas((await ana.call('get_message', message)).sender, { id: owner.id, handle: undefined });
    await fails(owner.call('get_me'), 401);
    await fails(admin.call('get_user', { user: owner.handle }), 404);
    await fails(register(server, { handle: owner.handle }), 409);
  });
}

test('the_audit_log_has_each_successful_action_once_and_no_secret', async () => {
  const actor = await newAdmin(server);
  const earlier = await admin.list('list_audit');
  assertHas(earlier[0], { action: 'user.role', actor: undefined, target: actor.handle });
  const user = (await actor.call('create_user', { handle: newHandle() })).account.handle;
  await fails(actor.call('create_user', { handle: user }), 409);
  const reset = await actor.call('issue_reset', { user });
  await new Client(server).call('reset_password', { token: reset.token, password });
  await actor.call('suspend_user', { user, reason: 'Spam' });
  await actor.call('restore_user', { user });
  await actor.call('delete_user', { user });
  const { id, link } = await actor.call('create_invitation');
  await actor.call('revoke_invitation', { id });
  const bot = await newBot(actor);
  const hook = await actor.call('create_hook', { user: bot.handle, to: actor.handle });
  await actor.call('revoke_device', { user: bot.handle, device: hook.id });
  await actor.call('set_retention', { period_s: 86_400 });

  const log = await admin.list('list_audit', { limit: 4 });
  assert.deepEqual(log.slice(-earlier.length), earlier);
  assert.deepEqual(
    pluck(log, 'time_ms'),
    pluck(log, 'time_ms').sort((a, b) => b - a),
  );
  const added = log.slice(0, -earlier.length);
  assert.deepEqual(pluck(added, 'action').sort(), [
    'bot.create',
    'device.revoke',
    'hook.create',
    'invitation.create',
    'invitation.revoke',
    'password_reset.issue',
    'password_reset.redeem',
    'retention.set',
    'token.create',
    'user.create',
    'user.delete',
    'user.restore',
    'user.suspend',
  ]);
  assertHas(
    added.find(({ action }) => action === 'user.suspend'),
    { actor: actor.handle, target: user, detail: 'Spam' },
  );
  for (const secret of [reset.token, link?.token ?? '', bot.token, hook.token, password])
    assert(!(JSON.stringify(log) + server.log()).includes(secret.slice(-20)));
});

test('a_name_and_a_picture_are_changed_independently', async () => {
  const [ana, beto] = await newUsers(server);
  const picture = btoa('\x89PNG\r\n\x1a\n and some pixels');
  const profile = () => beto.call('get_profile', { user: ana.handle });
  await ana.call('edit_profile', { name: 'Ana' });
  await ana.call('edit_profile', { picture });
  for (const bad of [{ picture: '!' }, { picture: btoa('<svg/>') }, { name: 'x'.repeat(65) }])
    await fails(ana.call('edit_profile', bad), 400);
  assertHas(await profile(), { name: 'Ana', picture, is_bot: false });
  await ana.call('edit_profile', { name: '', picture: '' });
  assertHas(await profile(), { name: undefined, picture: undefined });
});

async function found(q: string): Promise<string[]> {
  return pluck(await (await newUser(server)).list('search_directory', { q, limit: 1 }), 'handle').sort();
}

test('a_directory_that_is_switched_on_later_finds_existing_users', async () => {
  await admin.call('create_user', { handle: 'm.rojas', name: 'María Marta Núñez' });
  await admin.call('create_user', { handle: 'mario', name: 'Mario Чехов' });
  await fails(found('mar'), 403);
  await server.restart({ 'accounts.directory': true });
  await until('both names are indexed', async () => (await found('marta')).length && (await found('Чехов')).length);
  assert.deepEqual(await found('mar'), ['m.rojas', 'mario']);
  for (const q of ['NÚÑ mar', 'nunez', 'rojas', '@m.rojas']) assert.deepEqual([q, await found(q)], [q, ['m.rojas']]);
  assert.deepEqual(await found('чех'), ['mario']);
  assert.deepEqual(await found('arta'), []);
  assert.deepEqual(await listed({ q: 'marta' }), ['m.rojas']);
  await admin.call('suspend_user', { user: 'mario' });
  await admin.call('delete_user', { user: 'm.rojas' });
  assert.deepEqual(await found('mar'), []);
});

test('the_directory_follows_renames_and_the_profile_privacy_setting', async (t) => {
  const ana = await register(server, { handle: 'private' });
  await ana.call('edit_profile', { name: 'Quispe' });
  await ana.call('edit_profile', { name: 'Huaman' });
  assert.deepEqual([await found('quispe'), await found('huaman')], [[], ['private']]);
  await (await connect(t, ana)).setPrivacy({ profile: 'contacts' });
  assert.deepEqual([await found('huaman'), await found('private huaman')], [[], []]);
  const stranger = await newUser(server);
  assertHas((await stranger.list('search_directory', { q: 'private' }))[0], { handle: 'private', name: undefined });
  assertHas(await stranger.call('get_profile', { user: 'private' }), { name: undefined });
});
