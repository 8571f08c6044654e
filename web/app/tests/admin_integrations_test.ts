// Applications, their guests and SCIM clients in the admin console.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { admin, ana, beto, markup, page, server } from './admin_fixture.js';

let shopToken: string;

test('a_new_application_is_confined_and_a_later_token_keeps_the_mode', async () => {
  await admin.open('Bots');
  await admin.act('Create bot', { Username: 'shop' });
  await ana.click('Create token');
  await admin.dialog.getByLabel(/^embed/).check();
  await admin.dialog.getByLabel('Confine its guests').waitFor();
  await admin.checkView('application_token');
  await admin.submit({ Name: 'first' });
  await admin.copySecret();
  await admin.shows('Confined application', admin.fact('Status'));
  await admin.act('Unconfine');
  await admin.act('Revoke first');
  await admin.shows('No tokens.');
  await admin.act('Create token', { Name: 'second', embed: true, guests: true });
  await admin.shows('The application is open.', admin.dialog);
  shopToken = await admin.copySecret();
  await admin.shows('Confine it unless you trust them.');
  await admin.checkView('application');
  await admin.act('Confine');
  await admin.shows('Confined application', admin.fact('Status'));
});

test('a_waiting_return_is_approved_and_the_name_of_a_leaver_is_released', async () => {
  await server.admin('POST', '/v1/admin/bots', { handle: 'okta' });
  const { token } = await server.admin<{ token: string }>('POST', '/v1/admin/bots/okta/tokens', { scopes: ['scim'] });
  const schemas = ['urn:ietf:params:scim:schemas:core:2.0:User'];
  const carla = { schemas, userName: 'carla@example.org', externalId: 'subject-1', displayName: 'Carla Rojas' };
  const scim = (method: string, path: string, change = {}) =>
    server.callAs<{ id: string }>(token, method, `/v1/scim/v2/Users${path}`, { ...carla, ...change });
  const { id } = await scim('POST', '');
  await scim('PUT', `/${id}`, { active: false });
  await assert.rejects(scim('PUT', `/${id}`, { active: true, displayName: markup }), /409/);
  await admin.open('Users');
  await admin.open('@carla');
  await admin.shows(markup, admin.fact('Requested name'));
  await admin.checkView('scim_return');
  await admin.act('Approve return');
  await admin.shows('Active', admin.fact('Status'));

  await scim('PUT', `/${id}`, { active: false });
  for (const displayName of ['Carla Vega', 'Dora Rojas'])
    await assert.rejects(scim('PUT', `/${id}`, { active: true, displayName }), /409/);
  await page.reload();
  await admin.shows('Different returns are waiting');
  await admin.checkView('scim_returns');
  await page.getByRole('button', { name: 'Approve return' }).first().click();
  await admin.submit();
  await admin.shows('Active', admin.fact('Status'));
  assert.equal((await server.admin<{ name: string }>('GET', '/v1/admin/users/carla')).name, 'Carla Vega');

  await scim('PUT', `/${id}`, { active: false });
  await page.reload();
  await admin.shows('reactivate the person at the identity provider');
  assert.equal(await page.getByRole('button', { name: 'Restore' }).count(), 0);
  await admin.act('Release SCIM username');
  assert.notEqual((await scim('POST', '', { externalId: 'subject-2' })).id, id);
  await admin.act('Unassign from SCIM');
  await admin.act('Restore');
});

test('a_group_is_assigned_to_a_scim_client_and_taken_back', async () => {
  await beto.createGroup({ title: 'Sales' });
  await page.goto(`${server.url}/admin#groups`);
  await admin.open('Sales');
  await admin.act('Assign to SCIM', { Bot: '@okta', 'Name at the provider': 'sales-team' });
  await admin.shows('@okta', admin.fact('SCIM client'));
  await admin.checkView('scim_group');
  await admin.act('Unassign from SCIM');
  await admin.fact('SCIM client').waitFor({ state: 'detached' });
});

test('the_chat_labels_a_guest_who_has_the_name_of_a_colleague', async () => {
  const login = { external_id: '1', name: 'Beto' };
  const guest = await server.callAs<{ handle: string; token: string }>(shopToken, 'POST', '/v1/embedded/logins', login);
  const group = await beto.createGroup({ title: 'Support', members: ['ana', guest.handle] });
  await group.send('How can we help?').until('accepted');
  await server.callAs(guest.token, 'POST', '/v1/messages', { to: group.id, text: 'Where is my order?' });
  await page.goto(server.url);
  await page.getByText('Support', { exact: true }).click();
  await page.getByText('Guest', { exact: true }).waitFor();
  await ana.picture('guest_label');
});
