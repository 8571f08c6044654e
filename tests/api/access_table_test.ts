// Tries every cell of the table "What ends a grant" in docs/operating/access.md. A row, column or wording that this
// file does not know fails.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import { until } from '../harness/node/until.mjs';
import { Client, fails, Operator } from './harness/client.ts';
import { Endpoint } from './harness/endpoint.ts';
import { addDevice, ask, changeGroup } from './harness/frames.ts';
import { type Grant, issuers, type Options, resetLink, statedLifetimeS, statedUses } from './harness/grants.ts';
import { startProvider } from './harness/provider.ts';
import { Server } from './harness/server.ts';
import { newAdmin, newHandle, newUser, password } from './harness/users.ts';

const [minuteS, hourS, dayS] = [60, 3600, 86_400];
const loginAgeS = 100 * dayS;

// The admin socket accepts only a few connections, so the parallel tests take turns.
class SharedServer extends Server {
  #lastCommand: Promise<unknown> = Promise.resolve();

  override command(line: string): Promise<string> {
    const response = this.#lastCommand.then(() => super.command(line));
    this.#lastCommand = Promise.allSettled([response]);
    return response;
  }
}

const endpoint = await Endpoint.start();
const server = await SharedServer.create({
  'accounts.max_login_age_s': loginAgeS,
  'accounts.registration': 'invite',
  'oidc.create_accounts': false,
  'outbound.allow': [endpoint.origin],
});
await server.restart(await startProvider(server));
const operator = new Operator(server);
const place = { server, endpoint, clockShiftS: 0 };

const section = readFileSync('../../docs/operating/access.md', 'utf8')
  .split('## What ends a grant')[1]
  ?.split('\n## ')[0];
const [header = [], , ...lines] = (section?.match(/^\|.*\|$/gm) ?? []).map((line) =>
  line
    .slice(1, -1)
    .split('|')
    .map((cell) => cell.trim()),
);
const rows = lines
  .map(([name = '', expiry = '', uses = '', ...cells]) => ({ name, expiry, uses, cells }))
  .filter(({ name }) => name !== 'Direct file URL'); // It needs an object store: see tests/media/objects_direct.mjs.
const columns = header.slice(3);

function issue(name: string, options: Options = {}): Promise<Grant> {
  return (issuers[name] ?? assert.fail(`add the row "${name}" to harness/grants.ts`))(place, options);
}

interface GrantEvent extends Options {
  cause: (grant: Grant) => Promise<unknown>;
  undo?: (grant: Grant) => Promise<unknown>;
}

const accountOf = ({ account }: Grant) => ({ user: account ?? assert.fail('this grant has no account') });
const issuerOf = ({ issuer }: Grant) => ({ user: issuer.handle });
const groupOf = ({ group }: Grant) => group ?? assert.fail('this grant has no group');

const events: Record<string, GrantEvent> = {
  Revoked: { cause: (grant) => grant.revoke?.() ?? assert.fail('this grant cannot be revoked') },
  'Account suspended': {
    cause: (grant) => operator.call('suspend_user', accountOf(grant)),
    undo: (grant) => operator.call('restore_user', accountOf(grant)),
  },
  'Account deleted': { cause: (grant) => operator.call('delete_user', accountOf(grant)) },
  'Password reset': {
    needsPassword: true,
    async cause(grant) {
      const { token } = await operator.call('issue_reset', accountOf(grant));
      await new Client(server).call('reset_password', { token, password });
    },
  },
  'Issuing device logged out': {
    cause: async ({ issuer }) => assert.equal((await ask(issuer, { case: 'logout', value: {} })).case, 'loggedOut'),
  },
  'Issuer demoted': {
    cause: (grant) => operator.call('set_admin', { ...issuerOf(grant), is_admin: false }),
    undo: (grant) => operator.call('set_admin', { ...issuerOf(grant), is_admin: true }),
  },
  'Issuer suspended': {
    cause: (grant) => operator.call('suspend_user', issuerOf(grant)),
    async undo(grant) {
      // The issuer's suspension refuses a group's grant at once, and a job then ends it permanently.
      const filter = { action: 'group.revoke', target: grant.group?.conversation };
      if (grant.group)
        await until('the grant has ended', async () => (await operator.list('list_audit', filter)).length);
      await operator.call('restore_user', issuerOf(grant));
    },
  },
  'Issuer deleted': {
    async cause(grant) {
      await operator.call('delete_user', issuerOf(grant));
      const { group, issuer } = grant;
      if (group)
        await until('the issuer has left', async () => !(issuer.id in (await group.owner.roles(group.conversation))));
    },
  },
  'Issuing token revoked': {
    isIssuedByToken: true,
    cause: (grant) => operator.call('revoke_device', { ...issuerOf(grant), device: grant.issuer.device }),
  },
  'Issuer removed from the group': {
    cause: (grant) =>
      groupOf(grant).owner.call('remove_member', { conversation: groupOf(grant).conversation, ...issuerOf(grant) }),
    async undo(grant) {
      const { conversation, owner } = groupOf(grant);
      await owner.call('add_members', { conversation, users: [grant.issuer.handle] });
      await owner.call('set_member_role', { conversation, ...issuerOf(grant), role: 'admin' });
    },
  },
};

