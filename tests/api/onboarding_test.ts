// Runs docs/operating/onboarding.md on three nodes with the default limits. Only its addresses and paths are changed.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';

import { programPath, run, temporaryFolder } from '../harness/node/processes.mjs';
import { until } from '../harness/node/until.mjs';
import { assertHas, pluck } from './harness/assertions.ts';
import { Client, fails, Operator } from './harness/client.ts';
import { signOn, startProvider } from './harness/provider.ts';
import { Server, type Settings } from './harness/server.ts';
import { newBot, password } from './harness/users.ts';

const page = readFileSync('../../docs/operating/onboarding.md', 'utf8');

function blocks(text: string, language: string): string[] {
  return [...text.matchAll(/```(\w+)\n(.*?)```/gs)].flatMap(([, name, code = '']) => (name === language ? [code] : []));
}

function settingsIn(toml: string): Settings {
  const settings: Settings = {};
  let table = '';
  for (const [, header, key, value = ''] of toml.matchAll(/^(?:\[(\w+)\]|(\w+) = (.*))$/gm)) {
    if (header) table = header;
    else settings[`${table}.${key}`] = JSON.parse(value) as string | boolean;
  }
  return settings;
}

const nodes = await Server.createCluster({ 'limits.profile': 'default', ...settingsIn(blocks(page, 'toml').join('')) });
const [first] = nodes;
const provider = await startProvider(first);
await Promise.all(nodes.map((node) => node.restart(provider)));
const operator = new Operator(first);
const folder = temporaryFolder();

// The functions and the variables of the page last from one call to the next.
function shell(...scripts: string[]): Promise<string> {
  const setup = `cd '${folder}'; export no_proxy='*'; touch session; source ./session
    sudo() { '${programPath('chasqui')}' "\${@:2}"; }
    chasqui() { '${programPath('chasqui')}' --home home --server ${first.url} "$@"; }`;
  const commands = scripts
    .join('\n')
    .replaceAll('/var/lib/chasqui', `'${first.data}'`)
    .replaceAll('https://chat.example.org', first.url);
  const save = '{ declare -f scim || true; declare -p everyone token || true; } > session';
  return run('bash', ['-euo', 'pipefail', '-c', [setup, commands, save].join('\n')]);
}
const [onboarding = '', offboarding = ''] = page.split('## Offboard someone');

const { link } = await operator.call('create_user', { handle: 'ana', is_admin: true });
await new Client(first).call('reset_password', { token: link?.token ?? '', password });
await shell(`chasqui login ana --password-file - <<<'${password}'`);

const handles = ['beto', 'carla', 'dora', ...Array.from({ length: 497 }, (_, i) => `staff${i}`)];
const logIn = (handle: string, node = first) => signOn(node, { sub: `subject-${handle}` });

test('five_hundred_people_find_the_default_group_at_their_first_login', async () => {
  const lines = handles.map((handle) => `subject-${handle}\t${handle}@example.org\tThe ${handle}\n`);
  writeFileSync(`${folder}/people.csv`, `external_id\tusername\tname\n${lines.join('')}`);
  const output = await shell(...blocks(onboarding, 'sh'));
  assert.equal(output.match(/,created,/g)?.length, handles.length);

  const queue = [...handles];
  const logInAt = async (node: Server): Promise<void> => {
    for (let handle = queue.shift(); handle; handle = queue.shift()) {
      const person = await logIn(handle, node);
      assert.equal(person.handle, handle);
      const titles = async () => pluck(await person.list('list_conversations'), 'title');
      await until(`${handle} sees the default group`, async () => (await titles()).includes('Everyone'));
    }
  };
  await Promise.all(nodes.map(logInAt));
  await fails(logIn('outsider'), 403);
});

test('an_offboarded_owner_and_administrator_keeps_no_access', async () => {
  const [beto, carla, dora] = [await logIn('beto'), await logIn('carla'), await logIn('dora')];
  await operator.call('set_admin', { user: 'beto', is_admin: true });
  const conversation = await beto.createGroup(dora);
  const tokens = [await newBot(beto, ['admin']), await newBot(beto, ['scim']), await newBot(beto)];
  const hook = await beto.call('create_hook', { user: (await newBot(operator)).handle, to: 'dora' });
  const reset = await beto.call('issue_reset', { user: 'ana' });
  await beto.call('create_invitation');

  await shell(`group=${conversation}`, ...blocks(offboarding, 'sh'));

  for (const node of nodes) {
    for (const caller of [beto, ...tokens]) await fails(caller.at(node).call('get_me'), 401);
    await fails(logIn('beto', node), 403, 'SUSPENDED');
    await fails(new Client(node).call('post_hook', { token: hook.token, text: 'hi' }), 401);
    await fails(new Client(node).call('reset_password', { token: reset.token, password }), 403);
  }
  const grants = await operator.list('list_grants', { issuer: 'beto' });
  assert.deepEqual(pluck(grants, 'kind').sort(), ['invitation', 'reset_link', 'token', 'token']);
  assert(grants.every(({ has_ended }) => has_ended));
  assertHas(await operator.call('get_user', { user: 'beto' }), { is_suspended: true, is_admin: false, devices: [] });
  const roles = await carla.roles(conversation);
  assert.deepEqual([roles[carla.id], roles[beto.id]], ['owner', undefined]);
});
