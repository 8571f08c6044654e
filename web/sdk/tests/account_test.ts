// What the owner of an account does with it: devices, password, its end.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, test } from 'node:test';

import { Account, ChasquiError } from '@chasqui/client';

import { password, Server } from './server.js';

let server: Server;
const limits = { timeout: 60_000 };

before(async () => {
  server = await Server.start({ 'limits.profile': 'bench' });
});
after(() => server.stop());

test('a_second_device_comes_by_a_link_that_counts_once', limits, async () => {
  const phone = await server.register('ana');
  const { link, end } = await phone.linkDevice();
  const laptop = server.use(
    await Account.loginByLink({ link, store: server.store('laptop'), deviceName: 'the laptop' }),
  );
  assert.equal(laptop.me.handle, 'ana');
  const isRenewed = async (): Promise<boolean> => {
    const all = await phone.devices();
    return all.length === 2 && all[1]?.number === 3 && all[1].name === 'the laptop';
  };
  while (!(await isRenewed())) await new Promise((resolve) => setTimeout(resolve, 50));
  await end();
  assert.equal((await phone.devices()).length, 2, 'whoever has used the link stays');
  await assert.rejects(Account.loginByLink({ link, store: server.store('thief') }), { code: 'UNAUTHENTICATED' });
  await phone.nameDevice(3, 'old laptop');
  assert.equal((await phone.devices())[0]?.network, '127.0.0.0/24');
  const over = laptop.once('ended');
  await phone.endDevice(3);
  await over;
  assert.deepEqual(
    (await phone.devices()).map(({ isThis }) => isThis),
    [true],
  );
});

test('a_password_is_changed_and_the_account_ends', limits, async () => {
  const beto = await server.register('beto');
  const group = await beto.createGroup({ title: 'Sunday', members: ['ana'] });
  await assert.rejects(beto.changePassword('a wrong one', 'another long one'), { code: 'UNAUTHENTICATED' });
  await beto.changePassword(password, 'another long one');
  await assert.rejects(beto.unregister(password), { code: 'UNAUTHENTICATED' });
  assert.equal((await group.info()).members.length, 2, 'with a wrong password nothing has changed');
  await beto.unregister('another long one');
  await assert.rejects(Account.open({ store: server.store('beto') }), { code: 'NOT_FOUND' });
  await assert.rejects(server.register('beto'), { code: 'ALREADY_EXISTS' });
});

test('the_command_line_takes_a_link_and_shows_one', limits, async () => {
  const { link } = await (await server.register('carla.m')).linkDevice();
  assert.throws(() => server.chasqui('desk', 'login', link.slice(0, -20)), /incomplete login link/);
  assert.match(server.chasqui('desk', 'login', ` ${link}\n`), /@carla.m is logged in/);
  assert.throws(() => server.chasqui('late', 'login', link), /no longer valid/);
  assert.throws(() => server.chasqui('late', 'devices'), /you are not logged in/);

  const show = async () => {
    const command = server.chasquiBeside('desk', 'devices', '--link');
    return { command, over: once(command, 'exit'), link: String(await once(command.stdout, 'data')) };
  };
  const used = await show();
  assert.match(server.chasqui('desk', 'devices'), /3 {2}chasqui.*this one/, 'other commands go on meanwhile');
  const tablet = server.use(await Account.loginByLink({ link: used.link, store: server.store('tablet') }));
  assert.deepEqual(await used.over, [0, null]);
  const unused = await show();
  unused.command.kill('SIGINT');
  assert.deepEqual(await unused.over, [3, null]);
  assert.throws(() => server.chasqui('late', 'login', unused.link), /no longer valid/);
  assert.equal((await tablet.devices()).length, 3);
});

test('all_data_comes_out_as_it_reads_now', limits, async () => {
  const [dora, eva] = await Promise.all([server.register('dora'), server.register('eva')]);
  await dora.setProfile({ name: 'Dora' });
  const chat = await dora.conversation('eva');
  const texts = Array.from({ length: 120 }, (_, i) => String(i)); // more than a page
  const [edited, deleted, hidden] = await Promise.all(texts.map((text) => chat.send(text).until('accepted')));
  await Promise.all([edited?.edit('zero'), edited?.react('👍'), deleted?.delete(), hidden?.hide()]);
  const file = { data: Buffer.from('milk'), name: 'list.txt', preview: Buffer.from('tiny') };
  await chat.send('a list', { files: [file] }).until('accepted');
  const group = await eva.createGroup({ title: 'Left' });
  await (await dora.join(await group.createLink())).leave();
  await group.send('behind her back').until('accepted');

  let all = '';
  for await (const line of dora.export()) all += line;
  const lines = all
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Record<string, Record<string, unknown>>);
  assert.deepEqual(lines[0], { profile: { id: dora.me.id, handle: 'dora', name: 'Dora', picture: '' } });
  assert.equal(lines.filter(({ conversation }) => conversation).length, 2);
  const said = lines.flatMap(({ message }) => (message?.conversation === chat.id ? [message] : []));
  assert.deepEqual(
    said.map(({ text, kind }) => text ?? kind),
    ['zero', 'deleted', ...texts.slice(3), 'a list'],
  );
  assert.deepEqual(said[0]?.reactions, [{ from: dora.me, text: '👍' }]);
  assert.match(all, /"name":"list.txt".*"preview":"dGlueQ=="/);
  assert.doesNotMatch(all, /behind her back/);
});

test('any_request_without_client_state_can_be_sent', limits, async () => {
  const account = await server.register('generic');
  const named = await account.request({ case: 'nameDevice', value: { device: 1, name: 'desk' } }, 'deviceNamed');
  assert.equal(named.name, 'desk');
  await assert.rejects(account.request({ case: 'nameDevice', value: { device: 7, name: 'x' } }, 'deviceNamed'), {
    code: 'NOT_FOUND',
  });
  await assert.rejects(account.request({ case: 'logout', value: {} }, 'loggedOut'), { code: 'INVALID_ARGUMENT' });
  await assert.rejects(account.request({ case: 'ping', value: {} }, 'devices'), /the server sent "pong"/);
});

test('the_device_limit_error_lists_the_devices_whatever_their_names_are', limits, async () => {
  const account = await server.register('full');
  const name = 'a", 99 "b'; // The text of the error cannot represent it.
  await account.nameDevice(1, name);
  for (let count = 1; count < 10; count++) await account.linkDevice();
  const login = Account.login({ server: server.url, handle: 'full', password, store: server.store('eleventh') });
  const error = await login.catch((thrown: unknown) => thrown);
  assert(error instanceof ChasquiError);
  assert.equal(error.devices.length, 10);
  assert.equal(error.devices[0]?.name, name);
  assert.match(error.message, /name one to be logged out: 1 "/);
});
