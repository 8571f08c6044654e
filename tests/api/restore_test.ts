// A point-in-time restore keeps the administrative state and gives no access back.
// All tests but the last examine one restore.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { URI } from 'otpauth';

import { programPath, run, temporaryFolder } from '../harness/node/processes.mjs';
import { until } from '../harness/node/until.mjs';
import { assertHas, pluck } from './harness/assertions.ts';
import { Client, fails } from './harness/client.ts';
import { Endpoint } from './harness/endpoint.ts';
import { newLink, redeemLink } from './harness/frames.ts';
import { accountOf, ScimClient, untilMembers } from './harness/scim.ts';
import { Server } from './harness/server.ts';
import { logIn, logInEmbedded, newAdmin, newBot, newToken, password, register } from './harness/users.ts';

const [endpoint, backups] = [await Endpoint.start(), temporaryFolder()];
const server = await Server.start({
  'backup.destination': backups,
  'backup.archive_interval_s': 1,
  'outbound.allow': [endpoint.origin],
});
const backup = (...args: string[]): Promise<string> => run(programPath('chasqui'), ['backup', ...args]);

// This state is in the snapshot.
const [admin, demoted] = [await newAdmin(server), await newAdmin(server)];
const [suspended, forgetful, careful] = [await register(server), await register(server), await register(server)];
const [bot, unhookedBot] = [await newBot(admin), await newBot(admin)];
const pollingBot = await newBot(admin);
const revokedToken = await newToken(admin, bot.handle, ['messages:write']);
const hook = await admin.call('create_hook', { user: bot.handle, to: admin.handle });
const inbox = await endpoint.subscribe(admin, bot.handle);
await endpoint.subscribe(admin, unhookedBot.handle);
const invite = () => admin.call('create_invitation');
const [validInvitation, revokedInvitation, usedInvitation] = [await invite(), await invite(), await invite()];
const [deleted, redeemed, orphaned] = [await newAdmin(server), await newLink(admin), await newLink(forgetful)];
const [demotedsToken, heir] = [await newBot(demoted, ['admin']), await newBot(admin)];
const demotedsInvitation = await demoted.call('create_invitation');
const shop = await newBot(admin, ['embed']);
const [customer, loggedOut] = [await logInEmbedded(shop, 'kept'), await logInEmbedded(shop, 'kept')];
await admin.call('set_admin', { user: deleted.handle, is_admin: false });
const scim = new ScimClient(await newBot(admin, ['scim']));
const leaver = await scim.create({ userName: 'leaver' });
const [kiosk, forum, groupsBot] = [
  await newBot(admin, ['embed']),
  await newBot(admin, ['embed']),
  await newBot(admin, ['scim']),
];
const groups = new ScimClient(groupsBot);
const [removed, added] = [await groups.create({ userName: 'removed' }), await groups.create({ userName: 'added' })];
const [changedGroup, deletedGroup] = [
  await groups.createGroup('Sales', removed),
  await groups.createGroup('Old', added),
];
await untilMembers(admin, changedGroup, groupsBot, removed);
await untilMembers(admin, deletedGroup, groupsBot, added);
await server.restart({ 'accounts.registration': 'invite' });
await backup('create', '--data-dir', server.data);

// This state is only in the archive.
const reset = await admin.call('issue_reset', { user: forgetful.handle });
const report = await careful.call('create_report', { user: suspended.handle });
await admin.call('set_retention', { period_s: 86_400 });
await admin.send(pollingBot.handle, 'kept');
const kept = await admin.call('send_message', { to: bot.handle, text: 'kept' }, 'kept');
const restoreMs = Math.ceil((kept.time_ms + 1) / 1000) * 1000;
await until('the restore point has passed', () => Date.now() > restoreMs);

