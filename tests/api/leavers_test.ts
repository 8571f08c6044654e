// Messages to suspended and deleted users on every route, and retention on clients.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import { Account } from '@chasqui/client';

import { temporaryFolder } from '../harness/node/processes.mjs';
import { until } from '../harness/node/until.mjs';
import { assertHas } from './harness/assertions.ts';
import { Client, fails, Operator } from './harness/client.ts';
import { Server } from './harness/server.ts';
import { connect, newBot, newUser, newUsers, password, register } from './harness/users.ts';

const server = await Server.start();
const operator = new Operator(server);

async function hookTo(handle: string): Promise<(key?: string) => Promise<Response>> {
  const { token } = await operator.call('create_hook', { user: (await newBot(operator)).handle, to: handle });
  return (key) => new Client(server).attempt('post_hook', { token, text: 'The disk is full' }, key);
}

test('a_message_to_a_suspended_user_is_stored_and_marked_until_the_account_is_restored', async (t) => {
  const [ana, beto] = [await register(server), await newUser(server)];
  const { conversation } = await ana.send(beto.handle, 'hi');
  const postHook = await hookTo(beto.handle);
  await postHook();
  const chat = await (await connect(t, ana)).conversation(beto.handle);
  const marks = async (): Promise<boolean[]> => {
    const overHttp = [];
    for (const to of [beto.handle, `id:${beto.id}`, conversation])
      overHttp.push((await ana.call('send_message', { to, text: 'hello?' })).recipient_is_suspended === true);
    return [
      ...overHttp,
      (await postHook()).headers.get('Chasqui-Recipient') === 'suspended',
      (await chat.send('hello?').until('accepted')).recipientIsSuspended,
      (await ana.call('get_profile', { user: beto.handle })).is_suspended === true,
      (await ana.list('list_conversations'))[0]?.peer?.is_suspended === true,
    ];
  };

  await operator.call('suspend_user', { user: beto.handle });
  await until('the webhook is told', async () => (await postHook()).headers.has('Chasqui-Recipient'));
  assert.deepEqual(await marks(), Array<boolean>(7).fill(true));
  assert.equal(chat.other?.status, 'suspended');
  await operator.call('restore_user', { user: beto.handle });
  assert.deepEqual(await marks(), Array<boolean>(7).fill(false));
  await until('the SDK clears the status', () => chat.other?.status === undefined);
  assert.equal((await ana.texts(conversation)).length, 9);
});

test('a_message_to_a_deleted_user_is_refused_but_a_retry_and_a_deletion_work', async (t) => {
  const [ana, [beto, carla]] = [await register(server), await newUsers(server)];
  const first = await ana.call('send_message', { to: beto.handle, text: 'hi' }, 'key');
  const { conversation, seq } = first;
  const unused = (await carla.call('get_profile', { user: beto.handle })).conversation;
  const postHook = await hookTo(beto.handle);
  await postHook('alert');
  const chat = await (await connect(t, ana)).conversation(beto.handle);
  await operator.call('delete_user', { user: beto.handle });
  await until('the webhook is refused', async () => (await postHook()).status === 404);

  for (const to of [beto.handle, `id:${beto.id}`, conversation])
    await fails(ana.call('send_message', { to, text: 'hello?' }), 404, 'ACCOUNT_DELETED');
  await fails(carla.call('send_message', { to: unused, text: 'hello?' }), 404, 'ACCOUNT_DELETED');
  await fails(ana.call('get_profile', { user: beto.handle }), 404, 'ACCOUNT_DELETED');
  await assert.rejects(chat.send('hello?').until('accepted'), { code: 'NOT_FOUND', reason: 'ACCOUNT_DELETED' });
  assert.equal(chat.other?.status, 'deleted');
  assertHas((await ana.list('list_conversations'))[0]?.peer, { is_deleted: true });

  assert.deepEqual(await ana.call('send_message', { to: beto.handle, text: 'hi' }, 'key'), {
    ...first,
    is_replay: true,
  });
  await fails(ana.call('send_message', { to: beto.handle, text: 'bye' }, 'key'), 404);
  assert.equal((await postHook('alert')).status, 200);
  await ana.call('delete_message', { conversation, seq });
  assert.deepEqual(await ana.texts(conversation), []);
});

test('retention_erases_in_an_sdk_folder_only_after_the_option_is_confirmed', async (t) => {
  const own = await Server.start();
  t.after(() => own.kill());
  const [admin, ana, store] = [new Operator(own), await register(own), temporaryFolder()];
  const isKept = (): boolean => readFileSync(`${store}/journal`).includes('a secret');
  const sync = async (opening: Promise<Account>): Promise<void> => {
    const account = await opening;
    await account.untilSynced();
    await account.close();
  };
  const { conversation } = await (await newUser(own)).send(ana.handle, 'a secret');
  await sync(Account.login({ server: own.url, handle: ana.handle, password, store }));

  await fails(admin.call('set_retention', { period_s: 86_400, erase_on_clients: true }), 400);
  const onClients = { erase_on_clients: true, confirm_erase_on_clients: true };
  await fails(admin.call('set_retention', { period_s: 0, ...onClients }), 400);
  await admin.call('set_retention', { period_s: 1 });
  await until('the server has erased it', async () => (await ana.texts(conversation)).length === 0);
  await sync(Account.open({ store }));
  assert(isKept());

  await admin.call('set_retention', { period_s: 1, ...onClients });
  assert.deepEqual(await admin.call('get_retention'), { period_s: 1, erase_on_clients: true });
  await until('the client has erased it', async () => {
    await sync(Account.open({ store }));
    return !isKept();
  });
});
