// The admin console's section for groups, and the groups of an invitation.
import { test } from 'node:test';

import { Account, type Group } from '@chasqui/client';

import { password } from '../../sdk/tests/server.js';
import { admin, ana, beto, markup, page, server } from './admin_fixture.js';
import { until } from './people.js';

let sales: Group;

test('an_administrator_adds_members_names_an_owner_and_sees_who_is_suspended', async () => {
  sales = await beto.createGroup({ title: 'Sales' });
  await beto.createGroup({ title: markup });
  (await server.register('carla')).on('ended', () => undefined);
  await page.goto(`${server.url}/admin#groups`);
  await admin.shows(markup);
  await admin.checkView('groups');
  await admin.open('Sales');
  await admin.act('Add members', { Usernames: '@ana, carla' });
  await admin.act('Make owner @ana');
  await admin.shows('@ana', admin.fact('Owner'));
  await server.admin('POST', '/v1/admin/users/carla/suspend', {});
  await page.reload();
  await admin.shows('Suspended', admin.row('@carla'));
  await admin.checkView('group');
  await admin.act('Remove @carla');
  await until(async () => (await sales.info()).members.length === 2);
});

test('a_default_group_warns_of_open_registration', async () => {
  await ana.click('Make default');
  await admin.shows('Registration is open', admin.dialog);
  await admin.submit();
  await admin.shows('Default', admin.fact('Status'));
  await admin.act('Stop adding new accounts');
});

test('the_groups_of_an_invitation_are_chosen_by_title', async () => {
  await admin.open('Invitations');
  await ana.click('Create invitation');
  await page.getByLabel('Groups to join').fill('sal');
  await page.getByLabel('Sales').check();
  await page.getByLabel('Groups to join').fill('no such title');
  await admin.shows('No group has this text', admin.dialog);
  await admin.checkView('invitation_groups');
  await admin.submit();
  const invitation = await admin.copySecret();
  await admin.shows('Joins Sales');
  server.use(
    await Account.register({ server: server.url, handle: 'dora', password, invitation, store: server.store('dora') }),
  );
  await until(async () => (await sales.info()).members.length === 3);
});