// These changes come after the restore point.
await admin.call('send_message', { to: bot.handle, text: 'lost' }, 'lost');
await inbox.untilText('lost');
await admin.send(pollingBot.handle, 'lost');
const lostPage = await until('both events are polled', async () => {
  const page = await pollingBot.call('poll_events');
  return page.items.length === 2 && page;
});
await admin.call('suspend_user', { user: suspended.handle });
await scim.patch(leaver, { op: 'replace', value: { userName: 'former', active: false } });
await admin.call('set_admin', { user: demoted.handle, is_admin: false });
for (const device of [revokedToken.device, hook.id]) await admin.call('revoke_device', { user: bot.handle, device });
await admin.call('delete_webhook', { user: unhookedBot.handle });
await admin.call('revoke_invitation', { id: revokedInvitation.id });
await register(server, { invitation: usedInvitation.link?.token });
await new Client(server).call('reset_password', { token: reset.token, password: 'another long password' });
await careful.call('confirm_totp', {
  code: URI.parse((await careful.call('begin_totp', { password })).uri).generate(),
});
assert(await redeemLink(redeemed));
await admin.call('set_admin', { user: deleted.handle, is_admin: true });
const deletedsToken = await newToken(deleted, heir.handle, ['admin']);
await admin.call('delete_user', { user: deleted.handle });
await loggedOut.call('log_out');
const lostCustomer = await logInEmbedded(shop, 'lost');
await admin.call('suspend_user', { user: (await logInEmbedded(shop, 'abusive')).handle });
await admin.call('set_confinement', { user: kiosk.handle, is_confined: true });
await admin.call('create_token', { user: forum.handle, scopes: ['embed'], confine: true });
await groups.send('DELETE', `/Groups/${deletedGroup.id}`);
await groups.patchGroup(changedGroup, {
  op: 'replace',
  value: { displayName: 'Export', members: [{ value: added.id }] },
});
const laterGroup = await groups.createGroup('Sales', removed);
await untilMembers(admin, changedGroup, groupsBot, added);
await untilMembers(admin, laterGroup, groupsBot, removed);
const auditLog = await admin.list('list_audit');
const lastChangeMs = Date.now();
await until('the changes are archived', async () => {
  const { histories } = JSON.parse(await backup('list', '--json', '--from', backups)) as {
    histories: { archived_until?: string }[];
  };
  return Date.parse(histories[0]?.archived_until ?? '') > lastChangeMs;
});

await server.kill();
const restoreTo = (data: string, ...flags: string[]) =>
  backup('restore', '--from', backups, '--data-dir', data, '--at', new Date(restoreMs).toISOString(), ...flags);
const withDeleted = await Server.create();
await restoreTo(withDeleted.data, '--skip-deletions');
await restoreTo((server.data = temporaryFolder()));
await server.restart();

test('the_audit_log_is_complete_and_records_the_restore', async () => {
  const entries = await admin.list('list_audit');
  // After the restore, SCIM groups add their members again.
  const [restore, ...earlier] = entries.slice(entries.findIndex(({ action }) => action !== 'group.add'));
  assert.deepEqual(earlier, auditLog);
  assert(pluck(earlier, 'action').includes('totp.enable'));
  assert.equal(restore?.action, 'backup.restore');
  assert(restore.detail.startsWith(`to ${new Date(restoreMs).toISOString().slice(0, 19)}`), restore.detail);
});

test('bots_invitations_reports_and_the_retention_period_are_kept', async () => {
  assert.deepEqual(await bot.texts(admin.handle), ['kept']);
  assert.deepEqual(pluck(await admin.list('list_reports'), 'id'), [report.id]);
  assert.deepEqual(await admin.call('get_retention'), { period_s: 86_400 });
  await register(server, { invitation: validInvitation.link?.token });
});

test('a_suspension_and_a_demotion_stay', async () => {
  await fails(suspended.call('get_me'), 401);
  await fails(logIn(suspended), 403, 'SUSPENDED');
  const people = (await admin.list('list_users', { filter: 'suspended' })).filter(({ application }) => !application);
  assert.deepEqual(pluck(people, 'id'), [leaver.id, suspended.id]);
  await fails(demoted.call('list_users'), 403);
});

test('a_scim_client_finds_the_user_that_it_deactivated_and_can_reactivate_them', async () => {
  assert.deepEqual(await scim.find('userName eq "former"'), [leaver.id]);
  assert.deepEqual(pluck((await scim.list('')).Resources, 'active'), [false]);
  assertHas(accountOf(await scim.setActive(leaver, true)), { suspended: false });
});

