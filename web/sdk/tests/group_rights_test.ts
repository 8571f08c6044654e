// Compares Group.may() with what the server allows, for each role, permission and target.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';

import { ChasquiError, type Account, type Group, type GroupAction, type Role } from '@chasqui/client';

import { until } from '../../../tests/harness/node/until.mjs';
import { Server } from './server.js';

const server = await Server.start({ 'limits.profile': 'bench' });
after(() => server.stop());
const register = (handle: string): Promise<Account> => server.register(handle);
const [owner, admin, member, outsider] = await Promise.all([
  register('owner1'),
  register('admin1'),
  register('member1'),
  register('outsider'),
]);
const [otherAdmin, otherMember] = await Promise.all([register('admin2'), register('member2')]);

// Returns false if the server refuses the action because of the user or the target.
async function isAllowed(action: Promise<unknown>): Promise<boolean> {
  try {
    return (await action) !== false;
  } catch (error) {
    if (error instanceof ChasquiError && ['PERMISSION_DENIED', 'INVALID_ARGUMENT', 'NOT_FOUND'].includes(error.code))
      return false;
    throw error;
  }
}

async function newGroup(actor: Account, role: Role, isMuted: boolean): Promise<[Group, Group]> {
  const members = ['admin1', 'admin2', 'member1', 'member2'];
  // Each permission has its own role, so that a rule which uses the wrong one is noticed.
  const next: Role = role === 'member' ? 'admin' : role === 'admin' ? 'owner' : 'member';
  const last: Role = next === 'member' ? 'admin' : next === 'admin' ? 'owner' : 'member';
  const owned = await owner.createGroup({
    title: 'Rights',
    members,
    permissions: { send: role, edit: next, add: last },
  });
  await Promise.all([owned.setRole('admin1', 'admin'), owned.setRole('admin2', 'admin')]);
  await owned.setEveryoneRole(last);
  if (isMuted) await owned.mute(actor.me.handle, 3_600);
  const group = (await actor.conversation(owned.id)) as Group;
  await group.info();
  return [owned, group];
}

async function compare(
  group: Group,
  action: GroupAction,
  attempt: () => Promise<unknown>,
  target?: Account,
): Promise<void> {
  await group.info();
  const predicted = group.may(action, target?.me);
  assert.equal(predicted, await isAllowed(attempt()), `${action} ${target?.me.handle ?? ''}`);
}

for (const [actor, role, isMuted] of [
  ...[owner, admin, member].flatMap((one) =>
    (['member', 'admin', 'owner'] as const).map((each) => [one, each, false] as const),
  ),
  [admin, 'member', true] as const,
]) {
  test(`${actor.me.handle}_where_${role}s_send${isMuted ? '_while_muted' : ''}`, { timeout: 60_000 }, async () => {
    const [owned, group] = await newGroup(actor, role, isMuted);
    const { number = 0 } = await owned.send('first').until('accepted');
    const [first] = await group.history({ before: number + 1, limit: 1 });
    assert(first);
    const link = await owned.createLink({ asksApproval: true });
    await assert.rejects(outsider.join(link), { code: 'FAILED_PRECONDITION' });
    const mentionsEveryone = async (): Promise<boolean> => {
      const sent = await group.send('@everyone').until('accepted');
      const heard = (await otherMember.conversation(group.id)) as Group;
      return (await heard.history({ before: (sent.number ?? 0) + 1, limit: 1 }))[0]?.mentionsEveryone ?? false;
    };
    await compare(group, 'send', () => group.send('x').until('accepted'));
    await compare(group, 'pin', () => first.pin());
    await compare(group, 'setTimer', () => group.setTimer(3_600).until('accepted'));
    await compare(group, 'mentionEveryone', mentionsEveryone);
    if (actor !== owner) await compare(group, 'deleteOthersMessages', () => first.delete());
    await compare(group, 'edit', () => group.edit({ title: 'Other' }));
    await compare(group, 'setPermissions', () => group.setPermissions({}));
    await compare(group, 'manageLinks', () => group.revokeLink(link));
    await compare(group, 'answer', () => group.answer('outsider', false));
    await owned.remove('outsider', { ban: true });
    await compare(group, 'liftBan', () => group.liftBan('outsider'));
    if (!group.may('liftBan')) await owned.liftBan('outsider');
    for (const target of [owner, actor, otherAdmin, otherMember, outsider]) {
      const { handle } = target.me;
      await compare(group, 'mute', () => group.mute(handle, 60), target);
      await compare(group, 'setRole', () => group.setRole(handle, target === otherAdmin ? 'member' : 'admin'), target);
      await compare(group, 'remove', () => group.remove(handle), target);
      if (target !== outsider) await compare(group, 'ban', () => group.remove(handle, { ban: true }), target);
    }
    await compare(group, 'add', () => group.add('outsider'));
    await compare(group, 'dissolve', () => group.dissolve());
    if (actor !== owner) await compare(group, 'leave', () => group.leave());
    await until('a former member may do nothing', () => group.may('send') === false && group.may('leave') === false);
  });
}