// Whether the grant works after the event, and after the event has been undone.
const outcomes: Record<string, [boolean, boolean]> = {
  Ends: [false, false],
  Pauses: [false, true],
  Stays: [true, true],
};
const useLimits: Record<string, number> = { Any: Infinity, '1': 1, 'As stated': statedUses };
const lifetimesS: Record<string, number> = {
  '`max_login_age_s`': loginAgeS,
  'Its stated time, at most 10 minutes': 10 * minuteS,
  'Its stated time, at most an hour': hourS,
  'Its device, or 90 days without renewal': 90 * dayS,
  '10 minutes': 10 * minuteS,
  '24 hours, or 7 days for a new account': 24 * hourS,
  'Its stated time, at most a year': statedLifetimeS,
  'Its stated time, if any': statedLifetimeS,
  '100 newer invitations': Infinity,
  Never: Infinity,
};

async function expect(grant: Grant, isValid: boolean, when: string): Promise<void> {
  assert.equal(await grant.works(isValid), isValid, `${when}, the grant must ${isValid ? 'work' : 'not work'}`);
}

async function checkCell(name: string, uses: string, event: GrantEvent, cell: string): Promise<void> {
  const [afterEvent, afterUndoing] = outcomes[cell] ?? assert.fail(`"${cell}" is not Ends, Pauses, Stays or a dash`);
  const grant = await issue(name, event);
  // A grant that works once is represented by another one that was issued in the same way.
  await expect(uses === '1' ? await issue(name, event) : grant, true, 'before the event');
  await event.cause(grant);
  await expect(grant, afterEvent, 'after the event');
  if (cell === 'Pauses') assert(event.undo, 'this event cannot be undone');
  if (!event.undo || (afterEvent && uses !== 'Any')) return;
  await event.undo(grant);
  await expect(grant, afterUndoing, 'after the event was undone');
}

test('the_table_has_the_known_rows_and_columns', () => {
  assert.deepEqual(header, ['Grant', 'Expires after', 'Uses', ...Object.keys(events)]);
  assert.deepEqual(
    rows.map(({ name }) => name),
    Object.keys(issuers),
  );
  for (const { name, cells } of rows) assert.equal(cells.length, columns.length, `the row "${name}" is incomplete`);
});

test('each_event_has_the_documented_effect', { concurrency: 16 }, async (t) => {
  const checks = rows.flatMap(({ name, uses, cells }) =>
    columns.flatMap((column, i) => {
      const [event, cell = ''] = [events[column], cells[i]];
      const check = () => checkCell(name, uses, event ?? assert.fail(`the column "${column}" is unknown`), cell);
      return cell === '-' ? [] : t.test(`${name}, ${column}: ${cell}`, check);
    }),
  );
  await Promise.all(checks);
});

test('each_grant_has_the_documented_number_of_uses', { concurrency: 16 }, async (t) => {
  const checks = rows.map(({ name, uses }) =>
    t.test(`${name}: ${uses}`, async () => {
      const limit = useLimits[uses] ?? assert.fail(`"${uses}" is not a known number of uses`);
      const grant = await issue(name);
      for (let use = 1; use <= Math.min(limit + 1, 3); use++) await expect(grant, use <= limit, `at use ${use}`);
    }),
  );
  await Promise.all(checks);
});

test('a_stated_time_has_the_documented_maximum', async () => {
  assert.equal(await addDevice(await newUser(server), 10 * minuteS + 1), undefined);
  await operator.call('create_invitation', { expires_in_s: 365 * dayS });
  await fails(operator.call('create_invitation', { expires_in_s: 367 * dayS }), 400);
});

test('a_group_invitation_expires_after_100_newer_ones', async () => {
  for (const newer of [99, 100]) {
    const grant = await issue('Group invitation');
    const users = Array.from({ length: newer }, (_, i) => BigInt(i + 1)); // They do not exist, so they are invited.
    assert(await changeGroup(grant.issuer, groupOf(grant).conversation, { case: 'add', value: { users } }));
    await expect(grant, newer < 100, `after ${newer} newer invitations`);
  }
});

// This test is the last one, because it moves the server's clock. Each grant is tried at the checkpoints on both sides
// of its expiry. A grant that does not expire is tried shortly before the logins do.
test('each_grant_expires_at_the_documented_time', async () => {
  const checkpointsS = [
    7 * minuteS,
    11 * minuteS,
    23 * hourS,
    25 * hourS,
    6.9 * dayS,
    7.1 * dayS,
    89 * dayS,
    91 * dayS,
    101 * dayS,
  ];
  const newAccountLink = async () => {
    const admin = await newAdmin(server);
    const { account, link } = await admin.call('create_user', { handle: newHandle() });
    return resetLink(server, admin, account, link?.token ?? '');
  };
  const subjects = [
    ...rows.map(({ name, expiry }) => ({
      name,
      lifetimeS: lifetimesS[expiry] ?? assert.fail(`"${expiry}" is not a known lifetime`),
      make: () => issue(name),
    })),
    { name: 'Reset link of a new account', lifetimeS: 7 * dayS, make: newAccountLink },
  ];
  const trials = await Promise.all(
    subjects.flatMap(({ name, lifetimeS, make }) => {
      const before = checkpointsS.findLast((atS) => atS < Math.min(lifetimeS, loginAgeS));
      const after = checkpointsS.find((atS) => atS > lifetimeS);
      return [before, after].flatMap((atS) =>
        atS ? make().then((grant) => ({ name, atS, grant, isValid: atS < lifetimeS })) : [],
      );
    }),
  );
  for (const checkpointS of checkpointsS) {
    place.clockShiftS = Math.round(checkpointS);
    await server.restart({}, place.clockShiftS);
    const due = trials.filter(({ atS }) => atS === checkpointS);
    await Promise.all(
      due.map(({ name, grant, isValid }) => expect(grant, isValid, `${name}: after ${place.clockShiftS} s`)),
    );
  }
});