test('chats_follow_the_latest_state_of_their_scim_groups', async () => {
  for (const [group, title, member] of [
    [changedGroup, 'Export', added],
    [laterGroup, 'Sales', removed],
  ] as const) {
    assert.deepEqual(await groups.find(`displayName eq "${title}"`, '/Groups'), [group.id]);
    await untilMembers(admin, group, groupsBot, member);
    await until(
      'the title follows',
      async () => (await admin.call('get_managed_group', { conversation: group.id })).title === title,
    );
  }
  await fails(groups.send('GET', `/Groups/${deletedGroup.id}`), 404);
  await untilMembers(admin, deletedGroup, groupsBot, added);
});

test('an_application_that_was_confined_later_stays_confined', async () => {
  for (const application of [kiosk, forum])
    await fails((await logInEmbedded(application)).createGroup(), 403, 'CONFINED');
  assertHas(await customer.call('get_me'), { is_confined: false });
});

test('ended_grants_stay_ended_even_if_their_issuer_is_promoted_again', async () => {
  await admin.call('set_admin', { user: demoted.handle, is_admin: true });
  for (const token of [demotedsToken, deletedsToken]) await fails(token.call('get_me'), 401);
  await fails(register(server, { invitation: demotedsInvitation.link?.token }), 403, 'LINK_INVALID');
  for (const link of [redeemed, orphaned]) assert.equal(await redeemLink(link), undefined);
  assert.deepEqual(pluck(await admin.list('list_grants', { issuer: demoted.handle }), 'has_ended'), [true, true]);
});

test('revoked_tokens_and_webhooks_stay_revoked', async () => {
  await fails(revokedToken.call('get_me'), 401);
  await fails(new Client(server).call('post_hook', { token: hook.token, text: 'hi' }), 401);
  assertHas(await admin.call('get_user', { user: unhookedBot.handle }), { webhook: undefined });
});

test('an_application_finds_its_users_again_and_a_suspended_one_gets_no_new_account', async () => {
  assert.equal((await logInEmbedded(shop, 'kept')).id, (await customer.call('get_me')).id);
  await fails(loggedOut.call('get_me'), 401);
  assert.notEqual((await logInEmbedded(shop, 'lost')).id, lostCustomer.id);
  await fails(logInEmbedded(shop, 'abusive'), 403, 'SUSPENDED');
});

test('revoked_and_used_invitations_stay_invalid', async () => {
  for (const { link } of [revokedInvitation, usedInvitation])
    await fails(register(server, { invitation: link?.token }), 403, 'LINK_INVALID');
});

test('a_password_reset_and_a_new_second_factor_stay', async () => {
  await fails(forgetful.call('get_me'), 401);
  await fails(new Client(server).call('reset_password', { token: reset.token, password }), 403, 'LINK_INVALID');
  await logIn(forgetful, { password: 'another long password' });
  await fails(logIn(careful), 401, 'TOTP_REQUIRED');
});

test('a_reused_seq_gets_a_new_webhook_id_and_only_kept_messages_are_replayed', async () => {
  assertHas(await admin.send(bot.handle, 'new'), { seq: 2 });
  await inbox.untilText('new');
  assert.deepEqual(inbox.texts(), ['kept', 'lost', 'new']);
  for (const text of ['kept', 'lost'])
    assertHas(await admin.call('send_message', { to: bot.handle, text }, text), { is_replay: text === 'kept' });
});

test('a_cursor_from_before_the_restore_does_not_confirm_a_reused_seq', async () => {
  assertHas(await admin.send(pollingBot.handle, 'new'), { seq: 2 });
  await until('the kept and the new message are polled', async () => {
    const { items } = await pollingBot.call('poll_events', { cursor: lostPage.next_cursor });
    return items.map(({ data }) => data.text).join() === 'kept,new';
  });
});

test('the_grants_of_a_deleted_administrator_stay_ended_if_the_deletion_is_skipped', async () => {
  await withDeleted.restart();
  await admin.at(withDeleted).call('set_admin', { user: deleted.handle, is_admin: true });
  await heir.at(withDeleted).call('get_me');
  await fails(deletedsToken.at(withDeleted).call('get_me'), 401);
});
