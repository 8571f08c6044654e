// A group of three: two with the package, one at the command line.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import type { Account, Group } from '@chasqui/client';

import { Server } from './server.js';

let server: Server;
let ana: Account;
let beto: Account;
let group: Group;
const limits = { timeout: 60_000 };

before(async () => {
  server = await Server.start();
  [ana, beto] = await Promise.all([server.register('ana'), server.register('beto')]);
  server.chasqui('carla', 'register', 'carla');
});
after(() => server.stop());

test('who_is_added_hears_and_is_heard', limits, async () => {
  const heard = beto.once('message', ({ text }) => text === 'who brings the ball?');
  group = await ana.createGroup({ title: 'Sunday football', members: ['beto', 'carla'] });
  assert.equal(group.name, 'Sunday football');
  const message = group.send('who brings the ball?');
  const answer = ana.once('message', ({ text }) => text === 'I do');
  (await heard).reply('I do');
  assert.equal((await answer).conversation, group);
  await message.until('accepted');
  assert.equal(message.state, 'accepted', 'carla has not been there yet');
  assert.match(server.chasqui('carla', 'inbox', '--read'), /who brings the ball\?/);
  await message.until('delivered');
});

test('members_come_by_links_and_go', limits, async () => {
  const link = await group.createLink({ usesMax: 1 });
  const dani = await server.register('dani');
  await dani.join(link);
  const { members } = await group.info();
  assert.deepEqual(members.map(({ person, role }) => [person.handle, role]).sort(), [
    ['ana', 'owner'],
    ['beto', 'member'],
    ['carla', 'member'],
    ['dani', 'member'],
  ]);
  await group.setRole('beto', 'admin');
  await group.remove('carla');
  const left = ana.once('group', ({ what, by }) => what === 'leave' && by.handle === 'dani');
  await ((await dani.conversation(group.id)) as Group).leave();
  await left;
  assert.deepEqual((await group.info()).members.map(({ person, role }) => [person.handle, role]).sort(), [
    ['ana', 'owner'],
    ['beto', 'admin'],
  ]);
  await assert.rejects(dani.join(link), /./);
});

test('an_invitation_can_be_withdrawn', limits, async () => {
  const eva = await server.register('eva');
  await eva.setPrivacy({ adds: 'nobody' });
  const invited = eva.once('request');
  await group.add('eva');
  const invitation = (await invited) as Group;
  const { invitations } = await group.info();
  assert.deepEqual(
    invitations.map(({ person, by }) => [person.handle, by?.handle]),
    [['eva', 'ana']],
  );

  const ended = eva.once('chatSettings', ({ isInvitation }) => !isInvitation);
  const heard = beto.once('group', ({ change }) => {
    const content = change?.content;
    return content?.kind === 'change' && content.withdrawsInvitation === true;
  });
  await group.remove('eva');
  await Promise.all([ended, heard]);
  assert.equal(invitation.isMember, false);
  assert.deepEqual(eva.conversations, []);
  await assert.rejects(eva.join(group.id), { code: 'PERMISSION_DENIED' });
});

test('an_accepted_invitation_makes_a_member_before_anyone_else_writes', limits, async () => {
  const fede = await server.register('fede');
  await fede.setPrivacy({ adds: 'nobody' });
  const invited = fede.once('request');
  await group.add('fede');
  await invited;
  const used = fede.once('chatSettings', ({ isInvitation }) => !isInvitation);
  const [joined] = await Promise.all([fede.join(group.id), used]);
  assert.equal(joined.isMember, true);
  assert.deepEqual(fede.conversations, [joined]);
});
